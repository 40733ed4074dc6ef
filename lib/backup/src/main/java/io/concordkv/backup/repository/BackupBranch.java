package io.concordkv.backup.repository;

import static java.util.Objects.requireNonNull;

import io.concordkv.backup.journal.ContentHash;
import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// One path through the indexes of a backup. It finds times and positions by binary search, so a
/// comparison reads few indexes. After [#release], its size does not depend on their number.
final class BackupBranch {
  /// An index may list a record before the cut reaches it, and a hash after that.
  private static final int SEARCHED_INDEXES = 4;

  final String backup;
  final long cluster;

  /// The id of the repository at its start, or 0 if it is unknown.
  final long repositoryId;

  final boolean adopts;

  /// The records of the cluster just after it has recorded this backup, or empty if they are
  /// missing or damaged.
  final Optional<SaveRecords> records;

  private final Repository repository;
  private final TreeMap<Integer, BackupIndex> cache = new TreeMap<>();

  /// The run of the indexes from each number on.
  private final TreeMap<Integer, String> runs = new TreeMap<>();

  private final int size;
  private final boolean single;
  private final HistoryIds ids;
  private final long fromMillis;
  private final long savedMillis;
  private final long endMillis;

  BackupBranch(Repository repository, String backup, IndexChain chain) {
    this.repository = repository;
    this.backup = backup;
    size = chain.links().size();
    chain.links().stream()
        .filter(link -> !link.run().equals(link.previousRun()))
        .forEach(link -> runs.put(link.number(), link.run()));
    var first = repository.storedIndex(backup, IndexChain.Link.FIRST);
    cache.put(0, first.index());
    cluster = first.index().catalogs().getLast().clusterId();
    repositoryId = first.repository();
    adopts = first.adopts();
    fromMillis = first.index().millis();
    var last = last();
    single = !last.evidence().continuous();
    ids = last.evidence().source().ids();
    savedMillis = chain.savedMillis(last);
    endMillis = Math.max(savedMillis, last.millis());
    records =
        isSingle()
            ? BackupForks.ifReadable(() -> SaveRecords.after(repository, backup), Optional.empty())
            : Optional.empty();
  }

  /// Frees the indexes that it has read.
  void release() {
    cache.clear();
  }

  IndexChain.Link link(int number) {
    return number == 0
        ? IndexChain.Link.FIRST
        : new IndexChain.Link(number, run(number), run(number - 1));
  }

  private String run(int number) {
    return requireNonNull(runs.floorEntry(number)).getValue();
  }

  BackupIndex last() {
    return index(size - 1);
  }

  /// Whether it has only one state.
  boolean isSingle() {
    return single;
  }

  HistoryIds ids() {
    return ids;
  }

  int size() {
    return size;
  }

  BackupIndex index(int number) {
    return cache.computeIfAbsent(number, _ -> repository.index(backup, link(number)));
  }

  long fromMillis() {
    return fromMillis;
  }

  long savedMillis() {
    return savedMillis;
  }

  /// It has no change from after this time.
  long endMillis() {
    return endMillis;
  }

  BackupCoverage coverage() {
    return new BackupCoverage(fromMillis(), savedMillis(), !single, last().gaps());
  }

  /// The number of indexes that it shares with another branch of its backup.
  int sharedWith(BackupBranch other) {
    int shared = 0;
    while (shared < Math.min(size(), other.size()) && link(shared).equals(other.link(shared))) {
      shared++;
    }
    return shared;
  }

  /// The time up to which its writer has seen no change beyond the first `indexes`.
  long unchangedMillis(int indexes) {
    return indexes == size() ? savedMillis() : index(indexes).evidence().savedMillis();
  }

  /// The time of an index. It does not go back with the clock of a new leader.
  static long timeOf(BackupIndex index) {
    return Math.max(index.millis(), index.evidence().savedMillis());
  }

  /// The time of the last index at or before `millis`, or else of the first one.
  long indexMillisAt(long millis) {
    return index(Math.max(0, firstIndexWith(index -> timeOf(index) > millis) - 1)).millis();
  }

  /// Positions that the source had certainly reached at a time.
  ShardPositions reachedAt(long millis) {
    int later = firstIndexWith(index -> timeOf(index) > millis);
    return later == 0 ? ShardPositions.NONE : index(later - 1).cut();
  }

  /// A cut with each write from before a time, which is at most [#savedMillis].
  ShardPositions completeAt(long millis) {
    int later = firstIndexWith(index -> index.evidence().savedMillis() >= millis);
    return index(Math.max(0, later - 1)).cut();
  }

  /// Empty if it has this position only in a base, or far ahead of its cut.
  Optional<JournalItem.Change> record(long shard, long position) {
    int number = firstIndexWith(index -> index.cut().of(shard) >= position);
    var run = run(number);
    BackupIndex.Data earliest = null;
    for (int i = number; i >= Math.max(0, number - SEARCHED_INDEXES); i--) {
      if (run(i).equals(run)) {
        for (var data : index(i).data().reversed()) {
          earliest = data.last().of(shard) >= position ? data : earliest;
        }
      }
    }
    return Optional.ofNullable(earliest).stream()
        .flatMap(data -> repository.read(data).stream())
        .filter(read -> read.shard() == shard)
        .flatMap(read -> read.items().stream())
        .filter(item -> item instanceof JournalItem.Change && item.position() == position)
        .map(JournalItem.Change.class::cast)
        .findAny();
  }

  /// A hash of a shard at a position; empty if the next few indexes have none.
  Optional<ContentHash> hash(long shard, long position) {
    int from = firstIndexWith(index -> index.cut().of(shard) >= position);
    return hashes(from)
        .filter(each -> each.shard() == shard && each.position() == position)
        .findAny();
  }

  /// The hashes of a few indexes. Those of the bases follow the first index at once.
  Stream<ContentHash> hashes(int from) {
    return IntStream.range(from, Math.min(size(), from + SEARCHED_INDEXES))
        .mapToObj(this::index)
        .flatMap(index -> index.evidence().hashes().stream());
  }

  /// [#size] if there is none. The condition must also hold for all later indexes.
  private int firstIndexWith(Predicate<BackupIndex> condition) {
    if (!condition.test(last())) {
      return size();
    }
    int low = 0;
    int high = size() - 1;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (condition.test(index(middle))) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }
}
