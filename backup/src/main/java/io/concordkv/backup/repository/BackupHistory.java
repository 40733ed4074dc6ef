package io.concordkv.backup.repository;

import static java.util.Objects.requireNonNull;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.store.BackupException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The indexes of a backup up to the first damaged one, and the items that they list.
public final class BackupHistory {
  /// A data object with the run and the time of its index.
  public record Part(BackupIndex.Data data, String run, long indexMillis) {}

  final String id;
  final List<Part> parts = new ArrayList<>();
  final TreeSet<Long> indexTimes = new TreeSet<>();

  /// The last index at or before the requested time, and the last one of all.
  BackupIndex reached;

  BackupIndex newest;

  /// The reason why later indexes are missing; null: none is.
  @Nullable BackupException damage;

  private final Repository repository;

  /// The last cut of each run. The next run has copied the items beyond it again.
  private final TreeMap<String, ShardPositions> ends = new TreeMap<>();

  private final TreeMap<Integer, ClusterCatalog.Keyspace> keyspaces = new TreeMap<>();

  /// All shards that each keyspace ever had. A cut has a split shard or its halves, never both.
  private final TreeMap<Integer, TreeMap<Long, ClusterCatalog.Shard>> shards = new TreeMap<>();

  private ClusterCatalog catalog;

  /// @param millis the time whose settings of keyspaces count
  BackupHistory(Repository repository, String id, long millis) {
    this(repository, id, millis, repository.chain(id));
  }

  BackupHistory(Repository repository, String id, long millis, IndexChain chain) {
    this.repository = repository;
    this.id = id;
    newest = repository.first(id);
    reached = newest;
    catalog = newest.catalogs().getLast();
    try {
      for (var link : chain.links()) {
        add(link.run(), link.number() == 0 ? newest : repository.index(id, link), millis);
      }
      var _ = chain.whole(id);
    } catch (BackupException failed) {
      if (failed.kind() != BackupException.Kind.DAMAGED) {
        throw failed;
      }
      damage = explain(failed, Long.MAX_VALUE);
    }
  }

  private void add(String run, BackupIndex index, long millis) {
    boolean early = index.millis() <= millis;
    newest = index;
    reached = early ? index : reached;
    ends.put(run, index.cut());
    indexTimes.add(index.millis());
    index.data().forEach(data -> parts.add(new Part(data, run, index.millis())));
    for (var each : index.catalogs()) {
      catalog = each;
      for (var keyspace : each.keyspaces()) {
        keyspaces.merge(
            keyspace.id(),
            keyspace,
            (older, newer) ->
                early
                    ? newer
                    : new ClusterCatalog.Keyspace(
                        older.id(),
                        older.name(),
                        newer.transactional(),
                        older.settings(),
                        older.shards()));
        var known = shards.computeIfAbsent(keyspace.id(), _ -> new TreeMap<>());
        keyspace.shards().forEach(shard -> known.put(shard.id(), shard));
      }
    }
  }

  /// The objects, in the order of their items.
  public List<Part> parts() {
    return Collections.unmodifiableList(parts);
  }

  /// Reads the items of an object that belong to the backup.
  public List<ShardItems> read(Part part) {
    var end = requireNonNull(ends.get(part.run));
    try {
      return repository.read(part.data).stream()
          .map(each -> each.between(ShardPositions.ABSENT, end.of(each.shard())))
          .toList();
    } catch (BackupException failed) {
      throw failed.kind() == BackupException.Kind.DAMAGED
          ? explain(failed, part.indexMillis)
          : failed;
    }
  }

  /// Adds the last time that needs no object of the index at `millis`.
  BackupException explain(BackupException damaged, long millis) {
    var intact = indexTimes.lower(millis);
    return new BackupException(
        BackupException.Kind.DAMAGED,
        damaged.reason()
            + (intact == null
                ? ". The backup " + id + " is not restorable: choose an earlier one with --backup"
                : ". The backup "
                    + id
                    + " is restorable up to --time="
                    + Instant.ofEpochMilli(intact)));
  }

  /// The shards of all keyspaces that ever had this name.
  List<List<ClusterCatalog.Shard>> shardsNamed(String name) {
    return keyspaces.values().stream()
        .filter(each -> ownName(each).equals(name))
        .map(each -> List.copyOf(requireNonNull(shards.get(each.id())).values()))
        .toList();
  }

  /// The keyspaces and shards that exist in a cut. A keyspace replaces an older one of its name.
  ClusterCatalog catalogOf(ShardPositions cut) {
    var byName = new LinkedHashMap<String, ClusterCatalog.Keyspace>();
    for (var keyspace : keyspaces.values()) {
      var present =
          requireNonNull(shards.get(keyspace.id())).values().stream()
              .filter(each ->
                  cut.of(each.id()) != ShardPositions.ABSENT
                      && cut.of(each.id()) != ShardPositions.DROPPED)
              .toList();
      if (!present.isEmpty()) {
        byName.putLast(
            ownName(keyspace),
            new ClusterCatalog.Keyspace(
                keyspace.id(),
                ownName(keyspace),
                keyspace.transactional(),
                keyspace.settings(),
                present));
      }
    }
    return catalog.withKeyspaces(List.copyOf(byName.values()));
  }

  /// A keyspace that a restore replaces has a suffix until its deletion.
  private static String ownName(ClusterCatalog.Keyspace keyspace) {
    return keyspace.name().replaceFirst("~.*", "");
  }
}
