package io.concordkv.node.cluster;

import io.concordkv.base.Check;
import java.time.Duration;

/// The settings of a keyspace that can change later.
///
/// @param replicas the wanted number of replicas of each shard, or 0 for a replica on each member
/// @param quotaBytes limit of the stored data, as in etcd, or 0 for the setting of the nodes
/// @param flushBytes written bytes after which all replicas of a shard flush their memtables; 1
///   MiB, the default, stands for the setting of the nodes
/// @param transactions whether transactions over several keyspaces may use this one
/// @param pinned whether a user chose the nodes with the replicas, so that they are not balanced
/// @param closed set if the keyspace was created or restored while `default` had authentication. It
///   decides nothing here, but members of 1.2 protect only such keyspaces during an upgrade
/// @param idempotencyRetention the least time for which shards know the result of a keyed write
public record KeyspaceSettings(
    int replicas,
    long quotaBytes,
    long flushBytes,
    boolean transactions,
    boolean pinned,
    boolean closed,
    RateLimit rateLimit,
    Duration idempotencyRetention) {
  public static final Duration MIN_RETENTION = Duration.ofMinutes(15);
  public static final Duration DEFAULT_RETENTION = Duration.ofHours(24);
  public static final Duration MAX_RETENTION = Duration.ofDays(30);

  /// Replicas on all members, with the engine of the default keyspace.
  public static final KeyspaceSettings DEFAULT =
      new KeyspaceSettings(0, 0, 1 << 20, false, false, false, RateLimit.NONE, DEFAULT_RETENTION);

  public KeyspaceSettings {
    Check.that(replicas >= 0 && replicas <= 255, "a shard has 0 to 255 replicas");
    Check.that(quotaBytes >= 0 && flushBytes > 0, "sizes are not negative");
  }

  /// The size of memtables on nodes whose own setting is `nodeBytes`.
  public long memtableBytes(long nodeBytes) {
    return flushBytes == DEFAULT.flushBytes ? nodeBytes : Math.min(nodeBytes, flushBytes);
  }

  /// Replicas on `count` nodes that the cluster chooses.
  public KeyspaceSettings withReplicas(int count) {
    return new KeyspaceSettings(
        count,
        quotaBytes,
        flushBytes,
        transactions,
        false,
        closed,
        rateLimit,
        idempotencyRetention);
  }

  /// Replicas on `count` nodes that a user has chosen.
  public KeyspaceSettings pinnedTo(int count) {
    return new KeyspaceSettings(
        count, quotaBytes, flushBytes, transactions, true, closed, rateLimit, idempotencyRetention);
  }

  public KeyspaceSettings withQuotaBytes(long bytes) {
    return new KeyspaceSettings(
        replicas, bytes, flushBytes, transactions, pinned, closed, rateLimit, idempotencyRetention);
  }

  public KeyspaceSettings withFlushBytes(long bytes) {
    return new KeyspaceSettings(
        replicas, quotaBytes, bytes, transactions, pinned, closed, rateLimit, idempotencyRetention);
  }

  public KeyspaceSettings withTransactions(boolean allowed) {
    return new KeyspaceSettings(
        replicas, quotaBytes, flushBytes, allowed, pinned, closed, rateLimit, idempotencyRetention);
  }

  public KeyspaceSettings withClosed(boolean closed) {
    return new KeyspaceSettings(
        replicas,
        quotaBytes,
        flushBytes,
        transactions,
        pinned,
        closed,
        rateLimit,
        idempotencyRetention);
  }

  public KeyspaceSettings withRateLimit(RateLimit limit) {
    return new KeyspaceSettings(
        replicas,
        quotaBytes,
        flushBytes,
        transactions,
        pinned,
        closed,
        limit,
        idempotencyRetention);
  }

  public KeyspaceSettings withIdempotencyRetention(Duration time) {
    return new KeyspaceSettings(
        replicas, quotaBytes, flushBytes, transactions, pinned, closed, rateLimit, time);
  }

  public static boolean isValidRetention(long seconds) {
    return seconds >= MIN_RETENTION.toSeconds() && seconds <= MAX_RETENTION.toSeconds();
  }

  /// Whether the row of the keyspace has a retention time, which is stored by format 14 or later.
  public boolean hasRetention() {
    return !idempotencyRetention.equals(DEFAULT_RETENTION);
  }

  /// Whether the row of the keyspace has a rate limit, which is stored by format 9 or later.
  public boolean hasRateLimit() {
    return !rateLimit.equals(RateLimit.NONE);
  }
}
