package io.concordkv.node.maintenance;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.store.SupersededScan;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.requests.ChangeGuard;
import io.concordkv.node.requests.PendingWrites;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.table.SpaceCost;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Decides which changes this member accepts: those that the active alarms allow and that fit into
/// its storage quota. A change that does not fit raises the alarm `NOSPACE` for the whole cluster,
/// as in etcd.
///
/// The quota limits the readable data with the users, roles and archived results, not the files. So
/// a compaction makes room at once. The memory and the disk of the member are limits, too
/// ([MemberLimits]). Their refusals name the limit, and end as soon as there is room.
public final class StorageQuota implements ChangeGuard, ShardComponent {
  /// A full keyspace accepts users and roles up to this size, since etcd accepts them, too.
  private static final long EXEMPT_USER_BYTES = 64 << 10;

  private final StateScans scans;
  private final ShardStateMachine shard;
  private final PendingWrites writes;
  private final Alarm alarm;
  private final Supplier<? extends MemberLimits> limits;

  /// The quota in bytes, or 0 if there is none.
  private long quotaBytes;

  /// The era of the store in which the latest count of superseded versions started, or -1 before
  /// the first count. A snapshot starts a new era, and so a new count.
  private long countedEra = -1;

  /// The latest era whose count is complete; at most `countedEra`. The size of the readable data is
  /// known only while this is the store's era.
  private long completeEra = -1;

  /// Whether superseded versions are counted even without a quota, for [#readableBytes].
  private boolean reported;

  /// The used bytes at the previous sweep. Only growth raises the alarm, so it does not return at
  /// once after an operator has ended it.
  private long seenBytes;

  /// Whether a proposal of the alarm waits for its result. At most one does.
  private boolean raising;

  private boolean closed;

  /// @param self the id of this member
  /// @param quotaBytes the quota, or 0 for none
  /// @param limits returns the member's memory and disk limits, which are checked before the quota.
  ///   They raise this quota's alarm, so they are built after it
  public StorageQuota(
      StateScans scans,
      long self,
      long quotaBytes,
      ShardStateMachine shard,
      PendingWrites writes,
      Supplier<? extends MemberLimits> limits) {
    this.limits = limits;
    this.scans = scans;
    this.quotaBytes = quotaBytes;
    this.shard = shard;
    this.writes = writes;
    alarm = new Alarm(self, Alarm.NO_SPACE);
    // The count of an empty store costs nothing.
    reported = shard.store().revision() == 1;
  }

  @Override
  public boolean admits(Mutation change, Reply<?> reply) {
    long cost = SpaceCost.of(change);
    var beyondLimit =
        cost == 0 ? null : limits.get().refusal(cost, () -> shard.store().residentGrowth(change));
    return admits(cost, shard.notices().refusal(change), beyondLimit, reply);
  }

  /// Whether all changes in one command of a shadow fit. If not, it fails `reply`.
  public boolean admitsAll(List<Mutation> changes, Reply<?> reply) {
    long cost = changes.stream().mapToLong(SpaceCost::of).sum();
    var beyondLimit =
        cost == 0
            ? null
            : limits
                .get()
                .refusal(
                    cost, () -> changes.stream().mapToLong(shard.store()::residentGrowth).sum());
    var alarmed = cost > 0 && shard.notices().isFull() ? ErrorCode.NO_SPACE : null;
    return admits(cost, alarmed, beyondLimit, reply);
  }

  @Override
  public boolean admitsUsers(long cost, Reply<?> reply) {
    boolean exempt = shard.auth().bytes() + cost <= EXEMPT_USER_BYTES;
    var alarmed = !exempt && shard.notices().isFull() ? ErrorCode.NO_SPACE : null;
    return admits(exempt ? 0 : cost, alarmed, limits.get().usersRefusal(cost), reply);
  }

  private boolean admits(
      long cost,
      @Nullable ErrorCode alarmed,
      @Nullable ConcordException beyondLimit,
      Reply<?> reply) {
    if (beyondLimit != null && alarmed != ErrorCode.CORRUPT) {
      reply.failed(beyondLimit);
      return false;
    } else if (alarmed != null) {
      reply.failed(new ConcordException(alarmed));
      return false;
    }
    countNewContent();
    if (cost == 0 || quotaBytes == 0 || usedBytes() + cost < quotaBytes) {
      return true;
    }
    if (raising) {
      reply.failed(new ConcordException(ErrorCode.NO_SPACE));
    } else {
      // The alarm is visible before the client gets the error.
      var refused = new Refused(reply);
      reply.whenCancelled(() -> refused.end(ErrorCode.CANCELED));
      raise(() -> refused.end(ErrorCode.NO_SPACE));
    }
    return false;
  }

  /// A refused request that waits for the alarm.
  private static final class Refused {
    private final Reply<?> reply;

    /// Whether the request has got its error.
    private boolean ended;

    Refused(Reply<?> reply) {
      this.reply = reply;
    }

    void end(ErrorCode why) {
      if (!ended) {
        ended = true;
        reply.failed(new ConcordException(why));
      }
    }
  }

  /// The error if the items of a copy exceed the disk or the memory of a member; else null. The
  /// quota does not count, since the source has accepted the data.
  public @Nullable ConcordException copyRefusal(long diskBytes, long memoryBytes) {
    var refusal =
        limits
            .get()
            .refusal(
                Math.max(diskBytes, memoryBytes / MemberLimits.MAX_MEMORY_PER_BYTE + 1),
                () -> memoryBytes);
    boolean alarmed = shard.notices().isFull() && shard.journal().role() == ShardRole.STANDBY;
    return refusal == null && alarmed ? new ConcordException(ErrorCode.NO_SPACE) : refusal;
  }

  /// The size of the data that the quota limits.
  public long usedBytes() {
    return keyBytes() + otherBytes();
  }

  private long otherBytes() {
    return shard.auth().bytes() + shard.transactions().results().archive().bytes();
  }

  /// The size of the keys and leases. Superseded versions count only under a quota.
  public long keyBytes() {
    return quotaBytes > 0 ? shard.store().bytes() : shard.store().liveBytes();
  }

  /// The size of the readable data, which is [#usedBytes] under a quota. Without one, the first
  /// call starts to count the superseded versions, and the result is -1 until they are counted.
  long readableBytes() {
    reported = true;
    countNewContent();
    return completeEra == shard.store().era() ? shard.store().bytes() + otherBytes() : -1;
  }

  /// The limit of this member that a second copy of the shard would exceed, or null if it fits.
  public @Nullable ConcordException copyRefusal() {
    return limits.get().refusal(Math.max(1, usedBytes()), shard.store()::residentBytes);
  }

  /// The memory by which the keyspace may still grow on this member.
  public long memoryRoomBytes() {
    return limits.get().memoryRoomBytes();
  }

  /// Raises `NOSPACE` for this member, unless it is active.
  public void raiseAlarm() {
    if (!closed && !raising && !shard.notices().contains(alarm)) {
      raise(() -> {});
    }
  }

  /// The quota in bytes, or 0 if there is none.
  public long quotaBytes() {
    return quotaBytes;
  }

  /// Sets the quota, or removes it if `bytes` is 0. An alarm that is raised stays until an operator
  /// ends it, as in etcd.
  public void limit(long bytes) {
    quotaBytes = bytes;
  }

  /// Raises the alarm if changes that other members accepted have exceeded the quota.
  @Override
  public void sweep() {
    countNewContent();
    if (quotaBytes == 0 || closed || shard.store().reloading()) {
      return;
    }
    long bytes = usedBytes();
    if (bytes > seenBytes && bytes >= quotaBytes && shard.journal().role() == ShardRole.PRIMARY) {
      raiseAlarm();
    }
    seenBytes = bytes;
  }

  @Override
  public void stop() {
    closed = true;
  }

  /// Starts to count superseded versions before the first change of an opened or replaced store.
  private void countNewContent() {
    var store = shard.store();
    if ((quotaBytes > 0 || reported)
        && !closed
        && !store.reloading()
        && countedEra != store.era()) {
      countedEra = store.era();
      step(store.count(), countedEra);
    }
  }

  /// The loop decides about each step, so that a closing node does not wait for the scan.
  private void step(SupersededScan scan, long era) {
    if (closed) {
      scan.close();
      return;
    }
    scans.run(
        scan::step,
        complete -> {
          if (complete) {
            shard.store().counted(scan);
            completeEra = Math.max(completeEra, era);
          } else {
            step(scan, era);
          }
        },
        _ -> scan.close());
  }

  private void raise(Runnable then) {
    raising = true;
    Runnable done =
        () -> {
          raising = false;
          then.run();
        };
    writes.submit(new Command.SetAlarm(true, alarm), done, _ -> done.run());
  }
}
