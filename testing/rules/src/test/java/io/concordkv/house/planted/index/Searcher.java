package io.concordkv.house.planted.index;

import io.concordkv.house.planted.node.Remote;

public record Searcher(Remote node) {}
