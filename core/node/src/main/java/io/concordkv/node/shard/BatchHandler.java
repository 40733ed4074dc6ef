package io.concordkv.node.shard;

import io.concordkv.mvcc.store.PurgeRows;
import io.concordkv.storage.engine.WriteBatch;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Applies one kind of [ApplyBatch]. On the loop.
interface BatchHandler<B extends ApplyBatch> {
  /// Checks `batch`, and loads the stored data that it needs. Then calls `ready`, at once or later.
  void prepare(B batch, Consumer<Prepared> ready);

  /// A batch whose data is in memory.
  interface Prepared {
    /// Changes the state in memory, and adds the rows that the engine writes next.
    Result apply(WriteBatch rows);
  }

  /// @param purged null unless the batch has deleted compacted versions
  /// @param addsData whether it has a write that a full keyspace refuses, or may have one
  /// @param respond gives waiting requests their results
  record Result(
      AppliedChanges changes,
      @Nullable PurgeRows purged,
      Sequel sequel,
      boolean addsData,
      Runnable respond) {
    /// The result of a batch that purges nothing and has no sequel.
    static Result of(AppliedChanges changes, boolean addsData, Runnable respond) {
      return new Result(changes, null, Sequel.NONE, addsData, respond);
    }
  }

  /// The work between the write of a batch and its responses.
  enum Sequel {
    NONE,
    /// A base is complete, and the memory must be read from it.
    RELOAD,
    /// A shadow has loaded versions of a base.
    VERSIONS,
    /// The users were replaced, and must be read.
    USERS,
    /// A shadow is closed, and its watches get no further event.
    CLOSE,
    /// The shard serves clients again, or its revision has jumped.
    OPEN
  }
}
