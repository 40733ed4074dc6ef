package io.concordkv.node.command;

import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.backup.schedule.TargetState;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;

/// Changes a schedule of backups, or its results. Only in shard 1.
public sealed interface ScheduleChange extends Command.TableChange {
  /// Creates or replaces a schedule.
  record Put(BackupSchedule schedule) implements ScheduleChange {}

  /// Deletes a schedule and its results.
  record Remove(String name) implements ScheduleChange {}

  /// Stores the results of a schedule.
  ///
  /// @param name the name of the schedule, or empty for a backup without a schedule
  record Report(String name, TargetState state) implements ScheduleChange {}

  @Override
  default CommandKind kind() {
    boolean extended =
        switch (this) {
          case Put(var schedule) -> schedule.isExtended();
          case Remove _ -> false;
          case Report(_, var state) -> state.isExtended();
        };
    return extended ? CommandKind.EXTENDED_SCHEDULE : CommandKind.BACKUP_SCHEDULE;
  }

  @Override
  default void write(ByteWriter out) {
    switch (this) {
      case Put(var schedule) -> schedule.write(out.u8(1));
      case Remove(var name) -> out.u8(2).text(name);
      case Report(var name, var state) -> state.write(out.u8(3).text(name));
    }
  }

  static ScheduleChange read(ByteReader in) {
    int first = in.u8();
    return switch (first) {
      case 1 -> new Put(BackupSchedule.read(in));
      case 2 -> new Remove(in.text());
      case 3 -> new Report(in.text(), TargetState.read(in));
      default ->
          throw EnvelopeCodec.unknown("a log entry has a change of a schedule of kind " + first);
    };
  }

  @Override
  default void describe(CommandFields out) {
    out.kind("backup");
    switch (this) {
      case Put(var schedule) -> out.text("schedule", schedule.name());
      case Remove(var name) -> out.text("unschedule", name);
      case Report(var name, var state) -> out.text("report", name).text("id", state.current());
    }
  }
}
