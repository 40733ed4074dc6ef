package io.concordkv.house.planted.node;

import io.concordkv.house.planted.embedded.log.Upper;
import io.grpc.Status;

public record Remote(Status status, Upper upper) {}
