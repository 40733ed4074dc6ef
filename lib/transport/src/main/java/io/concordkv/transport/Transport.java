package io.concordkv.transport;

import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Carries frames to other nodes. A frame arrives at most once, in any order, or never. Calls never
/// block and never throw. The queue of each lane is bounded, and a full one drops new frames.
public interface Transport extends AutoCloseable {
  /// Sends a frame. A frame to an unknown node is dropped.
  void send(long toNode, Frame frame);

  /// Sets the receiver of all incoming frames. Call it once, before the first frame.
  void onFrame(Receiver receiver);

  /// Sets the listener that is called, on the loop, when the connection of a node for
  /// [Lane#CONTROL] was closed by its machine. Usually its process has ended. Silence is not
  /// reported. The report is only a hint: the node may be alive, and correctness must not depend on
  /// it. A transport without this information never reports. Call it once, at the start.
  default void onDisconnect(LongConsumer listener) {}

  /// Whether a frame to `node` is likely to arrive now. A frame that is sent without a connection
  /// is lost.
  boolean connected(long node);

  /// Describes `node` if it has connected to this node, but cannot be dialed; otherwise null.
  default @Nullable InboundPeer inboundOnly(long node) {
    return null;
  }

  @Override
  void close();
}
