package io.concordkv.backup.repository;

import io.concordkv.backup.journal.ShardPositions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The complete backups of a repository in the order of their starts. Internal.
///
/// An id is a reading of a wall clock, so it only decides if there is no other evidence. A first
/// index lists the earlier backups that have higher ids. For the backups of older releases, the
/// positions of the shards decide within one history.
public final class BackupOrder {
  private final Repository repository;
  private final ArrayDeque<String> unread;
  private final List<String> ids = new ArrayList<>();

  /// It lacks the backups whose first index is unreadable.
  private final TreeMap<String, Start> starts = new TreeMap<>();

  private final TreeSet<String> adoptions = new TreeSet<>();

  /// The newest backup of the last schedule; empty: unknown.
  private final String scheduled;

  /// @param follows as in [StoredIndex]
  record Start(long millis, boolean continuous, long founding, @Nullable List<String> follows) {}

  /// Lists the backups. The order is complete after the last [#step].
  public BackupOrder(Repository repository) {
    this.repository = repository;
    unread = new ArrayDeque<>(repository.backups());
    scheduled =
        BackupForks.ifReadable(
            () ->
                Optional.ofNullable(WriterLease.read(repository))
                    .map(WriterLease.Holder::backup)
                    .orElse(""),
            "");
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
    var id = unread.poll();
    if (id == null) {
      return false;
    }
    var first = read(id);
    first.ifPresent(stored -> {
      var evidence = stored.index().evidence();
      starts.put(
          id,
          new Start(
              stored.index().millis(),
              evidence.continuous(),
              evidence.source().ids().founding(),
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
    // Positions also go back if a cluster loses writes. An adoption or its schedule then follows.
    if (!adoptions.subSet(lowerId, false, higherId, true).isEmpty()
        || (lower.evidence().continuous()
            && lowerId.compareTo(scheduled) < 0
            && scheduled.compareTo(higherId) <= 0)) {
      return false;
    } else if (source.ids().founding() != higherIds.founding()) {
      // A restored cluster names a backup of its predecessor.
      return source.backups().stream()
          .map(starts::get)
          .anyMatch(origin -> origin != null && origin.founding == higherIds.founding());
    } else if (!shareHistory(lower, higher)) {
      return false;
    }
    long lead = lead(lower, higher);
    if (lead == 0) {
      lead = lower.catalogs().getLast().version() - higher.catalogs().getLast().version();
    }
    return lead > 0 || (lead == 0 && lowerId.equals(scheduled) && higher.evidence().continuous());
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
