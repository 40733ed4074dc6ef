package io.concordkv.node.api;

/// A response with its header.
public record Answer<T>(Header header, T value) {}
