package io.concordkv.node.api;

import io.concordkv.base.Check;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.watch.WatchOptions;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.shard.FlushSchedule;
import io.concordkv.raft.ConfigurationEntry;
import io.concordkv.raft.RaftConfig;
import io.concordkv.raft.RaftOptions;
import io.concordkv.replica.HostConfig;
import io.concordkv.replica.ReplicaConfig;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.storage.engine.lsm.options.MemtableOptions;
import io.concordkv.storage.wal.WalOptions;
import java.time.Duration;

/// The settings of a node. The members are in [Bootstrap].
///
/// @param tick duration of a Raft tick
/// @param electionTicks ticks without a leader after which a member campaigns
/// @param snapshotEntries maximum number of applied entries before the state is made durable and
///   the log trimmed. Replicas have equal files only if this value and `lsm` are equal on all
/// @param catchUpEntries maximum number of applied entries in memory for slow followers
/// @param catchUpBytes maximum size of these entries
/// @param maxEntryBytes maximum size of a command
/// @param maxApplyLag number of committed but unapplied entries from which writes are refused
/// @param maxPending maximum number of requests without an answer
/// @param quiesceTicks ticks without activity after which a group quiesces; 0: never
/// @param raft limits of the messages between members
public record NodeConfig(
    Duration tick,
    int electionTicks,
    long snapshotEntries,
    long catchUpEntries,
    long catchUpBytes,
    int maxEntryBytes,
    long maxApplyLag,
    int maxPending,
    int quiesceTicks,
    RaftOptions raft,
    WalOptions wal,
    LsmOptions lsm,
    MvccOptions mvcc,
    WatchOptions watch,
    MemberRules members,
    LeaderRules leaders,
    BackgroundLimits background) {
  /// The largest request limit that [#withRequests] accepts.
  public static final int MAX_REQUEST_BYTES = 64 << 20;

  /// The maximum number of operations in a transaction, including nested ones. Members apply them
  /// in one step and do nothing else meanwhile.
  public static final int MAX_TXN_OPERATIONS = 100_000;

  /// The number of operations in one command that logs and frames have room for.
  public static final int MAX_OPERATIONS = 1 << 20;

  /// Size of a command beyond the keys and values of its request, and beyond each operation.
  private static final int COMMAND_BYTES = 64 << 10;

  private static final int OPERATION_BYTES = 32;

  /// The number of cached pairs of a keyspace beside the default one.
  private static final int SMALL_RECENT_PAIRS = 4096;

  /// The size by which a watch response may exceed a request before it is split, as in etcd.
  private static final int ANSWER_BYTES = 512 << 10;

  /// The largest possible command. Members may have different request limits, and every node must
  /// store and forward every command. The log and the transport accept records and frames that are
  /// at least 1 MiB larger.
  public static final int MAX_ENTRY_BYTES =
      MAX_REQUEST_BYTES + COMMAND_BYTES + OPERATION_BYTES * MAX_OPERATIONS;

  public static final NodeConfig DEFAULT =
      new NodeConfig(
          Duration.ofMillis(100),
          10,
          100_000,
          5_000,
          32 << 20,
          (3 << 20) / 2 + (64 << 10),
          5_000,
          50_000,
          0,
          RaftOptions.DEFAULT,
          WalOptions.DEFAULT,
          LsmOptions.DEFAULT,
          MvccOptions.DEFAULT,
          WatchOptions.DEFAULT,
          MemberRules.DEFAULT,
          LeaderRules.DEFAULT,
          BackgroundLimits.DEFAULT);

  public NodeConfig {
    Check.that(tick.toMillis() > 0, "a tick takes at least a millisecond");
    Check.that(electionTicks > 1, "an election takes longer than a heartbeat");
    Check.that(snapshotEntries > 0 && catchUpEntries >= 0, "the log is trimmed sometimes");
    Check.that(maxPending > 0, "some request may wait");
    Check.that(maxEntryBytes <= MAX_ENTRY_BYTES, "a command fits into the log of every member");
    Check.that(
        quiesceTicks == 0 || quiesceTicks > raft.heartbeatTicks(),
        "quiescence takes longer than a heartbeat");
  }

  public NodeConfig withMembers(MemberRules members) {
    return with(maxEntryBytes, catchUpBytes, raft, watch, members, leaders, background);
  }

  public NodeConfig withLeaders(LeaderRules leaders) {
    return with(maxEntryBytes, catchUpBytes, raft, watch, members, leaders, background);
  }

  public NodeConfig withBackground(BackgroundLimits background) {
    return with(maxEntryBytes, catchUpBytes, raft, watch, members, leaders, background);
  }

  /// Accepts requests of up to `bytes`, with up to `operations` in a transaction. The limits of
  /// messages between members and of watch responses grow accordingly.
  public NodeConfig withRequests(int bytes, int operations) {
    Check.that(
        bytes <= MAX_REQUEST_BYTES && operations <= MAX_OPERATIONS,
        "requests of %d bytes and %d operations are more than any node takes",
        bytes,
        operations);
    int entryBytes = Math.max(maxEntryBytes, bytes + COMMAND_BYTES + OPERATION_BYTES * operations);
    long several = 4L * bytes;
    return with(
        entryBytes,
        Math.max(catchUpBytes, several),
        raft.withMaxUncommittedBytes(Math.max(raft.maxUncommittedBytes(), several)),
        watch.withMaxResponseBytes(bytes + ANSWER_BYTES),
        members,
        leaders,
        background);
  }

  public NodeConfig withSizes(RaftOptions raft, WalOptions wal, LsmOptions lsm) {
    return new NodeConfig(
        tick,
        electionTicks,
        snapshotEntries,
        catchUpEntries,
        catchUpBytes,
        maxEntryBytes,
        maxApplyLag,
        maxPending,
        quiesceTicks,
        raft,
        wal,
        lsm,
        mvcc,
        watch,
        members,
        leaders,
        background);
  }

  private NodeConfig with(
      int maxEntryBytes,
      long catchUpBytes,
      RaftOptions raft,
      WatchOptions watch,
      MemberRules members,
      LeaderRules leaders,
      BackgroundLimits background) {
    return new NodeConfig(
        tick,
        electionTicks,
        snapshotEntries,
        catchUpEntries,
        catchUpBytes,
        maxEntryBytes,
        maxApplyLag,
        maxPending,
        quiesceTicks,
        raft,
        wal,
        lsm,
        mvcc,
        watch,
        members,
        leaders,
        background);
  }

  /// The settings for the shard of a keyspace beside the default one. There may be thousands, most
  /// of them small and idle, so an idle one quiesces.
  public NodeConfig of(KeyspaceSettings keyspace) {
    var memtables = lsm.memtables();
    var smaller =
        new MemtableOptions(
            Math.min(memtables.bytes(), keyspace.flushBytes()),
            memtables.most(),
            memtables.layout());
    return new NodeConfig(
        tick,
        electionTicks,
        snapshotEntries,
        catchUpEntries,
        catchUpBytes,
        maxEntryBytes,
        maxApplyLag,
        maxPending,
        quiesceTicks > 0 ? quiesceTicks : Math.max(electionTicks, raft.heartbeatTicks() + 1),
        raft,
        wal,
        new LsmOptions(smaller, lsm.tables(), lsm.values(), lsm.compaction(), lsm.cache()),
        mvcc.withRecentPairs(Math.min(mvcc.recentPairs(), SMALL_RECENT_PAIRS)),
        watch,
        // Its members never publish themselves.
        new MemberRules(false, members.maxLearners(), members.promotionMargin()),
        leaders,
        keyspace.quotaBytes() == 0 ? background : background.withQuota(keyspace.quotaBytes()));
  }

  /// The settings that the groups of `member` share.
  public HostConfig host(long member) {
    return new HostConfig(
        member, "wal", tick, electionTicks, wal, background.snapshotBytesPerSecond());
  }

  /// The settings of `member` in `group`.
  public ReplicaConfig replica(long member, long group, ConfigurationEntry first) {
    var plain =
        RaftConfig.of(member, electionTicks, raft).withPromotionMargin(members.promotionMargin());
    return new ReplicaConfig(
        group,
        first,
        leaders.on(plain, tick),
        snapshotEntries,
        catchUpEntries,
        catchUpBytes,
        quiesceTicks);
  }

  /// The flush points of the state's engine. They are frequent enough that the replica rarely has
  /// to request one after [#snapshotEntries].
  public FlushSchedule flushSchedule() {
    return new FlushSchedule(Math.max(1, snapshotEntries / 2), lsm.memtables().bytes());
  }

  /// In nanoseconds, because the periodic work of each shard asks this, and a product of durations
  /// is computed with decimal numbers.
  public Duration electionTimeout() {
    return Duration.ofNanos(tick.toNanos() * electionTicks);
  }

  /// Time after which the outcome of a request counts as unknown: 5 seconds for the disk and two
  /// elections.
  public Duration requestTimeout() {
    return Duration.ofSeconds(5).plus(electionTimeout()).plus(electionTimeout());
  }

  /// The minimum TTL of a lease in seconds: longer than an election.
  public long minLeaseSeconds() {
    return Math.ceilDiv(electionTimeout().toMillis() * 3 / 2, 1000);
  }
}
