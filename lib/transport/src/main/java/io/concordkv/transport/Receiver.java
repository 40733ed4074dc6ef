package io.concordkv.transport;

/// Receives the frames of a transport. Called on the node's loop.
public interface Receiver {
  void receive(long fromNode, Frame frame);
}
