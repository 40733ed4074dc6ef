package io.concordkv.backup.repository;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import java.util.ArrayDeque;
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
///
/// The drop of a replaced keyspace is *excused* once the backup is confirmed after the replacement:
/// later states have its successor instead. Its last changes then matter only as steps of
/// transactions with other shards, whose items name them as needs. So the excuse ends, and the gap
/// is added, if an item needs a position that the backup lacks. Such an item may follow the drop,
/// but the drop needs it, so no time in the gap is confirmed earlier.
final class GapRecorder {
  private static final int MAX_GAPS = 500;
  private static final int MAX_NAMED_SHARDS = 16;

  private static final String NEW_SHARD =
      "%s was created, restored or split, and its new shards were not copied yet";
  private static final String RECOPIED =
      "%s was copied again, because its journal had overflowed or its data was replaced";
  private static final String DROPPED =
      "%s was dropped, replaced or split before its last changes were confirmed";
  private static final String NEEDED =
      "%s was replaced, and dropped before its part of a transaction was saved";
  private static final String SURVEYED =
      "%s has ended a transaction whose order is unknown, such as one of a dropped keyspace";
  private static final String MISSED = "a keyspace was created and dropped before it was copied";
  private static final String CLOCK = "a member's clock has jumped, or was wrong";

  private final List<BackupIndex.Gap> gaps;
  private final ArrayDeque<GapCause> causes = new ArrayDeque<>();

  /// The name of each shard's keyspace.
  private final TreeMap<Long, String> keyspaces = new TreeMap<>();

  /// The position of each shard's last change or base in the backup.
  private final TreeMap<Long, Long> positions;

  /// The highest position of each shard that an item of this run needs.
  private final TreeMap<Long, Long> needed = new TreeMap<>();

  /// The time of each excused drop.
  private final TreeMap<Long, Long> excusedMillis = new TreeMap<>();

  /// For some shards a later time than [#savedMillis].
  private final TreeMap<Long, Long> knownMillis = new TreeMap<>();

  /// Since when each shard of a replaced keyspace takes no writes.
  private final TreeMap<Long, Long> replacedMillis = new TreeMap<>();

  /// The latest time that the backup is confirmed to cover.
  private long savedMillis;

  GapRecorder(List<BackupIndex.Gap> earlier, ShardPositions cut, long savedMillis) {
    positions = new TreeMap<>(cut.byShard());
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
  void listed(long shard, String keyspace, long absentMillis) {
    knownMillis.putIfAbsent(shard, absentMillis);
    keyspaces.put(shard, keyspace);
  }

  void replaced(long shard, long nowMillis) {
    replacedMillis.putIfAbsent(shard, nowMillis);
  }

  void appended(long shard, JournalItem item, long nowMillis) {
    switch (item) {
      case JournalItem.BasePiece _ -> {}
      case JournalItem.Change _ -> advance(shard, item);
      case JournalItem.BaseEnd _ -> {
        add(shard, known(shard), nowMillis, positions.containsKey(shard) ? RECOPIED : NEW_SHARD);
        advance(shard, item);
      }
      case JournalItem.Drop _ -> {
        if (savedMillis < replacedMillis.getOrDefault(shard, Long.MAX_VALUE)) {
          add(shard, known(shard), nowMillis, DROPPED);
        } else {
          excusedMillis.put(shard, nowMillis);
          checkExcuse(shard);
        }
      }
    }
    knownMillis.merge(shard, Math.min(nowMillis, ShardItems.millis(item, 0)), Math::max);
  }

  private void advance(long shard, JournalItem item) {
    positions.put(shard, item.position());
    item.needs()
        .byShard()
        .forEach((other, position) -> {
          // A base needs each earlier drop. The gap of that base covers the changes before it.
          if (item instanceof JournalItem.Change
              || position != ShardPositions.DROPPED
              || !excusedMillis.containsKey(other)) {
            needed.merge(other, position, Math::max);
            checkExcuse(other);
          }
        });
  }

  /// Adds the gap of an excused drop, if an item needs a change that the backup lacks.
  private void checkExcuse(long shard) {
    var dropMillis = excusedMillis.get(shard);
    if (dropMillis != null
        && needed.getOrDefault(shard, ShardPositions.ABSENT)
            > positions.getOrDefault(shard, ShardPositions.ABSENT)) {
      excusedMillis.remove(shard);
      add(shard, 0, dropMillis, NEEDED);
    }
  }

  private long known(long shard) {
    return knownMillis.getOrDefault(shard, 0L);
  }

  /// The backup restores no time before `millis`, so it has no gaps there.
  void begin(long millis) {
    gaps.removeIf(gap -> gap.toMillis() <= millis);
    causes.removeIf(cause -> cause.toMillis() <= millis);
  }

  /// The needs of a shard's records since `fromMillis` come from a survey.
  void surveyed(long shard, long fromMillis, long toMillis) {
    add(shard, fromMillis, toMillis, SURVEYED);
  }

  /// A keyspace was created and dropped between two catalogs.
  void missedKeyspace(long fromMillis, long toMillis) {
    add(0, fromMillis, toMillis, MISSED);
  }

  /// @param reason may have `%s` for the shard's keyspace
  private void add(long shard, long fromMillis, long toMillis, String reason) {
    var name = keyspaces.get(shard);
    add(
        new BackupIndex.Gap(Math.max(savedMillis, fromMillis), toMillis, List.of(shard)),
        reason.formatted(name == null ? "a dropped keyspace" : "the keyspace " + name));
  }

  /// Adds a period with unreliable times, even if it is confirmed.
  void addForAll(long fromMillis, long toMillis) {
    add(BackupIndex.Gap.between(fromMillis, toMillis), CLOCK);
  }

  /// Returns the causes of the gaps since the last call.
  List<GapCause> takeCauses() {
    var taken = List.copyOf(causes);
    causes.clear();
    return taken;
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

  private void add(BackupIndex.Gap gap, String reason) {
    if (gap.fromMillis() >= gap.toMillis()) {
      return;
    }
    causes.add(new GapCause(gap.fromMillis(), gap.toMillis(), reason));
    if (causes.size() > MAX_GAPS) {
      causes.remove();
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
