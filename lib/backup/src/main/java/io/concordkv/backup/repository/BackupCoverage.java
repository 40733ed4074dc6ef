package io.concordkv.backup.repository;

import io.concordkv.base.wrapper.SteadyClock;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/// The times to which a backup restores each acknowledged write: from its first index up to
/// `savedMillis`, without the gaps.
///
/// @param continuous whether it was meant to get all later changes, so that its end begins a gap
/// @param gaps in order
public record BackupCoverage(
    long fromMillis, long savedMillis, boolean continuous, List<BackupIndex.Gap> gaps) {
  public boolean covers(long millis) {
    return fromMillis <= millis
        && millis <= savedMillis
        && gaps.stream().noneMatch(gap -> gap.contains(millis));
  }

  /// The periods that none of the backups covers, although a continuous one was meant to. The time
  /// behind the last saved state does not count.
  public static List<BackupIndex.Gap> gapsOf(List<BackupCoverage> backups) {
    var parts =
        backups.stream()
            .flatMap(each -> each.parts().stream())
            .sorted(Comparator.comparingLong(BackupCoverage::fromMillis))
            .toList();
    var gaps = new ArrayList<BackupIndex.Gap>();
    long end = 0;
    boolean expected = false;
    for (var part : parts) {
      if (part.fromMillis > end) {
        if (expected) {
          gaps.add(BackupIndex.Gap.between(end, part.fromMillis));
        }
        // Single backups interrupt a gap only if a continuous one follows.
        expected &=
            backups.stream()
                .anyMatch(each -> each.continuous && each.savedMillis > part.fromMillis);
      }
      expected |= part.continuous;
      end = Math.max(end, part.savedMillis);
    }
    return gaps;
  }

  /// The periods that none of the backups in [order][BackupOrder] covers, although a continuous one
  /// was meant to. If the last one is continuous, backups that begin after its end have times from
  /// a wrong clock, and end no gap.
  public static List<BackupIndex.Gap> gapsInOrder(List<BackupCoverage> backups) {
    var ended =
        IntStream.range(0, backups.size())
            .mapToObj(i -> backups.get(i).endedBy(backups.subList(i + 1, backups.size())))
            .toList();
    // While a backup takes over, its predecessor may be ahead of it.
    long reached =
        ended.stream()
            .filter(each -> each.fromMillis <= backups.getLast().fromMillis)
            .mapToLong(BackupCoverage::savedMillis)
            .reduce(0, Math::max);
    return gapsOf(ended).stream()
        .filter(gap -> !backups.getLast().continuous || gap.toMillis() <= reached)
        .toList();
  }

  /// Uploads end when a later backup takes over. Times far beyond that come from a wrong clock, and
  /// must not hide the gaps of the later backups.
  private BackupCoverage endedBy(List<BackupCoverage> later) {
    long end =
        later.stream()
            .filter(each -> each.continuous && each.fromMillis >= fromMillis)
            .mapToLong(BackupCoverage::fromMillis)
            .reduce(savedMillis, Math::min);
    return savedMillis - end > SteadyClock.MAX_LAG_MILLIS
        ? new BackupCoverage(fromMillis, end, continuous, gaps)
        : this;
  }

  /// The latest time that it mentions.
  public long highestMillis() {
    return gaps.stream()
        .mapToLong(BackupIndex.Gap::toMillis)
        .reduce(Math.max(fromMillis, savedMillis), Math::max);
  }

  /// Its periods between the gaps.
  private List<BackupCoverage> parts() {
    var parts = new ArrayList<BackupCoverage>();
    long from = fromMillis;
    for (var gap : gaps) {
      parts.add(
          new BackupCoverage(from, Math.min(gap.fromMillis(), savedMillis), continuous, List.of()));
      from = Math.max(from, gap.toMillis());
    }
    parts.add(new BackupCoverage(from, savedMillis, continuous, List.of()));
    parts.removeIf(part -> part.fromMillis > part.savedMillis);
    return parts;
  }
}
