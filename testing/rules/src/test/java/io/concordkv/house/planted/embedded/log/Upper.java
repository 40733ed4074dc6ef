package io.concordkv.house.planted.embedded.log;

public record Upper(int number) {}
