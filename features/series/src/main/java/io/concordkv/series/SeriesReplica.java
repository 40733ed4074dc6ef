package io.concordkv.series;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.node.HostedShard;
import io.concordkv.node.requests.NodeLoop;
import io.concordkv.proto.v1.SeriesSettings;
import io.concordkv.series.points.ColumnCodec;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A replica with series on this member, and its periodic work.
final class SeriesReplica {
  private static final Logger LOG = LoggerFactory.getLogger(SeriesReplica.class);

  /// The longest time between two rounds, and the same in a full keyspace.
  private static final Duration ROUND = Duration.ofMinutes(5);

  private static final Duration FULL_ROUND = Duration.ofSeconds(5);

  /// A joined block covers at most this part of the retention.
  private static final int BLOCKS_PER_RETENTION = 8;

  /// The batches of a partition take about 6% of the memory while they are read or packed.
  private static final long BUDGET_BYTES_PER_BATCH = 16L * BatchCommit.BATCH_BYTES;

  private static final int MIN_BATCHES = 32;

  /// The batches of several partitions are smaller, but a read may need them all.
  private static final int MAX_SHARES = 4;

  private final MemoryBudget budget;
  private final SeriesRetention retention;
  private final HostedShard shard;
  private final ReplicaStore store;
  private final KnownNumbers known;
  private final LongSupplier maxUnpacked;
  private final SpaceRecovery recovery = new SpaceRecovery();

  /// By the number of partitions, which a restore can change.
  private final Map<Integer, SeriesWriter> writers = new ConcurrentHashMap<>();

  private long roundNanos = System.nanoTime();
  private long packNanos = roundNanos;

  /// The revision at the end of the previous packing.
  private long notedRevision;

  /// The size of the data after the previous packing.
  private long notedBytes;

  /// The retention at the previous call of [#maintain], or 0 for none.
  private long notedRetentionMillis;

  /// The failures of upkeep since the last round without one. Each kind is logged once.
  private final Set<ErrorCode> reported = EnumSet.noneOf(ErrorCode.class);

  private boolean failed;

  /// @param maxUnpacked limit of the keys with unpacked points in the shard
  SeriesReplica(
      HostedShard shard,
      NodeLoop loop,
      MemoryBudget budget,
      SeriesRetention retention,
      LongSupplier maxUnpacked) {
    this.budget = budget;
    this.retention = retention;
    this.shard = shard;
    this.maxUnpacked = maxUnpacked;
    store = new ReplicaStore(loop, shard);
    // An entry takes half of the memory of a key.
    known =
        new KnownNumbers(
            budget.account(MemoryUse.INDEXES, "numbers of series"),
            () -> 2 * maxUnpacked.getAsLong());
  }

  /// Frees the memory of a replica that has left this member.
  void close() {
    known.close();
  }

  SeriesWriter writer(SeriesSettings settings) {
    return writers.computeIfAbsent(
        settings.getPartitions(),
        partitions -> {
          var memory = budget.account(MemoryUse.REQUESTS, "packing of series");
          return partitions == 0
              ? new TailWriter(store, memory, maxUnpacked)
              : new BatchWriter(
                  store,
                  List.of(memory, budget.account(MemoryUse.ANSWERS, "packing of series")),
                  partitions,
                  () -> maxBatches(partitions),
                  ColumnCodec.MAX_POINTS,
                  known);
        });
  }

  private long maxBatches(int partitions) {
    long readable = Math.min(BlockPacker.MAX_BATCHES, budget.totalBytes() / BUDGET_BYTES_PER_BATCH);
    return Math.max(
        MIN_BATCHES,
        Math.min(
            readable / Math.min(partitions, MAX_SHARES), maxUnpacked.getAsLong() / partitions));
  }

  /// Does the work that is due at the leader. Only one thread calls it. Each step runs even if
  /// another fails: a full keyspace refuses packing, and needs the deletions.
  void maintain(int keyspace, SeriesSettings settings) {
    var writer = writer(settings);
    var before = store.space();
    long now = System.nanoTime();
    // Packing needs room before it frees some, so it begins when half of the room is used.
    boolean tight =
        (before.alarms().isEmpty() && before.freeBytes() > 0)
            ? before.usedBytes() - notedBytes > before.freeBytes()
            : now - roundNanos >= FULL_ROUND.toNanos();
    // Only packed points expire, so a shorter retention packs at once.
    boolean shorter = noteRetention(settings.getRetentionMillis());
    boolean packs =
        shorter
            || tight
            || now - packNanos >= TimeUnit.MILLISECONDS.toNanos(settings.getPackAfterMillis());
    boolean full =
        attempt(packs ? writer::packAll : writer::relieve) == ErrorCode.Kind.RESOURCE_EXHAUSTED;
    if (!packs && now - roundNanos < (full ? FULL_ROUND : ROUND).toNanos()) {
      return;
    }
    attempt(() -> {
      // This member may have missed that the retention became longer.
      var latest =
          settings.getRetentionMillis() == 0
              ? settings
              : SeriesDeclarations.settings(retention.latestMap(), keyspace);
      long retentionMillis = latest.getRetentionMillis();
      long oldest = retention.oldestKeptMillis(latest);
      attempt(() -> writer.expire(oldest, full));
      writer.merge(
          oldest, retentionMillis == 0 ? Long.MAX_VALUE : retentionMillis / BLOCKS_PER_RETENTION);
      if (shorter) {
        // The merge has erased old points from blocks that stay. Their series may now be empty.
        writer.expire(oldest, full);
      }
    });
    if (packs || full) {
      packNanos = now;
      attempt(() -> freeSpace(before, tight || full || !before.alarms().isEmpty()));
    }
    roundNanos = System.nanoTime();
    if (!failed) {
      reported.clear();
    }
    failed = false;
  }

  /// Returns whether the retention has become shorter.
  private boolean noteRetention(long millis) {
    long before = notedRetentionMillis;
    notedRetentionMillis = millis;
    return millis != 0 && (before == 0 || millis < before);
  }

  /// @param urgent whether to delete the recent history, too
  private void freeSpace(ReplicaStore.Space before, boolean urgent) {
    long previous = notedRevision;
    notedRevision = store.revision();
    store.compact(urgent ? notedRevision : previous);
    var after = store.space();
    notedBytes = after.usedBytes();
    if (recovery.mayResume(before, after, System.nanoTime())) {
      before.alarms().forEach(store::end);
      LOG.info("series have room again, alarm NOSPACE ended shard={}", shard.id());
    }
  }

  /// Runs `step`, and returns the kind of its failure, or null if it has succeeded.
  private ErrorCode.@Nullable Kind attempt(Runnable step) {
    try {
      step.run();
      return null;
    } catch (ConcordException e) {
      failed = true;
      if (reported.add(e.code())) {
        LOG.warn(
            "packing or retention of series postponed shard={} cause={}",
            shard.id(),
            e.getMessage());
      }
      return e.code().kind();
    }
  }
}
