package io.concordkv.house.planted.node.requests;

public record High(int number) {}
