package io.concordkv.transport;

import io.concordkv.base.Bytes;

/// A message between two nodes, for the replica of one group or, with group 0, for the node itself.
/// `kind` tells the receiver how to decode the payload.
public record Frame(Lane lane, long group, int kind, Bytes payload) {}
