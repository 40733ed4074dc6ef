package io.concordkv.node.shard;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.Command;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// The active alarms, the announced downgrade and the times of leases, according to the log.
/// Members refuse changes by these alarms when they apply them, so all members refuse the same
/// changes.
public final class ClusterNotices {
  private final TreeSet<Alarm> alarms =
      new TreeSet<>(
          Comparator.comparingInt(Alarm::type).thenComparing(Alarm::member, Long::compareUnsigned));

  private String downgradeTarget = "";

  private final LeaseTimes leaseTimes = new LeaseTimes();
  private final LongPredicate leaseExists;

  /// @param leaseExists whether a lease exists in the state to which commands are applied
  ClusterNotices(LongPredicate leaseExists) {
    this.leaseExists = leaseExists;
  }

  public LeaseTimes leaseTimes() {
    return leaseTimes;
  }

  boolean hasLeaseTimes() {
    return !leaseTimes.all().isEmpty();
  }

  /// Replaces the content with that of `engine`.
  void load(Engine engine) {
    alarms.clear();
    try (var cursor = engine.scan(ShardKeys.ALL_ALARMS, Order.ASCENDING)) {
      while (cursor.next()) {
        alarms.add(ShardKeys.alarm(cursor.key()));
      }
    }
    leaseTimes.load(engine);
    var target = engine.get(ShardKeys.DOWNGRADE);
    downgradeTarget = target == null ? "" : target.toUtf8();
  }

  /// Returns the reason of a refusal; null: applied.
  @Nullable ErrorCode apply(Command.Notice command, WriteBatch batch) {
    return switch (command) {
      case Command.CheckpointLeases checkpoint -> {
        leaseTimes.apply(checkpoint, leaseExists, batch);
        yield null;
      }
      case Command.SetAlarm(var active, var alarm) -> {
        if (active) {
          alarms.add(alarm);
          batch.put(ShardKeys.alarm(alarm), ShardKeys.ALARM_ACTIVE);
        } else if (alarms.remove(alarm)) {
          batch.delete(ShardKeys.alarm(alarm));
        } else {
          yield ErrorCode.ALARM_NOT_ACTIVE;
        }
        yield null;
      }
      case Command.SetDowngrade(var target) -> {
        if (!target.isEmpty() && !downgradeTarget.isEmpty()) {
          yield ErrorCode.DOWNGRADE_IN_PROCESS;
        }
        downgradeTarget = target;
        if (target.isEmpty()) {
          batch.delete(ShardKeys.DOWNGRADE);
        } else {
          batch.put(ShardKeys.DOWNGRADE, Bytes.of(target));
        }
        yield null;
      }
    };
  }

  /// The active alarms, ordered by type and member.
  public List<Alarm> alarms() {
    return List.copyOf(alarms);
  }

  public boolean contains(Alarm alarm) {
    return alarms.contains(alarm);
  }

  /// Whether the alarm `NOSPACE` is active.
  public boolean isFull() {
    return active(Alarm.NO_SPACE);
  }

  /// The version to which a downgrade is announced; empty: none.
  public String downgradeTarget() {
    return downgradeTarget;
  }

  /// The error for `change` while the alarms are active; null if it is allowed.
  public @Nullable ErrorCode refusal(Mutation change) {
    if (alarms.isEmpty()) {
      return null;
    }
    if (active(Alarm.CORRUPT)) {
      return ErrorCode.CORRUPT;
    }
    return active(Alarm.NO_SPACE) && SpaceCost.of(change) > 0 ? ErrorCode.NO_SPACE : null;
  }

  private boolean active(int type) {
    return alarms.stream().anyMatch(alarm -> alarm.type() == type);
  }
}
