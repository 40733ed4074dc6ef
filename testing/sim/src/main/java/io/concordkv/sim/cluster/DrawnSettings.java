package io.concordkv.sim.cluster;

import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.watch.WatchOptions;
import io.concordkv.node.api.BackgroundLimits;
import io.concordkv.node.api.HistoryRetention;
import io.concordkv.node.api.LeaderRules;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.placement.BalancingStrategy;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.raft.RaftConfig;
import io.concordkv.raft.RaftOptions;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.storage.wal.WalOptions;
import io.concordkv.txn.DeadlockRule;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Function;

/// Draws the configuration of a node, mostly with values far from the usual ones. Each option has
/// its own random stream, so a new option does not change the values of the others.
final class DrawnSettings {
  private static final int MAX_HEARTBEAT_TICKS = 7;

  private final Function<String, SplittableRandom> streams;

  /// @param streams returns a new random stream for each name
  DrawnSettings(Function<String, SplittableRandom> streams) {
    this.streams = name -> streams.apply("knob/" + name);
  }

  /// @param readLeases whether the nodes have read leases; otherwise half of the seeds have them
  NodeConfig draw(boolean readLeases) {
    var defaults = NodeConfig.DEFAULT;
    int electionTicks = oneOf("electionTicks", 3, 5, 10, 10, 20);
    return NodeConfig.builder()
        .tick(Duration.ofMillis(oneOf("tick", 20, 50, 100, 100)))
        .electionTicks(electionTicks)
        .snapshotEntries(either("snapshotEntries", 10, 51, 200, 2000))
        .catchUpEntries(either("catchUpEntries", 0, 20, 100, 1000))
        .catchUpBytes(or("catchUpBytes", 4, 1, 3000, defaults.catchUpBytes()))
        .maxApplyLag(or("maxApplyLag", 4, 1, 50, defaults.maxApplyLag()))
        .maxPending((int) or("maxPending", 4, 2, 50, defaults.maxPending()))
        .quiesceTicks((int) or("restTicks", 3, MAX_HEARTBEAT_TICKS + 1, 40, 0))
        .raft(raft(electionTicks))
        .wal(wal())
        .lsm(lsm())
        .mvcc(mvcc())
        .watch(watches())
        .members(members())
        .leaders(
            new LeaderRules(
                leaseDriftPercent(readLeases),
                RaftConfig.HIGHEST_PRIORITY,
                oneOf("deadlocks", 0, 1) == 0 ? DeadlockRule.PREVENT : DeadlockRule.DETECT,
                Duration.ZERO))
        .background(background())
        .build();
  }

  private int leaseDriftPercent(boolean readLeases) {
    return (int) or("leaseDriftPercent", readLeases ? 1 : 2, 1, 20, 0);
  }

  /// Options with pages so small that a few dozen keys form a tree of several levels.
  private MvccOptions mvcc() {
    int purgeBatch = oneOf("purgeBatch", 1, 10, 1000);
    int recentPairs = oneOf("recentPairs", 4, 4, 64, 1 << 16);
    return MvccOptions.DEFAULT
        .withPurgeBatch(purgeBatch)
        .withRecentPairs(recentPairs)
        .withSizes(
            oneOf("pageKeys", 4, 5, 8, 64),
            oneOf("copiedKeys", 0, 2, 10, 256),
            oneOf("historyBytes", 1, 100, 1000, 4 << 20))
        .withLongDeletion(oneOf("longDeletion", 1, 3, 10, 5000));
  }

  private WatchOptions watches() {
    return new WatchOptions(
        Duration.ofMillis(stream("progressInterval").nextLong(200, 4000)),
        (int) or("maxResponseBytes", 2, 100, 400, WatchOptions.DEFAULT.maxResponseBytes()),
        oneOf("catchUpRevisions", 1, 7, 1000),
        oneOf("catchUpWatches", 1, 2, 64),
        oneOf("recentBytes", 100, 1000, 8 << 20, 8 << 20));
  }

  private MemberRules members() {
    return new MemberRules(
        stream("strict").nextInt(4) == 0,
        oneOf("maxLearners", 1, 3, 3),
        or("promotionMargin", 4, 1, 50, 0),
        MemberRules.REPLACE_AFTER,
        BalancingStrategy.LOAD,
        0,
        true);
  }

  /// Limits that make snapshots slow, and scrubs frequent enough to complete within a run.
  private BackgroundLimits background() {
    return BackgroundLimits.builder()
        .snapshotBytesPerSecond(or("snapshotRate", 2, 64 << 10, 4 << 20, 0))
        .snapshotChunkBytes(
            oneOf("snapshotChunkBytes", 100, 500, 2000, 10_000, ShardStateMachine.MAX_CHUNK_BYTES))
        .scrubBytesPerSecond(or("scrubRate", 2, 16 << 10, 1 << 20, 0))
        .scrubPause(Duration.ofSeconds(1))
        .build();
  }

  /// A storage quota that some hundred writes exceed.
  long quotaBytes() {
    return oneOf("quotaBytes", 10_000, 30_000, 100_000);
  }

  /// History of a few seconds, or of some revisions.
  HistoryRetention retention() {
    var stream = stream("retention");
    var time = Duration.ofMillis(stream.nextLong(300, 6000));
    return stream.nextBoolean()
        ? new HistoryRetention.Period(time)
        : new HistoryRetention.Revisions(stream.nextLong(1, 200), time);
  }

  private RaftOptions raft(int electionTicks) {
    var defaults = RaftOptions.DEFAULT;
    return new RaftOptions(
        1 + stream("heartbeatTicks").nextInt(Math.clamp(electionTicks / 3, 1, MAX_HEARTBEAT_TICKS)),
        or("maxAppendBytes", 2, 1, 400, defaults.maxAppendBytes()),
        (int) or("maxInflightMessages", 2, 1, 5, defaults.maxInflightMessages()),
        or("maxInflightBytes", 3, 1, 2000, defaults.maxInflightBytes()),
        or("maxUncommittedBytes", 4, 200, 5000, defaults.maxUncommittedBytes()),
        or("maxCommittedBytes", 2, 1, 500, defaults.maxCommittedBytes()),
        or("maxWaitingBytes", 3, 200, 5000, defaults.maxWaitingBytes()),
        (int) or("probeEntries", 2, 1, 30, 0));
  }

  private WalOptions wal() {
    var defaults = WalOptions.DEFAULT;
    return new WalOptions(
        oneOf("segmentBytes", 4096, 8192, 16384, 32768, 1 << 20, 1 << 20),
        or("segmentRecords", 3, 5, 50, Long.MAX_VALUE),
        defaults.maxRecordBytes(),
        defaults.maxBufferedBytes());
  }

  private LsmOptions lsm() {
    var given = new TreeMap<String, String>();
    given.put("memtable-bytes", oneOf("memtableBytes", "2048", "4096", "16384", "65536", "1 MiB"));
    given.put("memtable", oneOf("memtable", "packed", "packed", "packed", "skiplist"));
    given.put("memtable-page-keys", oneOf("memtablePageKeys", "4", "5", "16", "64"));
    given.put("max-memtables", oneOf("maxMemtables", "2", "3", "4"));
    given.put("block-bytes", oneOf("blockBytes", "512", "4096"));
    given.put("bloom-bits-per-key", oneOf("bloomBitsPerKey", "0", "10", "16,12,8,0"));
    given.put("compaction", oneOf("compactionStrategy", "leveled", "leveled", "tiered"));
    given.put("tier-runs", oneOf("tierRuns", "2", "4"));
    given.put("compactions", oneOf("compactions", "1", "2", "4"));
    given.put("level0-tables", oneOf("level0Tables", "2", "3", "4"));
    given.put("level1-bytes", "32768");
    given.put("level-factor", oneOf("levelFactor", "2", "4", "9"));
    given.put("tombstone-density", oneOf("crowdedDeletions", "0", "2", "20", "512"));
    given.put("separate-values-from", oneOf("separateValuesFrom", "0", "16", "100", "4 KiB"));
    given.put("value-file-bytes", oneOf("valueFileBytes", "4096", "65536"));
    given.put("table-bytes", oneOf("tableBytes", "4096", "65536"));
    given.put("block-cache-bytes", oneOf("blockCacheBytes", "0", "8192", "1 MiB"));
    given.put(
        "compression", oneOf("compression", "none", "lz4", "none,lz4,zstd", "snappy", "zstd,none"));
    return LsmOptions.of(given);
  }

  private SplittableRandom stream(String name) {
    return streams.apply(name);
  }

  private int oneOf(String name, int... choices) {
    return choices[stream(name).nextInt(choices.length)];
  }

  private String oneOf(String name, String... choices) {
    return choices[stream(name).nextInt(choices.length)];
  }

  /// Draws a value from `from` (inclusive) to `to` (exclusive) for one in `oneIn` seeds on average.
  /// Returns `otherwise` for the other seeds.
  private long or(String name, int oneIn, long from, long to, long otherwise) {
    var stream = stream(name);
    return stream.nextInt(oneIn) == 0 ? stream.nextLong(from, to) : otherwise;
  }

  private long either(String name, long from, long to, long orFrom, long orTo) {
    var stream = stream(name);
    return stream.nextBoolean() ? stream.nextLong(from, to) : stream.nextLong(orFrom, orTo);
  }
}
