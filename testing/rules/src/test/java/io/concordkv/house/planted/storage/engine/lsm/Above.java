package io.concordkv.house.planted.storage.engine.lsm;

public record Above(int number) {}
