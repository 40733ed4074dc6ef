package io.concordkv.mvcc;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The result of an [Operation] or [Mutation]. `revision` is the revision that etcd reports in the
/// header of the (sub-)response.
public sealed interface Result {
  long revision();

  /// @param count the number of keys in the span, whatever the limit
  record Ranged(long revision, List<KeyValue> pairs, boolean more, long count) implements Result {
    public Ranged {
      pairs = List.copyOf(pairs);
    }
  }

  record PutDone(long revision, @Nullable KeyValue previous) implements Result {}

  record Deleted(long revision, long count, List<KeyValue> previous) implements Result {
    public Deleted {
      previous = List.copyOf(previous);
    }
  }

  record Committed(long revision, boolean succeeded, List<Result> results) implements Result {
    public Committed {
      results = List.copyOf(results);
    }
  }

  record Compacted(long revision) implements Result {}

  record Granted(long revision, long id, long ttlSeconds) implements Result {}

  record Revoked(long revision) implements Result {}
}
