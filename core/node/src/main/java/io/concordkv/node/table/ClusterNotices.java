package io.concordkv.node.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.Command;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The active alarms and the announced downgrade, according to the log. Members refuse changes by
/// these alarms when they apply them, so all members refuse the same changes.
public final class ClusterNotices implements ReplicatedTable<Command.Notice> {
  private final TreeSet<Alarm> alarms =
      new TreeSet<>(
          Comparator.comparingInt(Alarm::type).thenComparing(Alarm::member, Long::compareUnsigned));

  /// The announced version, or empty.
  private String downgradeTarget = "";

  ClusterNotices() {}

  @Override
  public Class<Command.Notice> commands() {
    return Command.Notice.class;
  }

  @Override
  public ClusterFeature feature() {
    return ClusterFeature.BASE;
  }

  @Override
  public void reset(WriteBatch batch) {
    // Alarms are about the old members.
    batch.deleteRange(ShardKeys.ALL_ALARMS).delete(ShardKeys.DOWNGRADE);
    alarms.clear();
    downgradeTarget = "";
  }

  @Override
  public void load(Engine engine) {
    alarms.clear();
    try (var cursor = engine.scan(ShardKeys.ALL_ALARMS, Order.ASCENDING)) {
      while (cursor.next()) {
        alarms.add(ShardKeys.alarm(cursor.key()));
      }
    }
    var target = engine.get(ShardKeys.DOWNGRADE);
    downgradeTarget = target == null ? "" : target.toUtf8();
  }

  @Override
  public @Nullable ErrorCode apply(
      Command.Notice command, Principal by, long index, WriteBatch batch) {
    return switch (command) {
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

  /// The version to which a downgrade is announced, or empty if none is announced.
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
