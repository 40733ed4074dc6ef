package io.concordkv.node.control;

import io.concordkv.backup.repository.BackupIndex;
import io.concordkv.backup.repository.GapCause;
import io.concordkv.backup.schedule.TargetState;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Describes the changes in the results of a schedule, for the log. It also remembers the causes of
/// the gaps that this member has recorded.
final class ScheduleEvents {
  private static final int REMEMBERED_GAPS = 100;
  private static final int REMEMBERED_CAUSES = 1000;
  private static final int NAMED_CAUSES = 4;

  private final LinkedHashSet<Map.Entry<String, GapCause>> causes = new LinkedHashSet<>();

  /// The latest logged gaps. A state omits gaps while the clock is behind them.
  private final LinkedHashSet<Map.Entry<String, BackupIndex.Gap>> logged = new LinkedHashSet<>();

  void remember(String name, GapCause cause) {
    if (causes.add(Map.entry(name, cause)) && causes.size() > REMEMBERED_CAUSES) {
      causes.removeFirst();
    }
  }

  /// The reasons for a gap of a schedule, the longest period first. Empty if they are unknown.
  String causeOf(String name, BackupIndex.Gap gap) {
    return causes.stream()
        .filter(each -> each.getKey().equals(name) && each.getValue().explains(gap))
        .map(Map.Entry::getValue)
        .sorted(Comparator.comparingLong(each -> each.fromMillis() - each.toMillis()))
        .map(GapCause::reason)
        .distinct()
        .limit(NAMED_CAUSES)
        .collect(Collectors.joining("; "));
  }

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
        var cause = causeOf(name, gap);
        (gap.isLong() ? warnings : notes)
            .accept(
                "%s has a gap: changes from %s to %s may be missing in a restore to such a time. Cause: %s"
                    .formatted(
                        schedule,
                        Instant.ofEpochMilli(gap.fromMillis()),
                        Instant.ofEpochMilli(gap.toMillis()),
                        cause.isEmpty()
                            ? "no backup was running, or an earlier leader has recorded this gap"
                            : cause));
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
