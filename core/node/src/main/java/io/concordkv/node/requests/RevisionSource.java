package io.concordkv.node.requests;

import java.util.function.LongConsumer;

/// The sequencer of a keyspace, as the leader of one shard uses it.
public interface RevisionSource {
  /// Gets a revision with a call that begins after this one. `then` runs later, on the loop, in the
  /// order of the requests. It gets 0 if the sequencer has not responded in time.
  void allocate(LongConsumer then);
}
