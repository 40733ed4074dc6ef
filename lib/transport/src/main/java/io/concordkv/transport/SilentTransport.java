package io.concordkv.transport;

/// A transport for a single node: it sends and receives nothing.
public final class SilentTransport implements Transport {
  @Override
  public void send(long toNode, Frame frame) {}

  @Override
  public void onFrame(Receiver receiver) {}

  @Override
  public boolean connected(long node) {
    return false;
  }

  @Override
  public void close() {}
}
