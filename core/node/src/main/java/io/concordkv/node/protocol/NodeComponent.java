package io.concordkv.node.protocol;

import io.concordkv.transport.Frame;
import java.util.List;

/// A part of a node with periodic work, waiting requests or frames of its own. It exists once for
/// all shards. All calls are on the loop, in the order of [NodeComponents].
public interface NodeComponent {
  /// A component that has only periodic work.
  static NodeComponent sweeping(Runnable work) {
    return new NodeComponent() {
      @Override
      public void sweep() {
        work.run();
      }
    };
  }

  /// Does the periodic work, every 100 ms: retries, timeouts and jobs.
  default void sweep() {}

  /// The frames that [#receive] gets. Each kind belongs to one component.
  default List<FrameKind> frameKinds() {
    return List.of();
  }

  /// Handles a frame of the node `from`.
  default void receive(long from, Frame frame) {}

  /// Fails all waiting requests and refuses new ones. The shards still run.
  default void stop() {}
}
