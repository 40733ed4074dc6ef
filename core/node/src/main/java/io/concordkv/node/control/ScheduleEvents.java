package io.concordkv.node.control;

import io.concordkv.backup.repository.BackupIndex;
import io.concordkv.backup.schedule.TargetState;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.function.Consumer;

/// Describes the changes in the results of a schedule, for the log.
final class ScheduleEvents {
  private static final int REMEMBERED_GAPS = 100;

  /// The latest logged gaps. A state omits gaps while the clock is behind them.
  private final LinkedHashSet<Map.Entry<String, BackupIndex.Gap>> logged = new LinkedHashSet<>();

  void tell(
      String name,
      TargetState old,
      TargetState next,
      Consumer<String> warnings,
      Consumer<String> notes) {
    var schedule = "the backup schedule " + name;
    if (old.error().isEmpty() && !next.error().isEmpty()) {
      warnings.accept(schedule + " fails: " + next.error());
    } else if (!old.error().isEmpty() && next.error().isEmpty() && !next.current().isEmpty()) {
      notes.accept(schedule + " works again");
    }
    if (!next.current().isEmpty() && !next.current().equals(old.current())) {
      notes.accept(schedule + " has completed the full backup " + next.current());
    }
    for (var gap : next.evidence().gaps()) {
      if (!old.evidence().gaps().contains(gap) && logged.add(Map.entry(name, gap))) {
        if (logged.size() > REMEMBERED_GAPS) {
          logged.removeFirst();
        }
        (gap.isLong() ? warnings : notes)
            .accept(
                "%s has a gap: changes from %s to %s may be missing in a restore to such a time"
                    .formatted(
                        schedule,
                        Instant.ofEpochMilli(gap.fromMillis()),
                        Instant.ofEpochMilli(gap.toMillis())));
      }
    }
    var proof = next.evidence().proof();
    if (proof.millis() != 0 && !proof.equals(old.evidence().proof())) {
      notes.accept(
          "%s has restored the backup %s into a temporary node: %d keys, %d of %d shards compared"
              .formatted(
                  schedule, proof.backup(), proof.keys(), proof.comparedShards(), proof.shards()));
    }
  }
}
