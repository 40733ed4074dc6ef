package io.concordkv.house.planted.embedded.files;

import io.concordkv.house.planted.embedded.log.Upper;

public record Lower(Upper upper) {}
