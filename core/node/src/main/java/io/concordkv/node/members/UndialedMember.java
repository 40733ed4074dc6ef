package io.concordkv.node.members;

/// A member that has connected to this node, but that this node cannot dial.
///
/// @param advertised the address that it names as its own, as host:port; may be empty
/// @param source the address that its connection comes from
public record UndialedMember(long id, String advertised, String source) {}
