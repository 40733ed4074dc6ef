package io.concordkv.house.planted.node.command;

import io.concordkv.house.planted.node.requests.High;

public record Low(High high) {}
