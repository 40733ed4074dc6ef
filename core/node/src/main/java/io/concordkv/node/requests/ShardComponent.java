package io.concordkv.node.requests;

import io.concordkv.node.api.KnownLeader;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.transport.Frame;
import java.util.List;

/// A part of a running shard with periodic work, waiting requests or frames of its own. It is not
/// replicated. All calls are on the loop, in the order of [ShardComponents].
public interface ShardComponent {
  /// Does the periodic work: retries, timeouts and jobs. It runs every 100 ms while the shard is
  /// busy, and every few seconds while it is idle.
  default void sweep() {}

  /// The leader, its term or the role of this member has changed.
  default void lead(KnownLeader now) {}

  /// Whether something waits for the next [#sweep]. The shard is then not idle.
  default boolean isAwaited() {
    return false;
  }

  /// The frames that [#receive] gets. Each kind belongs to one component.
  default List<FrameKind> frameKinds() {
    return List.of();
  }

  default void receive(long from, Frame frame) {}

  /// Fails all waiting requests and refuses new ones.
  default void stop() {}
}
