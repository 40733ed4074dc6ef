package io.concordkv.node.api;

import io.concordkv.base.Check;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.watch.WatchOptions;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.placement.BalancingStrategy;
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
import java.util.Collections;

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
/// @param maxPending maximum number of requests without a response
/// @param quiesceTicks ticks without activity after which a group quiesces, or 0 if groups never
///   quiesce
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
  /// The largest request limit that [Builder#acceptRequests] accepts.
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

  /// Starts and purges read the tables, so these should not hold the usual objects of Kubernetes.
  private static final LsmOptions NODE_LSM =
      LsmOptions.of(Collections.singletonMap("separate-values-from", "1KiB"));

  public static final NodeConfig DEFAULT = builder().build();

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

  /// The settings for the shard of a keyspace beside the default one. There may be thousands, most
  /// of them small and idle, so an idle one quiesces. The budget of the node limits their
  /// memtables.
  public NodeConfig of(KeyspaceSettings keyspace) {
    var memtables = lsm.memtables();
    var smaller =
        new MemtableOptions(
            keyspace.memtableBytes(memtables.bytes()), memtables.most(), memtables.layout());
    return toBuilder()
        .quiesceTicks(
            quiesceTicks > 0 ? quiesceTicks : Math.max(electionTicks, raft.heartbeatTicks() + 1))
        .lsm(new LsmOptions(smaller, lsm.tables(), lsm.values(), lsm.compaction(), lsm.cache()))
        .mvcc(mvcc.withRecentPairs(Math.min(mvcc.recentPairs(), SMALL_RECENT_PAIRS)))
        // Its members never publish themselves.
        .members(
            new MemberRules(
                false,
                members.maxLearners(),
                members.promotionMargin(),
                MemberRules.REPLACE_AFTER,
                BalancingStrategy.LOAD,
                0,
                true))
        .background(
            keyspace.quotaBytes() == 0
                ? background
                : background.toBuilder().quotaBytes(keyspace.quotaBytes()).build())
        .build();
  }

  /// The settings that the groups of `member` share.
  public HostConfig host(long member) {
    return new HostConfig(
        member, "wal", tick, electionTicks, wal, background.snapshotBytesPerSecond(), _ -> 0);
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

  /// Returns a builder with the default values.
  public static Builder builder() {
    return new Builder();
  }

  /// Returns a builder with these values.
  public Builder toBuilder() {
    var copy = new Builder();
    copy.tick = tick;
    copy.electionTicks = electionTicks;
    copy.snapshotEntries = snapshotEntries;
    copy.catchUpEntries = catchUpEntries;
    copy.catchUpBytes = catchUpBytes;
    copy.maxEntryBytes = maxEntryBytes;
    copy.maxApplyLag = maxApplyLag;
    copy.maxPending = maxPending;
    copy.quiesceTicks = quiesceTicks;
    copy.raft = raft;
    copy.wal = wal;
    copy.lsm = lsm;
    copy.mvcc = mvcc;
    copy.watch = watch;
    copy.members = members;
    copy.leaders = leaders;
    copy.background = background;
    return copy;
  }

  /// Each method sets the component of the same name. [#build] checks the values.
  public static final class Builder {
    private Duration tick = Duration.ofMillis(100);
    private int electionTicks = 10;
    private long snapshotEntries = 100_000;
    private long catchUpEntries = 5_000;
    private long catchUpBytes = 32 << 20;
    private int maxEntryBytes = (3 << 20) / 2 + (64 << 10);
    private long maxApplyLag = 5_000;
    private int maxPending = 50_000;
    private int quiesceTicks;
    private RaftOptions raft = RaftOptions.DEFAULT;
    private WalOptions wal = WalOptions.DEFAULT;
    private LsmOptions lsm = NODE_LSM;
    private MvccOptions mvcc = MvccOptions.DEFAULT;
    private WatchOptions watch = WatchOptions.DEFAULT;
    private MemberRules members = MemberRules.DEFAULT;
    private LeaderRules leaders = LeaderRules.DEFAULT;
    private BackgroundLimits background = BackgroundLimits.DEFAULT;

    private Builder() {}

    public Builder tick(Duration tick) {
      this.tick = tick;
      return this;
    }

    public Builder electionTicks(int electionTicks) {
      this.electionTicks = electionTicks;
      return this;
    }

    public Builder snapshotEntries(long snapshotEntries) {
      this.snapshotEntries = snapshotEntries;
      return this;
    }

    public Builder catchUpEntries(long catchUpEntries) {
      this.catchUpEntries = catchUpEntries;
      return this;
    }

    public Builder catchUpBytes(long catchUpBytes) {
      this.catchUpBytes = catchUpBytes;
      return this;
    }

    public Builder maxApplyLag(long maxApplyLag) {
      this.maxApplyLag = maxApplyLag;
      return this;
    }

    public Builder maxPending(int maxPending) {
      this.maxPending = maxPending;
      return this;
    }

    public Builder quiesceTicks(int quiesceTicks) {
      this.quiesceTicks = quiesceTicks;
      return this;
    }

    public Builder raft(RaftOptions raft) {
      this.raft = raft;
      return this;
    }

    public Builder wal(WalOptions wal) {
      this.wal = wal;
      return this;
    }

    public Builder lsm(LsmOptions lsm) {
      this.lsm = lsm;
      return this;
    }

    public Builder mvcc(MvccOptions mvcc) {
      this.mvcc = mvcc;
      return this;
    }

    public Builder watch(WatchOptions watch) {
      this.watch = watch;
      return this;
    }

    public Builder members(MemberRules members) {
      this.members = members;
      return this;
    }

    public Builder leaders(LeaderRules leaders) {
      this.leaders = leaders;
      return this;
    }

    public Builder background(BackgroundLimits background) {
      this.background = background;
      return this;
    }

    /// Accepts requests of up to `bytes`, with up to `operations` in a transaction. It raises the
    /// limits that are set so far for messages between members, and sets that of watch responses.
    public Builder acceptRequests(int bytes, int operations) {
      Check.that(
          bytes <= MAX_REQUEST_BYTES && operations <= MAX_OPERATIONS,
          "requests of %d bytes and %d operations are more than any node takes",
          bytes,
          operations);
      long several = 4L * bytes;
      maxEntryBytes = Math.max(maxEntryBytes, bytes + COMMAND_BYTES + OPERATION_BYTES * operations);
      catchUpBytes = Math.max(catchUpBytes, several);
      raft = raft.withMaxUncommittedBytes(Math.max(raft.maxUncommittedBytes(), several));
      watch = watch.withMaxResponseBytes(bytes + ANSWER_BYTES);
      return this;
    }

    public NodeConfig build() {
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
  }
}
