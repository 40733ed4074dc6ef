package io.concordkv.node.table;

import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.backup.schedule.TargetState;
import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.ScheduleChange;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The schedules of backups and their results. No copy of the cluster gets them.
public final class ScheduleTable implements ReplicatedTable<ScheduleChange> {
  private static final Bytes SCHEDULES = ShardKeys.named("backup/schedule/").finish();
  private static final Bytes STATES = ShardKeys.named("backup/state/").finish();

  private final TreeMap<String, BackupSchedule> schedules = new TreeMap<>();
  private final TreeMap<String, TargetState> states = new TreeMap<>();

  ScheduleTable() {}

  /// The schedules by name.
  public SortedMap<String, BackupSchedule> schedules() {
    return Collections.unmodifiableSortedMap(schedules);
  }

  /// @param name the name of a schedule, or empty for the last backup without a schedule
  public TargetState state(String name) {
    return states.getOrDefault(name, TargetState.NONE);
  }

  /// The latest time that a continuous schedule has saved, or 0 if there is none.
  public long uploadedMillis() {
    return schedules().values().stream()
        .filter(each -> each.uploadMillis() > 0)
        .mapToLong(each -> state(each.name()).savedMillis())
        .max()
        .orElse(0);
  }

  @Override
  public Class<ScheduleChange> commands() {
    return ScheduleChange.class;
  }

  @Override
  public ClusterFeature feature() {
    return schedules.isEmpty() && states.isEmpty() ? ClusterFeature.BASE : ClusterFeature.JOURNALS;
  }

  @Override
  public void load(Engine engine) {
    load(engine, SCHEDULES, schedules, BackupSchedule::read);
    load(engine, STATES, states, TargetState::read);
  }

  private static <T> void load(
      Engine engine, Bytes prefix, Map<String, T> rows, Function<ByteReader, T> read) {
    rows.clear();
    try (var cursor = engine.scan(KeyRange.prefix(prefix), Order.ASCENDING)) {
      while (cursor.next()) {
        rows.put(
            cursor.key().slice(prefix.length()).toUtf8(),
            read.apply(new ByteReader(cursor.value())));
      }
    }
  }

  @Override
  public @Nullable ErrorCode apply(
      ScheduleChange command, Principal by, long index, WriteBatch batch) {
    switch (command) {
      case ScheduleChange.Put(var schedule) -> {
        if (schedules.size() >= BackupSchedule.MAX_COUNT
            && !schedules.containsKey(schedule.name())) {
          return ErrorCode.TOO_MANY_SCHEDULES;
        }
        schedules.put(schedule.name(), schedule);
        batch.put(
            SCHEDULES.plus(Bytes.of(schedule.name())), schedule.write(new ByteWriter()).finish());
      }
      case ScheduleChange.Remove(var name) -> {
        if (schedules.remove(name) == null) {
          return ErrorCode.SCHEDULE_NOT_FOUND;
        }
        states.remove(name);
        batch.delete(SCHEDULES.plus(Bytes.of(name))).delete(STATES.plus(Bytes.of(name)));
      }
      case ScheduleChange.Report(var name, var state) -> {
        if (!name.isEmpty() && !schedules.containsKey(name)) {
          return ErrorCode.SCHEDULE_NOT_FOUND;
        }
        store(name, state, batch);
      }
    }
    return null;
  }

  /// Makes each schedule begin a full backup, and leave its present one as it is.
  public void endBackups(WriteBatch batch) {
    schedules.keySet().forEach(name -> store(name, state(name).withoutCurrent(), batch));
  }

  private void store(String name, TargetState state, WriteBatch batch) {
    states.put(name, state);
    batch.put(STATES.plus(Bytes.of(name)), state.write(new ByteWriter()).finish());
  }

  @Override
  public void reset(WriteBatch batch) {
    schedules.keySet().forEach(name -> batch.delete(SCHEDULES.plus(Bytes.of(name))));
    states.keySet().forEach(name -> batch.delete(STATES.plus(Bytes.of(name))));
    schedules.clear();
    states.clear();
  }
}
