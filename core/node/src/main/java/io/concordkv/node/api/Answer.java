package io.concordkv.node.api;

/// An answer with its header.
public record Answer<T>(Header header, T value) {}
