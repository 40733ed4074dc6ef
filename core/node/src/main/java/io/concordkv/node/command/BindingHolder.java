package io.concordkv.node.command;

/// The request for which a home shard binds a chosen key. This class is internal.
///
/// @param id a random number of one request at one member. Each copy of a write has its own
/// @param releases whether the request has ended without an effect, and gives up the binding
public record BindingHolder(long id, boolean releases) {}
