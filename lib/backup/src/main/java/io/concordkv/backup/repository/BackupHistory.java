package io.concordkv.backup.repository;

import static java.util.Objects.requireNonNull;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.ContentHash;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.store.BackupException;
import io.concordkv.backup.store.BlockSeal;
import io.concordkv.base.codec.ByteReader;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The indexes of a backup up to the first damaged one, and the items that they list.
public final class BackupHistory {
  /// A data object with the run and the time of its index.
  public record Part(BackupIndex.Data data, String run, long indexMillis) {}

  // Limits of the objects that are read ahead.
  private static final int AHEAD_OBJECTS = 32;
  private static final long AHEAD_BYTES = 10 << 20;

  final String id;

  /// The id, or the name of the chosen branch.
  final String branch;

  final List<Part> parts = new ArrayList<>();
  final TreeSet<Long> indexTimes = new TreeSet<>();

  /// The periods in which the times of records contradict those of the indexes.
  final GapRecorder misdated = new GapRecorder(List.of(), ShardPositions.NONE, 0);

  /// Another backup that has a different state at the requested time, or empty if there is none.
  String rival = "";

  /// The last index at or before the requested time, and the last one of all.
  BackupIndex reached;

  /// The last intact index.
  BackupIndex newest;

  /// The reason why later indexes are missing, or null if none is missing.
  @Nullable BackupException damage;

  /// It has each write from before this time, outside its gaps.
  final long savedMillis;

  /// The time whose settings of keyspaces count.
  final long askedMillis;

  private final Repository repository;

  /// The place of each data object in [#parts].
  private final TreeMap<String, Integer> places = new TreeMap<>();

  /// The newest hash of each shard in a cut, those that wait for one, and the newest bases.
  private final TreeMap<Long, ContentHash> hashes = new TreeMap<>();

  private final List<ContentHash> earlyHashes = new ArrayList<>();
  private final TreeMap<Long, Long> bases = new TreeMap<>();

  /// The last cut of each run. The next run has copied the items beyond it again.
  private final TreeMap<String, ShardPositions> ends = new TreeMap<>();

  private final TreeMap<Integer, ClusterCatalog.Keyspace> keyspaces = new TreeMap<>();

  /// All shards that each keyspace ever had. A cut has a split shard or its halves, never both.
  private final TreeMap<Integer, TreeMap<Long, ClusterCatalog.Shard>> shards = new TreeMap<>();

  private final List<IndexChain.Receipt> receipts = new ArrayList<>();

  /// The last catalog up to that index.
  private ClusterCatalog catalog;

  BackupHistory(Repository repository, String branch, long millis) {
    this(repository, branch, millis, repository.chain(branch));
  }

  BackupHistory(Repository repository, String branch, long millis, IndexChain chain) {
    this.repository = repository;
    this.branch = branch;
    id = Repository.backupOf(branch);
    var stored = repository.storedIndex(id, IndexChain.Link.FIRST);
    newest = stored.index();
    reached = newest;
    catalog = newest.catalogs().getLast();
    try {
      var names = chain.links().stream().map(link -> link.name(id)).toList();
      for (var link : chain.links()) {
        if (link.number() > 0) {
          repository.store.readAhead(
              names.subList(link.number(), Math.min(names.size(), link.number() + AHEAD_OBJECTS)));
        }
        stored = link.number() == 0 ? stored : successor(stored, link);
        add(link.run(), stored.index(), millis);
      }
      var _ =
          UnindexedData.find(repository, id, chain, places::containsKey)
              .map(chain::withMissingEnd)
              .orElse(chain)
              .whole(id);
      receipts.addAll(chain.receipts());
    } catch (BackupException failed) {
      if (failed.kind() != BackupException.Kind.DAMAGED) {
        throw failed;
      }
      // Without later receipts, the time of the last index is in a gap.
      damage = explain(failed, Long.MAX_VALUE, newest.evidence().continuous());
    }
    askedMillis = millis;
    savedMillis = damage == null ? chain.savedMillis(newest) : newest.evidence().savedMillis();
  }

  private StoredIndex successor(StoredIndex previous, IndexChain.Link link) {
    var next = repository.storedIndex(id, link);
    if (!next.previous().isEmpty() && !next.previous().equals(previous.digest())) {
      throw BackupException.damaged(
          link.name(id), "its predecessor has another SHA-256, so two writers have used one name");
    }
    return next;
  }

  private void add(String run, BackupIndex index, long millis) {
    boolean early = index.millis() <= millis;
    newest = index;
    reached = early ? index : reached;
    ends.put(run, index.cut());
    indexTimes.add(index.millis());
    findMisdated(index);
    addHashes(index);
    for (var data : index.data()) {
      places.put(data.name(), parts.size());
      parts.add(new Part(data, run, index.millis()));
    }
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

  /// A record arrives after the receipt for its time only if a clock was wrong.
  private void findMisdated(BackupIndex index) {
    for (var data : index.data()) {
      // The oldest indexes have no receipts, and the first one has no predecessor.
      if (!parts.isEmpty()
          && index.evidence().continuous()
          && data.firstMillis() < index.evidence().savedMillis() - ClockDoubts.RECORD_SKEW_MILLIS) {
        misdated.addForAll(
            Objects.requireNonNullElse(indexTimes.lower(data.firstMillis()), indexTimes.first()),
            BackupBranch.timeOf(index));
      }
    }
  }

  private void addHashes(BackupIndex index) {
    bases.putAll(index.evidence().bases().byShard());
    earlyHashes.addAll(index.evidence().hashes());
    for (var all = earlyHashes.iterator(); all.hasNext(); ) {
      var hash = all.next();
      if (hash.position() <= index.cut().of(hash.shard())) {
        hashes.put(hash.shard(), hash);
        all.remove();
      }
    }
  }

  /// The newest hash of a shard; empty if there is none since its last base.
  public Optional<ContentHash> hash(long shard) {
    return Optional.ofNullable(hashes.get(shard))
        .filter(hash -> hash.position() >= bases.getOrDefault(shard, 0L));
  }

  /// Whether a gap may change the state of the keyspace with this name.
  boolean concerns(BackupIndex.Gap gap, String name) {
    // A cut ends before the first transaction with a missing shard.
    boolean transactional =
        keyspaces.values().stream()
            .anyMatch(each -> each.transactional() && ownName(each).equals(name));
    var unknown = new TreeSet<>(gap.shards());
    for (var each : keyspaces.values()) {
      if (unknown.removeAll(requireNonNull(shards.get(each.id())).keySet())
          && (ownName(each).equals(name) || (transactional && each.transactional()))) {
        return true;
      }
    }
    return gap.shards().isEmpty()
        || (!unknown.isEmpty() && (transactional || shardsNamed(name).isEmpty()));
  }

  /// Fails if a receipt is damaged. A running schedule deletes the older ones.
  void checkReceipts() {
    for (var receipt : receipts) {
      var stored = repository.store.get(receipt.name(id), 0, BlockSeal.MAX_BYTES);
      try {
        var _ =
            stored == null ? null : repository.decode(receipt.name(id), stored, ByteReader::rest);
      } catch (BackupException failed) {
        throw explain(failed, Long.MAX_VALUE);
      }
    }
  }

  /// Reads the items of an object that belong to the backup.
  public List<ShardItems> read(Part part) {
    readAhead(part);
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

  private void readAhead(Part first) {
    var names = new ArrayList<String>();
    long bytes = 0;
    for (var part :
        parts.subList(places.getOrDefault(first.data.name(), parts.size()), parts.size())) {
      bytes += part.data.contentBytes();
      if (names.size() == AHEAD_OBJECTS || bytes > AHEAD_BYTES) {
        break;
      }
      names.add(part.data.name());
    }
    repository.store.readAhead(names);
  }

  /// Adds the last time that needs no object of the index at `millis`.
  BackupException explain(BackupException damaged, long millis) {
    return explain(damaged, millis, false);
  }

  private BackupException explain(BackupException damaged, long millis, boolean inGap) {
    var intact = indexTimes.lower(millis);
    return new BackupException(
        BackupException.Kind.DAMAGED,
        damaged.reason()
            + (intact == null
                ? ". The backup " + id + " is not restorable: choose an earlier one with --backup"
                : ". The backup "
                    + id
                    + (inGap ? " is restorable with --allow-gap" : " is restorable")
                    + " up to --time="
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
      if (!present.isEmpty()
          && (!keyspace.name().contains("~replaced-") || hasSuccessor(keyspace, cut))) {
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

  /// A replaced keyspace stands in until its successor is in the cut, but not after the drop of
  /// that.
  private boolean hasSuccessor(ClusterCatalog.Keyspace replaced, ShardPositions cut) {
    return keyspaces.values().stream()
        .filter(each -> each.id() > replaced.id() && ownName(each).equals(ownName(replaced)))
        .flatMap(each -> requireNonNull(shards.get(each.id())).keySet().stream())
        .anyMatch(shard -> cut.of(shard) != ShardPositions.DROPPED);
  }

  /// A keyspace that a restore replaces has a suffix until its deletion.
  static String ownName(ClusterCatalog.Keyspace keyspace) {
    return keyspace.name().replaceFirst("~.*", "");
  }
}
