package io.concordkv.client.internal.transaction;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.transaction.HotKeyQueues.Grant;
import io.concordkv.client.internal.transaction.HotKeyQueues.Group;
import io.concordkv.client.internal.transaction.HotKeyQueues.Place;
import io.concordkv.proto.v1.KeyRange;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The place of one transaction in the [HotKeyQueues], over all its runs. It takes a turn before a
/// rerun, or before its first run reads a hot key. It holds at most one, until it ends, so turns
/// cannot deadlock. This class is internal.
public final class TransactionTurn implements AutoCloseable {
  private final HotKeyQueues queues;
  private final BooleanSupplier mayWait;
  private final LongSupplier leftMillis;
  private final long deadlineNanos;
  private @Nullable Place held;

  /// Whether a read may still wait: this is the first run, and it has not waited.
  private boolean guessing = true;

  /// @param timeout the waits end after half of it, or of the time until the deadline
  /// @param leftMillis the time until the deadline of the transaction
  /// @param mayWait whether the transaction may wait for a turn at this moment
  public TransactionTurn(
      HotKeyQueues queues, Duration timeout, LongSupplier leftMillis, BooleanSupplier mayWait) {
    this.queues = queues;
    this.mayWait = mayWait;
    this.leftMillis = leftMillis;
    long leftNanos = TimeUnit.MILLISECONDS.toNanos(leftMillis.getAsLong());
    deadlineNanos =
        queues.clockNanos.getAsLong()
            + Math.min(TimeUnit.NANOSECONDS.convert(timeout), leftNanos) / 2;
  }

  boolean isHeld() {
    return held != null;
  }

  /// Takes the turn if `key` is hot. Returns whether it has waited, which outdates fetched values.
  public boolean beforeRead(String keyspace, ByteString key) {
    if (!guessing || queues.isEmpty() || !mayWait.getAsBoolean()) {
      return false;
    }
    var range = KeyRange.newBuilder().setKeyspace(keyspace).setKey(key).build();
    var group = queues.awaitedGroup(range);
    if (group == null) {
      return false;
    }
    guessing = false;
    return acquire(group, range) != Grant.AT_ONCE;
  }

  /// Notes the keys that a run has written, whatever its outcome.
  public void wrote(Supplier<List<KeyRange>> keys) {
    if (held != null) {
      queues.wrote(held, keys.get());
    }
  }

  /// Takes the turn after a conflict, or else pauses. Returns whether it has waited, which outdates
  /// fetched values.
  ///
  /// @param run the number of runs so far
  /// @param contended the keys that the last run has both read and written
  public boolean beforeRerun(int run, Collection<KeyRange> contended) {
    var group = queues.noteConflict(contended);
    guessing = false;
    if (group == null || held != null || !mayWait.getAsBoolean()) {
      return ConflictPause.after(run, leftMillis.getAsLong());
    }
    var grant = acquire(group, null);
    if (grant == Grant.NONE) {
      ConflictPause.after(run, leftMillis.getAsLong());
    }
    return grant != Grant.AT_ONCE;
  }

  private Grant acquire(Group group, @Nullable KeyRange guess) {
    var place = queues.new Place(group, guess);
    var grant = queues.acquire(place, deadlineNanos);
    held = grant == Grant.NONE ? null : place;
    return grant;
  }

  /// Releases the turn at the end of the transaction.
  @Override
  public void close() {
    if (held != null) {
      queues.release(held);
      held = null;
    }
  }
}
