package io.concordkv.node.intent;

import io.concordkv.mvcc.Span;
import java.util.List;

/// Tells the leader of a shard that a linearizable read waits for pending writes. The leader then
/// holds back later transactions with the same keys until the read can run.
@FunctionalInterface
public interface ReadBarriers {
  /// Sends one message, which may be lost. Call it again while the read waits.
  ///
  /// @param read distinguishes the reads of this node
  /// @param startMillis when the read began to wait, by the wall clock
  void request(long read, long startMillis, List<Span> spans);
}
