package io.concordkv.embedded.lock;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.embedded.files.MapCodecs;
import io.concordkv.embedded.log.CommitRecord;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.WriteBatch;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A batch to be committed.
///
/// @param transaction the number of the transaction that holds locks on all its keys, or
///   [#NO_TRANSACTION]
/// @param codecs the codecs of the named maps that get entries, by key prefix
/// @param reply receives the outcome, once and on the loop
public record PendingCommit(
    WriteBatch batch,
    ValidationSet validation,
    long transaction,
    Map<Bytes, MapCodecs> codecs,
    Consumer<Outcome> reply) {
  public static final long NO_TRANSACTION = 0;

  /// The rejection of a batch with more than `maxBytes` bytes; null if it is not larger.
  public @Nullable Outcome rejectionIfLarger(int maxBytes) {
    if (logBytes() <= maxBytes) {
      return null;
    }
    return new Outcome.Rejected(
        new ConcordException(
            ErrorCode.REQUEST_TOO_LARGE,
            "the batch exceeds the limit of "
                + maxBytes
                + " bytes. Split it, or raise Options.withBatchBytes"));
  }

  /// Whether the batch contains only deletions, which free space in the end.
  public boolean onlyDeletes() {
    return batch.changes().stream().noneMatch(WriteBatch.Change.Put.class::isInstance);
  }

  /// The largest size of the batch in the log.
  public long logBytes() {
    return batch.bytes() + (long) CommitRecord.MAX_CHANGE_OVERHEAD_BYTES * batch.changes().size();
  }

  /// The keys and ranges that no commit after number `since` may have written. Otherwise the batch
  /// conflicts and is not written.
  public record ValidationSet(long since, List<Bytes> keys, List<KeyRange> ranges) {
    public static final ValidationSet NONE = new ValidationSet(0, List.of(), List.of());

    boolean isEmpty() {
      return keys.isEmpty() && ranges.isEmpty();
    }
  }

  /// The outcome of a commit or of a lock request.
  public sealed interface Outcome {
    /// The commit is visible, and as durable as the configuration demands. For a lock request: all
    /// earlier writes to the locked keys are visible.
    record Done(long sequence) implements Outcome {}

    record Conflicted(String reason) implements Outcome {}

    /// The transaction was aborted in favour of the older transaction `winner`.
    record Aborted(long winner, String reason) implements Outcome {}

    /// The lock was not granted in time.
    record TimedOut(String reason) implements Outcome {}

    /// Nothing was written.
    record Rejected(ConcordException error) implements Outcome {}

    /// Nothing was written: a named map has entries with other codecs.
    record WrongCodec(String reason) implements Outcome {}

    /// Nothing was written: damage prevents the engine from flushing.
    record Damaged(CorruptionError error) implements Outcome {}

    /// The store was closed before.
    record StoreClosed() implements Outcome {}
  }
}
