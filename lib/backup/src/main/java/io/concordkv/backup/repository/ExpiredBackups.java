package io.concordkv.backup.repository;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Chooses the complete backups that no time of the retained period needs, in short steps.
///
/// A backup expires only if both its times and the [BackupOrder] put it before the last backup that
/// precedes the period. One with future times expires with a later backup. None expires while the
/// order is [in doubt][BackupOrder#doubt].
final class ExpiredBackups {
  /// Uploads continue during the choice, so only times this far ahead count as future.
  private static final long FUTURE_MILLIS = Duration.ofHours(1).toMillis();

  final BackupOrder order;

  /// Oldest first.
  final List<String> ids = new ArrayList<>();

  /// The backup that takes the place of the expired ones.
  String covering = "";

  private final Repository repository;
  private final long sinceMillis;
  private final long futureMillis;

  /// The backups that started before the period, oldest first; null until the order is known.
  private @Nullable ArrayDeque<String> candidates;

  /// The search for forks, or null before its start.
  private @Nullable ForkScan forks;

  /// The time of the newest state before the period, in a backup with all keyspaces.
  private long coveredMillis = -1;

  /// Whether a continuous backup has been among the judged ones.
  private boolean coveredContinuously;

  ExpiredBackups(Repository repository, Duration keep, long nowMillis) {
    this.repository = repository;
    order = new BackupOrder(repository);
    sinceMillis = Math.max(0, nowMillis - keep.toMillis());
    futureMillis = nowMillis + FUTURE_MILLIS;
  }

  /// Returns false when the choice is complete.
  boolean step() {
    if (order.step()) {
      return true;
    } else if (candidates == null) {
      candidates =
          new ArrayDeque<>(order.ids().stream().takeWhile(id -> !startsInPeriod(id)).toList());
    } else if (!candidates.isEmpty()) {
      judge(candidates.removeLast());
    } else if (ids.isEmpty()) {
      return false;
    } else if (forks == null && order.doubt(futureMillis).isPresent()) {
      ids.clear();
    } else if (forks == null) {
      ids.remove(order.newest());
      forks = new ForkScan(repository, order);
    } else if (!forks.step()) {
      ids.removeIf(forks.finish()::keeps);
      return false;
    }
    return true;
  }

  private boolean startsInPeriod(String id) {
    var start = order.start(id);
    return start != null && start.millis() > sinceMillis && start.millis() <= futureMillis;
  }

  private void judge(String id) {
    var summary = repository.summaryIfIntact(id).orElse(null);
    if (coveredMillis >= 0
        && (summary == null || summary.endMillis() <= coveredMillis || isSuperseded(summary))) {
      ids.addFirst(id);
    } else if (summary != null
        && summary.first().millis() <= sinceMillis
        && summary.first().skipped().isEmpty()) {
      covering = id;
      coveredMillis = Math.min(sinceMillis, summary.savedMillis());
      coveredContinuously |= summary.coverage().continuous();
    }
  }

  /// Whether a backup with future times has ended before the period.
  private boolean isSuperseded(Repository.Summary summary) {
    var last = order.start(order.ids().getLast());
    return summary.endMillis() > futureMillis
        && !ids.isEmpty()
        && (coveredContinuously || !summary.coverage().continuous())
        // Otherwise the clock of the caller may be behind.
        && last != null
        && last.millis() <= futureMillis;
  }
}
