package io.concordkv.transport;

/// A node that has connected to this one, but that this one cannot dial.
///
/// @param advertised the address that it names as its own, as host:port; may be empty
/// @param source the address that its connection comes from
public record InboundPeer(String advertised, String source) {}
