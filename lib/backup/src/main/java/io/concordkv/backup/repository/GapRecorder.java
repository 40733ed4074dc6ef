package io.concordkv.backup.repository;

import io.concordkv.backup.journal.JournalItem;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Finds the periods that a run of a backup cannot restore.
///
/// A base and a drop say nothing about the changes before them. So each ends a gap, which begins at
/// the last time for which the backup certainly has the state of the shard.
final class GapRecorder {
  private static final int MAX_GAPS = 500;
  private static final int MAX_NAMED_SHARDS = 16;

  private final List<BackupIndex.Gap> gaps;

  /// For some shards a later time than [#savedMillis].
  private final TreeMap<Long, Long> knownMillis = new TreeMap<>();

  /// Since when each shard of a replaced keyspace takes no writes.
  private final TreeMap<Long, Long> replacedMillis = new TreeMap<>();

  private long savedMillis;

  GapRecorder(List<BackupIndex.Gap> earlier, long savedMillis) {
    gaps = new ArrayList<>(earlier);
    this.savedMillis = savedMillis;
  }

  /// Outside the gaps, the backup has the state of all shards up to this time.
  long savedMillis() {
    return savedMillis;
  }

  void confirm(long millis) {
    savedMillis = Math.max(savedMillis, millis);
  }

  /// A shard is in a catalog, and was not at `absentMillis`, unless it is known already.
  void listed(long shard, long absentMillis) {
    knownMillis.putIfAbsent(shard, absentMillis);
  }

  void replaced(long shard, long nowMillis) {
    replacedMillis.putIfAbsent(shard, nowMillis);
  }

  void appended(long shard, JournalItem item, long nowMillis) {
    if (item instanceof JournalItem.BaseEnd
        || (item instanceof JournalItem.Drop
            && savedMillis < replacedMillis.getOrDefault(shard, Long.MAX_VALUE))) {
      add(shard, knownMillis.getOrDefault(shard, 0L), nowMillis);
    }
    knownMillis.merge(shard, Math.min(nowMillis, ShardItems.millis(item, 0)), Math::max);
  }

  /// The backup restores no time before `millis`, so it has no gaps there.
  void begin(long millis) {
    gaps.removeIf(gap -> gap.toMillis() <= millis);
  }

  void add(long shard, long fromMillis, long toMillis) {
    long from = Math.max(savedMillis, fromMillis);
    add(new BackupIndex.Gap(from, toMillis, List.of(shard)));
  }

  /// Adds a period with unreliable times, even if it is confirmed.
  void addForAll(long fromMillis, long toMillis) {
    add(new BackupIndex.Gap(fromMillis, toMillis));
  }

  /// Whether a gap of all shards includes this period.
  boolean includes(long fromMillis, long toMillis) {
    return fromMillis >= toMillis
        || gaps.stream()
            .anyMatch(gap ->
                gap.shards().isEmpty()
                    && gap.fromMillis() <= fromMillis
                    && toMillis <= gap.toMillis());
  }

  private void add(BackupIndex.Gap gap) {
    if (gap.fromMillis() >= gap.toMillis()) {
      return;
    }
    gaps.add(gap);
    while (gaps.size() > 1 && distance(gaps.size() - 1) < 0) {
      join(gaps.size() - 1);
    }
    if (gaps.size() > MAX_GAPS) {
      join(
          IntStream.range(1, gaps.size())
              .boxed()
              .min(Comparator.comparingLong(this::distance))
              .orElseThrow());
    }
  }

  private long distance(int later) {
    return gaps.get(later).fromMillis() - gaps.get(later - 1).toMillis();
  }

  /// Joins a gap with its predecessor.
  private void join(int later) {
    var second = gaps.remove(later);
    var first = gaps.get(later - 1);
    var shards =
        Stream.concat(first.shards().stream(), second.shards().stream()).distinct().toList();
    boolean any =
        first.shards().isEmpty() || second.shards().isEmpty() || shards.size() > MAX_NAMED_SHARDS;
    gaps.set(
        later - 1,
        new BackupIndex.Gap(
            Math.min(first.fromMillis(), second.fromMillis()),
            Math.max(first.toMillis(), second.toMillis()),
            any ? List.of() : shards));
  }

  List<BackupIndex.Gap> gaps() {
    return List.copyOf(gaps);
  }
}
