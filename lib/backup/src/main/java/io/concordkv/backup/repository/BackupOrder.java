package io.concordkv.backup.repository;

import static java.util.Objects.requireNonNull;

import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.wrapper.SteadyClock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The complete backups of a repository in the order of their starts. Internal.
///
/// An id is a reading of a wall clock, so it only decides if there is no other evidence. A first
/// index lists the earlier backups that have higher ids. For a backup that was stored by format 9
/// or earlier without this list, the histories and the positions of the shards decide. [#doubt]
/// reports an order that rests on contradicted times.
public final class BackupOrder {
  private static final int AHEAD_INDEXES = 32;

  /// A new lineage raises the position of shard 1 by a billion or more. Lost writes are far fewer.
  private static final long BUMP_EVIDENCE = 500_000_000;

  private final Repository repository;
  private final ArrayDeque<String> unread;
  private final List<String> ids = new ArrayList<>();

  /// It lacks the backups whose first index is unreadable.
  private final TreeMap<String, Start> starts = new TreeMap<>();

  private final TreeSet<String> adoptions = new TreeSet<>();

  /// The newest backup of the last schedule, or empty if it is unknown.
  private final String scheduled;

  /// The time of its last lease renewal.
  private final long renewedMillis;

  /// The highest position in the first indexes that were read so far.
  private long highestStart;

  /// @param follows as in [StoredIndex]
  record Start(
      long millis,
      boolean continuous,
      long founding,
      long lineage,
      @Nullable List<String> follows) {}

  /// Lists the backups. The order is complete after the last [#step].
  public BackupOrder(Repository repository) {
    this.repository = repository;
    unread = new ArrayDeque<>(repository.backups());
    var holder =
        BackupForks.ifReadable(
            () -> Optional.ofNullable(WriterLease.read(repository)),
            Optional.<WriterLease.Holder>empty());
    scheduled = holder.map(WriterLease.Holder::backup).orElse("");
    renewedMillis = holder.map(WriterLease.Holder::millis).orElse(0L);
  }

  public static BackupOrder of(Repository repository) {
    var order = new BackupOrder(repository);
    while (order.step()) {
      // Each step places one backup.
    }
    return order;
  }

  /// Places one backup. Returns false when none is left.
  public boolean step() {
    if (unread.isEmpty()) {
      return false;
    }
    repository.store.readAhead(
        unread.stream().limit(AHEAD_INDEXES).map(IndexChain.Link.FIRST::name).toList());
    var id = unread.remove();
    var first = read(id);
    first.ifPresent(stored -> {
      var evidence = stored.index().evidence();
      highestStart = Math.max(highestStart, highest(stored.index()));
      starts.put(
          id,
          new Start(
              stored.index().millis(),
              evidence.continuous(),
              evidence.source().ids().founding(),
              evidence.source().ids().lineage(),
              stored.follows()));
      if (stored.adopts()) {
        adoptions.add(id);
      }
    });
    int place = ids.size();
    for (int i = ids.size() - 1; i >= 0; i--) {
      var lower = ids.get(i);
      var start = starts.get(lower);
      if (start == null) {
        continue;
      }
      boolean later =
          start.follows != null
              ? start.follows.contains(id)
              : first
                  .flatMap(own ->
                      read(lower).filter(other -> continues(lower, other.index(), id, own.index())))
                  .isPresent();
      if (!later) {
        break;
      }
      place = i;
    }
    ids.add(place, id);
    return true;
  }

  private Optional<StoredIndex> read(String id) {
    return BackupForks.ifReadable(
        () -> Optional.of(repository.storedIndex(id, IndexChain.Link.FIRST)), Optional.empty());
  }

  /// Whether the content shows that the backup with the lower id is the later one.
  private boolean continues(
      String lowerId, BackupIndex lower, String higherId, BackupIndex higher) {
    var source = lower.evidence().source();
    var higherIds = higher.evidence().source().ids();
    if (source.backups().contains(higherId)) {
      return true;
    }
    // Positions also go back if a cluster loses writes. An adoption or its schedule then follows.
    if (!adoptions.subSet(lowerId, false, higherId, true).isEmpty()
        || (lower.evidence().continuous()
            && lowerId.compareTo(scheduled) < 0
            && scheduled.compareTo(higherId) <= 0)) {
      return false;
    } else if (source.ids().founding() != higherIds.founding()) {
      return isRestoredFrom(lower, higher)
          || (hasTakenOver(lowerId, lower)
              && higherIds.isKnown()
              && !isRestoredFrom(higher, lower));
    } else if (!shareHistory(lower, higher)) {
      return higherIds.isKnown() && lower.cut().of(1) - higher.cut().of(1) >= BUMP_EVIDENCE;
    }
    long lead = lead(lower, higher);
    if (lead == 0) {
      lead = lower.catalogs().getLast().version() - higher.catalogs().getLast().version();
    }
    return lead > 0 || (lead == 0 && lowerId.equals(scheduled) && higher.evidence().continuous());
  }

  /// A restored cluster names a backup of its predecessor.
  private boolean isRestoredFrom(BackupIndex successor, BackupIndex predecessor) {
    return successor.evidence().source().backups().stream()
        .flatMap(id -> read(id).stream())
        .anyMatch(origin -> founding(origin.index()) == founding(predecessor));
  }

  /// Whether the backup's cluster has adopted the repository, and still owns it.
  private boolean hasTakenOver(String id, BackupIndex first) {
    var adoption = adoptions.floor(id);
    return adoption != null
        && requireNonNull(starts.get(adoption)).founding == founding(first)
        && RepositoryClaim.founding(repository) == founding(first);
  }

  private static long founding(BackupIndex index) {
    return index.evidence().source().ids().founding();
  }

  /// Describes why another backup may be newer than the last one. Empty unless only their ids order
  /// them, and the repository or the current time contradicts those.
  public Optional<String> doubt(long nowMillis) {
    var last = ids.isEmpty() ? null : starts.get(ids.getLast());
    if (last == null || last.follows != null || last.founding == 0) {
      return Optional.empty();
    }
    var lastId = ids.getLast();
    long owner = RepositoryClaim.founding(repository);
    // The repository names its latest backup of each kind.
    var named =
        last.continuous || lastId.equals(scheduled)
            ? scheduled
            : SingleSaveCheck.recorded(repository);
    // A schedule holds the lease when a backup starts, but names the backup only later.
    boolean displaced =
        last.continuous
            ? Repository.idAt(renewedMillis + SteadyClock.MAX_LAG_MILLIS).compareTo(lastId) < 0
            : BackupForks.ifReadable(
                () -> SaveRecords.after(repository, lastId).isPresent(), false);
    for (var entry : starts.headMap(lastId, false).descendingMap().entrySet()) {
      var other = entry.getValue();
      boolean comparable =
          adoptions.isEmpty() && other.founding == last.founding && other.lineage == last.lineage;
      boolean contradicted =
          (displaced && entry.getKey().equals(named))
              || (owner != 0 && owner != last.founding && owner == other.founding)
              || (ClockDoubts.isFuture(last.millis, nowMillis)
                  && !ClockDoubts.isFuture(other.millis, nowMillis)
                  && (!lastId.equals(named) || entry.getKey().equals(scheduled)));
      if (!comparable && contradicted) {
        return Optional.of(entry.getKey())
            .filter(id -> !id.equals(newest()))
            .map(id ->
                "the backup %s may be newer than %s: only their times order them, and a clock is or was wrong"
                    .formatted(id, lastId));
      }
    }
    return Optional.empty();
  }

  /// The highest position in the first state of any backup and in the newest state.
  public long highestPosition() {
    return ids.isEmpty()
        ? 0
        : BackupForks.ifReadable(
            () -> Math.max(highestStart, highest(repository.summary(newest()).last())),
            highestStart);
  }

  private static long highest(BackupIndex index) {
    return index.cut().byShard().values().stream()
        .filter(each -> each != ShardPositions.DROPPED)
        .reduce(0L, Math::max);
  }

  /// Oldest first.
  public List<String> ids() {
    return Collections.unmodifiableList(ids);
  }

  /// The time of the newest state, or else of the last readable start. There must be a backup.
  public long endMillis() {
    return repository
        .summaryIfIntact(newest())
        .map(Repository.Summary::endMillis)
        .or(() ->
            ids.reversed().stream()
                .flatMap(id -> Stream.ofNullable(starts.get(id)))
                .map(Start::millis)
                .findFirst())
        .orElse(0L);
  }

  /// The earliest first state of a backup after a time.
  public Optional<Long> startAfter(long millis) {
    return starts.values().stream()
        .map(Start::millis)
        .filter(each -> each > millis)
        .min(Long::compare);
  }

  /// The median time between the starts of two backups, or 0 if there are fewer than two.
  public long usualIntervalMillis() {
    var times = starts.values().stream().mapToLong(Start::millis).sorted().toArray();
    var intervals =
        IntStream.range(1, times.length).mapToLong(i -> times[i] - times[i - 1]).sorted().toArray();
    return intervals.length == 0 ? 0 : intervals[(intervals.length - 1) / 2];
  }

  /// Null if the first index is unreadable.
  @Nullable Start start(String id) {
    return starts.get(id);
  }

  /// The backup with the newest state. A continuous one may reach beyond later ones. A damaged last
  /// backup is returned, so that its reader reports the damage.
  String newest() {
    var best = repository.summaryIfIntact(ids.getLast()).orElse(null);
    if (best == null) {
      return ids.getLast();
    }
    boolean adopted = adoptions.contains(best.id());
    boolean passedContinuous = false;
    for (int i = ids.size() - 2; i >= 0; i--) {
      var id = ids.get(i);
      var start = starts.get(id);
      // The indexes of releases without ids do not say whether they are continuous.
      if (start != null
          && (i == ids.size() - 2
              || id.equals(scheduled)
              || start.founding == 0
              || (start.continuous && !passedContinuous))) {
        passedContinuous |= start.continuous;
        var earlier = BackupForks.ifReadable(() -> repository.summary(id), best);
        if (overtakes(earlier, best, adopted)) {
          best = earlier;
          adopted = false;
        }
      }
      adopted |= adoptions.contains(id);
    }
    return best.id();
  }

  /// @param adopted whether an adoption lies between them, which may have accepted lost writes
  private boolean overtakes(Repository.Summary earlier, Repository.Summary later, boolean adopted) {
    int lead = lead(earlier.last(), later.last());
    boolean outlasts = earlier.savedMillis() > later.savedMillis();
    boolean running = earlier.id().equals(scheduled);
    boolean single = !later.last().evidence().continuous();
    if (!earlier.last().evidence().source().ids().isKnown()) {
      return outlasts && (lead > 0 || (lead == 0 && single));
    } else if (lead < 0 || !shareHistory(earlier.last(), later.last())) {
      return false;
    } else if (adopted) {
      return outlasts && single && (running || scheduled.isEmpty());
    }
    return lead > 0
        ? single || running || outlasts
        : single && outlasts && earlier.last().evidence().continuous();
  }

  /// Whether their positions are comparable.
  private static boolean shareHistory(BackupIndex one, BackupIndex other) {
    var ids = one.evidence().source().ids();
    var others = other.evidence().source().ids();
    return ids.isKnown()
        && ids.founding() == others.founding()
        && ids.lineage() == others.lineage();
  }

  /// 1 if only `one` has changes that the other index lacks, -1 in the opposite case, otherwise 0.
  private static int lead(BackupIndex one, BackupIndex other) {
    return Boolean.compare(hasMore(one, other), hasMore(other, one));
  }

  private static boolean hasMore(BackupIndex one, BackupIndex other) {
    return isAhead(one.cut(), other.cut())
        || (shareHistory(one, other) && keyspaceChanges(one) > keyspaceChanges(other));
  }

  /// Whether `one` has a higher position in a common shard.
  static boolean isAhead(ShardPositions one, ShardPositions other) {
    return other.byShard().keySet().stream().anyMatch(shard -> one.of(shard) > other.of(shard));
  }

  /// The number of creations and drops.
  private static long keyspaceChanges(BackupIndex index) {
    return 2L * index.evidence().source().droppedKeyspaces()
        + index.evidence().keyspaces().size()
        + index.skipped().size();
  }
}
