package io.concordkv.txn;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import java.util.List;

/// One attempt to commit a transaction.
///
/// @param idempotencyKey the same for all attempts of one commit
/// @param resent whether an earlier attempt may still commit
/// @param waits whether the attempt waits for locks. It then takes the shards one after the other,
///   so that waiting attempts never form a cycle. First attempts ask all shards at once and never
///   wait
/// @param parts in the order of the shards, which is the same for all transactions. The last one
///   belongs to the coordinator
/// @param ageMillis the time since the client first sent the commit
public record CommitAttempt(
    TransactionRank rank,
    Bytes idempotencyKey,
    boolean resent,
    boolean waits,
    List<TransactionPart> parts,
    long ageMillis) {
  /// The age of a resent commit whose client does not tell it: the time for which keys are kept.
  public static final long UNKNOWN_AGE_MILLIS = OutcomeRetention.RETENTION_NANOS / 1_000_000;

  /// The age of a resent commit whose idempotency key may have expired, so it is only looked up.
  public static final long EXPIRED_AGE_MILLIS = 2 * UNKNOWN_AGE_MILLIS;

  /// The length of the longest idempotency key without a key that the application has chosen.
  public static final int UNCLAIMED_KEY_BYTES = 20;

  private static final long FIRST_NANOS = 1_000_000_000;
  private static final long LATER_NANOS = 3_000_000_000L;
  private static final int USUAL_PARTS = 16;
  private static final long PART_NANOS = 20_000_000;

  public CommitAttempt {
    Check.that(!parts.isEmpty(), "a transaction has a part");
    parts = List.copyOf(parts);
  }

  /// The time for which a gateway waits for the result, unless it tells the coordinator another
  /// one. Each vote takes two round trips, and the participants of a waiting attempt vote one after
  /// the other.
  public long usualNanos(long roundTripNanos) {
    long roundTrips = 3 + 3L * (waits ? parts.size() : 1);
    return (waits ? LATER_NANOS : FIRST_NANOS)
        + extraNanos(parts.size()) * 5 / 4
        + roundTrips * roundTripNanos;
  }

  /// The time that the votes of a commit with this many parts need beyond the usual limits.
  public static long extraNanos(int parts) {
    return Math.max(0, parts - USUAL_PARTS) * PART_NANOS;
  }

  /// Whether other commits may have the same chosen key. Only the coordinator's log knows them. Its
  /// shard is then the key's home, which need not be the last one in the order of the shards.
  boolean hasChosenKey() {
    return idempotencyKey.length() > UNCLAIMED_KEY_BYTES;
  }

  /// The parts in other shards than that of the coordinator.
  public List<TransactionPart> others() {
    return parts.subList(0, parts.size() - 1);
  }

  /// The part in the shard of the coordinator.
  public TransactionPart last() {
    return parts.getLast();
  }
}
