package io.concordkv.node.command;

/// The id of a request: a node, a random number per process start, and a sequence number. The
/// result of a command goes to the request with its id, wherever it was proposed.
public record RequestId(long node, long incarnation, long sequence) {}
