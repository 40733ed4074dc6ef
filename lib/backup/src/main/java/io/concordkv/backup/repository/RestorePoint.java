package io.concordkv.backup.repository;

import io.concordkv.backup.copy.CutFinder;
import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.store.BackupException;
import io.concordkv.backup.store.BlockSeal;
import io.concordkv.base.codec.ByteWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A state that a repository can restore.
///
/// @param parts the objects that may have items of the cut, in order
/// @param cut also has the shards of keyspaces that are left out: they decide open transactions
/// @param catalog the keyspaces to restore
/// @param millis the state has no later change
public record RestorePoint(
    BackupHistory history,
    List<BackupHistory.Part> parts,
    ShardPositions cut,
    ClusterCatalog catalog,
    long millis) {
  /// The time that selects the newest state.
  public static final long LATEST = Long.MAX_VALUE;

  private static final int MAX_WAITING_STEPS = 200_000;

  /// The newest state at or before a time. Fails if that needs a choice between the branches of a
  /// [fork][BackupForks].
  ///
  /// @param backup an id or a branch, or empty for any backup
  public static RestorePoint at(Repository repository, String backup, long millis) {
    if (!backup.isEmpty()) {
      var _ = repository.select(backup);
    }
    NewestBackup.require(repository, backup, millis);
    var forks = BackupForks.choices(repository, backup);
    var chosen = choose(repository, backup, millis, forks);
    forks.requireOneState(millis);
    var history = new BackupHistory(repository, chosen, millis);

    if (history.damage != null && history.newest.millis() < millis) {
      throw history.damage;
    }
    var start = history.reached.cut();
    var finder = new CutFinder(start, MAX_WAITING_STEPS);
    var ended = new TreeSet<Long>();
    var parts = new ArrayList<BackupHistory.Part>();
    for (var part : history.parts) {
      if (part.indexMillis() > millis && part.data().firstMillis() > millis) {
        ended.addAll(part.data().last().byShard().keySet());
        continue;
      }
      if (!start.contains(part.data().last())) {
        try {
          for (var read : history.read(part)) {
            for (var item : read.between(start.of(read.shard()), ShardPositions.DROPPED).items()) {
              if (Math.min(part.indexMillis(), ShardItems.millis(item, 0)) > millis) {
                ended.add(read.shard());
              } else if (!ended.contains(read.shard())) {
                finder.add(read.shard(), item);
              }
            }
          }
        } catch (BackupException failed) {
          // The time that the error proposes must be restorable without this object.
          if (failed.kind() != BackupException.Kind.DAMAGED
              || Objects.requireNonNullElse(history.indexTimes.lower(part.indexMillis()), -1L)
                  < millis) {
            throw failed;
          }
          break;
        }
        var _ = finder.advance();
      }
      parts.add(part);
    }
    var cut = finder.advance();
    history.rival = ClockDoubts.rival(forks.ordered, history, cut);
    return new RestorePoint(
        history,
        parts,
        cut,
        history.catalogOf(cut),
        Math.min(millis, Math.max(history.savedMillis, history.newest.millis())));
  }

  /// The backup that reaches closest to the time. A continuous one may reach beyond a newer one.
  private static String choose(
      Repository repository, String backup, long millis, BackupForks forks) {
    var branches = new TreeMap<String, BackupBranch>();
    forks.ordered.forEach(each -> branches.putIfAbsent(each.backup, each));
    String best = null;
    long bestMillis = -1;
    long earliest = LATEST;
    var ids =
        millis == LATEST && backup.isEmpty() && !repository.backups().isEmpty()
            ? List.of(BackupOrder.of(repository).newest())
            : repository.select(backup);
    for (var id : ids.reversed()) {
      try {
        var first = repository.first(id);
        earliest = Math.min(earliest, first.millis());
        var branch = branches.get(id);
        if (first.millis() <= millis
            && (best == null
                || branch == null
                || (branch.savedMillis() > bestMillis
                    && !ClockDoubts.hasJumpedOver(branch, repository.first(best), millis)))) {
          long reach = reach(repository, id, millis, best == null);
          if (reach > bestMillis) {
            best = id;
            bestMillis = reach;
          }
          if (bestMillis == millis) {
            break;
          }
        }
      } catch (BackupException failed) {
        boolean needed =
            best == null && (millis == LATEST || id.compareTo(Repository.idAt(millis)) < 0);
        if (failed.kind() == BackupException.Kind.DAMAGED && needed) {
          throw new BackupException(
              failed.kind(), failed.reason() + ". Choose an earlier backup with --backup");
        } else if (failed.kind() == BackupException.Kind.TARGET || needed) {
          throw failed;
        }
      }
    }
    if (best == null) {
      throw BackupException.refused(
          "no backup is that old"
              + (earliest == LATEST
                  ? ""
                  : ": the earliest restorable time is " + Instant.ofEpochMilli(earliest)));
    }
    return best;
  }

  /// @param newest whether a damaged backup is chosen, so that the damage is reported
  private static long reach(Repository repository, String id, long millis, boolean newest) {
    try {
      var coverage = repository.summary(id).coverage();
      return coverage.gaps().stream()
          .filter(gap -> gap.contains(millis))
          .mapToLong(BackupIndex.Gap::fromMillis)
          .reduce(Math.min(millis, coverage.savedMillis()), Math::min);
    } catch (BackupException failed) {
      if (newest && failed.kind() == BackupException.Kind.DAMAGED) {
        return millis;
      }
      throw failed;
    }
  }

  /// The state of a keyspace with one shard when it reached a revision.
  public static RestorePoint atRevision(
      Repository repository, String backup, String keyspace, long revision) {
    NewestBackup.require(repository, backup, LATEST);
    var ids = repository.select(backup);
    var forks = BackupForks.choices(repository, backup);
    for (var id : ids.reversed()) {
      var history = new BackupHistory(repository, id, LATEST);
      for (var shards : history.shardsNamed(keyspace).reversed()) {
        if (shards.size() > 1) {
          throw BackupException.refused(
              "each shard of " + keyspace + " has revisions of its own: use --time");
        }
        var found = search(history, shards.getFirst().id(), revision);
        if (found != null) {
          forks.requireOneState(found.millis);
          return found;
        }
      }
      if (history.damage != null) {
        throw history.damage;
      }
    }
    forks.requireOneState(LATEST);
    throw BackupException.refused(
        "no backup has a keyspace %s at revision %d. Restore a later state with --as, and read it with `get --rev`"
            .formatted(keyspace, revision));
  }

  private static @Nullable RestorePoint search(BackupHistory history, long shard, long revision) {
    var parts =
        history.parts.stream()
            .filter(part -> part.data().last().of(shard) != ShardPositions.ABSENT)
            .toList();
    for (int i = 0; i < parts.size(); i++) {
      for (var read : history.read(parts.get(i))) {
        for (var item : read.shard() == shard ? read.items() : List.<JournalItem>of()) {
          long reached =
              switch (item) {
                case JournalItem.Change change -> change.revision();
                case JournalItem.BaseEnd end -> end.revision();
                case JournalItem.BasePiece _, JournalItem.Drop _ -> Long.MIN_VALUE;
              };
          if (reached == revision) {
            var cut =
                new ShardPositions(new TreeMap<>(Collections.singletonMap(shard, item.position())));
            return new RestorePoint(
                history,
                parts.subList(0, i + 1),
                cut,
                history.catalogOf(cut),
                ShardItems.millis(item, 0));
          } else if (reached > revision) {
            return null;
          }
        }
      }
    }
    return null;
  }

  /// This state of one keyspace, under the name `as`.
  public RestorePoint only(String name, String as) {
    var found = catalog.keyspace(name);
    if (found == null) {
      throw BackupException.refused(
          "the backup %s has no keyspace %s at %s. For a dropped keyspace, give an earlier --time"
              .formatted(backup(), name, Instant.ofEpochMilli(millis)));
    }
    var single =
        catalog.withKeyspaces(
            List.of(
                new ClusterCatalog.Keyspace(
                    found.id(), as, found.transactional(), found.settings(), found.shards())));
    var own = new TreeSet<>(single.shardIds());
    var needed =
        parts.stream()
            .filter(part ->
                found.transactional()
                    || !Collections.disjoint(own, part.data().last().byShard().keySet()))
            .toList();
    return new RestorePoint(history, needed, cut, single, millis);
  }

  /// The id of its backup.
  public String backup() {
    return history.id;
  }

  /// The name that selects this branch of its backup again; without a choice, the id.
  public String branch() {
    return history.branch;
  }

  /// The keyspaces that its backup leaves out.
  public List<String> skipped() {
    return history.newest.skipped();
  }

  /// The period around the requested time in which changes of any keyspace may be missing. Behind
  /// the end of a continuous backup, it reaches to [#LATEST]. The newest state has none.
  public Optional<BackupIndex.Gap> gap() {
    return widestGap(_ -> true);
  }

  /// The period around the requested time in which changes may be missing, for the keyspace that
  /// had this name in the source.
  public Optional<BackupIndex.Gap> gap(String keyspace) {
    return widestGap(gap -> history.concerns(gap, keyspace));
  }

  /// Joins overlapping gaps, so that neither end of the result lies in another one.
  private Optional<BackupIndex.Gap> widestGap(Predicate<BackupIndex.Gap> wanted) {
    var gaps = gaps().filter(wanted).toList();
    return gaps.stream()
        .filter(gap -> gap.contains(history.askedMillis))
        .findFirst()
        .map(gap -> widen(gap, gaps));
  }

  private static BackupIndex.Gap widen(BackupIndex.Gap gap, List<BackupIndex.Gap> others) {
    return others.stream()
        .filter(each ->
            each.toMillis() != LATEST
                && (each.contains(gap.fromMillis()) || each.contains(gap.toMillis())))
        .findFirst()
        .map(each ->
            new BackupIndex.Gap(
                Math.min(gap.fromMillis(), each.fromMillis()),
                Math.max(gap.toMillis(), each.toMillis()),
                each.shards().isEmpty() ? List.of() : gap.shards()))
        .map(wider -> widen(wider, others))
        .orElse(gap);
  }

  private Stream<BackupIndex.Gap> gaps() {
    var gaps = new ArrayList<>(history.newest.gaps());
    gaps.addAll(history.misdated.gaps());
    if (history.newest.evidence().continuous()) {
      gaps.add(BackupIndex.Gap.between(history.savedMillis, LATEST));
    }
    return gaps.stream();
  }

  /// Without a gap, the state has each write that was acknowledged before this time.
  public long savedMillis() {
    return Math.min(millis, history.savedMillis);
  }

  /// The newest state with each shard taken back to its newest hash. It may divide transactions, so
  /// it serves only to compare the hashes.
  public RestorePoint atHashes() {
    var positions = new TreeMap<>(cut.byShard());
    catalog
        .shardIds()
        .forEach(
            shard -> history.hash(shard).ifPresent(hash -> positions.put(shard, hash.position())));
    return new RestorePoint(history, parts, new ShardPositions(positions), catalog, millis);
  }

  /// Whether a record of `shard` up to the cut is `wanted`. Blocks.
  public boolean hasRecord(long shard, Predicate<JournalItem.Change> wanted) {
    var lastByRun = new TreeMap<String, Long>();
    for (var part : parts) {
      long last = part.data().last().of(shard);
      // An object that does not advance the position has only pieces of a base.
      if (last == ShardPositions.ABSENT || Objects.equals(lastByRun.put(part.run(), last), last)) {
        continue;
      }
      if (history.read(part).stream()
          .filter(read -> read.shard() == shard)
          .flatMap(read -> read.between(ShardPositions.ABSENT, cut.of(shard)).items().stream())
          .anyMatch(item -> item instanceof JournalItem.Change change && wanted.test(change))) {
        return true;
      }
    }
    return false;
  }

  /// The plan for a cluster. A repeated command has an equal one, and so continues.
  public RestoreDestination.Plan plan(RestoreDestination.Scope scope, boolean bump) {
    return new RestoreDestination.Plan(fingerprint(), scope, bump, sizeBytes());
  }

  /// An estimate of the size of the restored items.
  private long sizeBytes() {
    var own = new TreeSet<>(catalog.shardIds());
    long bytes = 0;
    for (var part : parts) {
      var shards = part.data().last().byShard().keySet();
      bytes +=
          part.data().contentBytes()
              * shards.stream().filter(own::contains).count()
              / shards.size();
    }
    return bytes;
  }

  /// A text that is equal only for the same items under the same names.
  private String fingerprint() {
    var out = new ByteWriter();
    catalog.keyspaces().forEach(each -> out.u32(each.id()).text(each.name()));
    catalog.shardIds().forEach(shard -> out.varint(shard).varint(cut.of(shard)));
    if (!branch().equals(backup())) {
      out.text(branch());
    }
    return backup()
        + "/"
        + HexFormat.of().formatHex(BlockSeal.digest(out.finish()).toArray(), 0, 8);
  }
}
