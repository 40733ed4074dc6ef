package io.concordkv.backup.repository;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.ContentHash;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.journal.SourceIdentity;
import io.concordkv.backup.store.BackupException;
import io.concordkv.backup.store.BlockSeal;
import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// One run of a backup: it packs items into objects, and writes an index for each commit. After a
/// failure, only [#discard] may be called.
///
/// A target may vanish and return at any time. So each write follows a look at the repository, and
/// each index and receipt follows a look at the objects that it names.
public final class ChainWriter {
  /// A listing may miss a receipt that is written meanwhile, so its predecessor stays.
  private static final int KEPT_RECEIPTS = 2;

  /// Readers need a receipt that is listed and still exists. So more stay while listings lag.
  private static final int KEPT_LAGGING_RECEIPTS = 100;

  /// The newest backups with which [#checkPause] compares.
  private static final int COMPARED_BACKUPS = 3;

  private final Repository repository;
  private final RepositoryClaim claim;
  private final String id;
  private final String run;
  private final int objectBytes;
  private final boolean continuous;
  private final GapRecorder gaps;
  private final ChainInventory inventory;
  private final ArrayDeque<IndexChain.Receipt> receipts = new ArrayDeque<>();

  /// Null before the first index; [#previous] is then an empty one.
  private IndexChain.@Nullable Link link;

  /// The last stored index.
  private BackupIndex previous;

  /// Its digest, which the next index names.
  private Bytes previousDigest = Bytes.EMPTY;

  /// The time of the backup's first index.
  private long fromMillis;

  private final List<String> follows;

  /// Whether an index may be stored, so that the backup must not be discarded.
  private boolean mayBeComplete;

  /// The stored size of all data objects.
  private long totalBytes;

  /// The number of data objects of this run, for their names.
  private int objects;

  /// The last catalog, or null before the first one.
  private @Nullable ClusterCatalog known;

  /// The version of that catalog.
  private long version;

  // The next index.
  private final List<ClusterCatalog> catalogs = new ArrayList<>();
  private final List<BackupIndex.Data> data = new ArrayList<>();
  private final TreeMap<Long, Long> bases = new TreeMap<>();
  private final List<ContentHash> hashes = new ArrayList<>();

  /// The identity of the cluster in that catalog.
  private SourceIdentity source;

  /// The ids of its keyspaces.
  private List<Integer> keyspaces;

  /// Whether a step of the clock has caused a gap that no index records yet.
  private boolean hasClockGap;

  /// Whether an item since the last commit is dated after the current time.
  private boolean hasFutureRecord;

  // The next object.
  private ByteWriter content = new ByteWriter();
  private final TreeMap<Long, Long> last = new TreeMap<>();

  /// The earliest time of an item in the current object.
  private long firstMillis = Long.MAX_VALUE;

  /// @param chain null for a new backup
  private ChainWriter(
      RepositoryClaim claim,
      String id,
      int objectBytes,
      boolean continuous,
      @Nullable IndexChain chain,
      BackupIndex previous) {
    repository = claim.repository();
    this.claim = claim;
    this.id = id;
    this.objectBytes = objectBytes;
    this.continuous = continuous;
    this.previous = previous;
    run = chain == null ? IndexChain.FIRST_RUN : repository.randomName();
    gaps =
        new GapRecorder(
            previous.gaps(),
            previous.cut(),
            chain == null ? previous.millis() : chain.savedMillis(previous));
    inventory = new ChainInventory(repository, id, chain);
    totalBytes = previous.totalBytes();
    follows =
        chain != null
            ? List.of()
            : repository.ids(Repository.COMPLETE).stream()
                .filter(each -> each.compareTo(id) > 0)
                .toList();
    source = previous.evidence().source();
    keyspaces = previous.evidence().keyspaces();
    if (chain != null) {
      link = chain.links().getLast();
      mayBeComplete = true;
      receipts.addAll(chain.receipts());
      fromMillis = repository.first(id).millis();
    }
  }

  /// Begins a new backup. It writes nothing before its first catalog.
  ///
  /// @param objectBytes an object ends when its content reaches this size
  public static ChainWriter create(
      RepositoryClaim claim,
      int objectBytes,
      boolean continuous,
      List<String> skipped,
      long millis) {
    claim.requirePresent();
    return new ChainWriter(
        claim,
        Repository.idAt(millis) + "-" + claim.repository().randomName(),
        objectBytes,
        continuous,
        null,
        new BackupIndex(
            millis,
            ShardPositions.NONE,
            List.of(),
            List.of(),
            0,
            List.of(),
            skipped,
            IndexEvidence.assumed(millis)));
  }

  /// Continues a complete backup after its last index. One with a fork counts as damaged.
  public static ChainWriter resume(
      RepositoryClaim claim, String id, int objectBytes, boolean continuous) {
    claim.requirePresent();
    var chain = claim.repository().chain(id).whole(id);
    var fork = BackupForks.within(claim.repository(), id, chain).problem();
    if (fork.isPresent()) {
      throw new BackupException(BackupException.Kind.DAMAGED, fork.get());
    }
    var last = claim.repository().storedIndex(id, chain.links().getLast());
    var writer = new ChainWriter(claim, id, objectBytes, continuous, chain, last.index());
    writer.previousDigest = last.digest();
    return writer;
  }

  public String id() {
    return id;
  }

  /// The newest index.
  public BackupIndex index() {
    return previous;
  }

  /// The number of indexes, or 0 if the backup is not complete.
  public int indexes() {
    return link == null ? 0 : link.number() + 1;
  }

  /// The reason why a reader would not find the whole backup as of the last confirmation, or empty
  /// if there is none.
  public String doubt() {
    return inventory.doubt();
  }

  /// That of a complete backup.
  public BackupCoverage coverage() {
    return new BackupCoverage(fromMillis, gaps.savedMillis(), continuous, previous.gaps());
  }

  public void catalog(ClusterCatalog catalog) {
    catalog(catalog, 0, previous.millis());
  }

  /// @param seenMillis the last time at which the previous catalog of this run was the present one
  public void catalog(ClusterCatalog catalog, long seenMillis, long nowMillis) {
    var next = catalog.source();
    if (source.ids().isKnown()
        && (next.ids().founding() != source.ids().founding()
            || next.ids().lineage() != source.ids().lineage())) {
      throw new BackupException(
          BackupException.Kind.DAMAGED,
          "the data of the cluster was replaced since the start of the backup " + id);
    }
    claim.take(catalog.clusterId(), next);
    if (known == null && link == null) {
      var _ = repository.write(Repository.STARTED + "/" + id, Bytes.of(id));
    }
    var present =
        new TreeSet<>(catalog.keyspaces().stream().map(ClusterCatalog.Keyspace::id).toList());
    long versions = catalog.version() - version;
    long absentMillis =
        known != null && versions > 0 && versions <= next.changeMillis().size()
            ? Math.clamp(
                next.changeMillis().get((int) versions - 1),
                Math.min(seenMillis, nowMillis),
                nowMillis)
            : seenMillis;
    version = catalog.version();
    long gone = keyspaces.stream().filter(each -> !present.contains(each)).count();
    if (source.droppedKeyspaces() >= 0
        && next.droppedKeyspaces() > source.droppedKeyspaces() + gone) {
      gaps.missedKeyspace(absentMillis, nowMillis);
    }
    for (var keyspace : catalog.keyspaces()) {
      var name = BackupHistory.ownName(keyspace);
      for (var shard : keyspace.shards()) {
        gaps.listed(shard.id(), name, absentMillis);
        if (!name.equals(keyspace.name())) {
          gaps.replaced(shard.id(), nowMillis);
        }
      }
    }
    source = next;
    keyspaces = List.copyOf(present);
    // Most versions only move replicas.
    if (known == null
        || !known.keyspaces().equals(catalog.keyspaces())
        || known.featureLevel() != catalog.featureLevel()) {
      catalogs.add(catalog);
      known = catalog;
    }
  }

  public void append(ShardItems items, long nowMillis) {
    for (var item : items.items()) {
      firstMillis = Math.min(firstMillis, Math.min(nowMillis, ShardItems.millis(item, nowMillis)));
      gaps.appended(items.shard(), item, nowMillis);
      hasFutureRecord |= ShardItems.millis(item, 0) > nowMillis + ClockDoubts.RECORD_SKEW_MILLIS;
      if (item instanceof JournalItem.BaseEnd) {
        bases.put(items.shard(), item.position());
      }
    }
    last.put(items.shard(), items.items().getLast().position());
    items.write(content);
    if (content.size() >= objectBytes) {
      requireOwnership();
      flush();
    }
  }

  /// Adds the gap of records whose needs come from a survey. The items do not show it.
  public void addGap(long shard, long fromMillis, long toMillis) {
    gaps.surveyed(shard, fromMillis, toMillis);
  }

  /// Returns the causes of the gaps since the last call. An incomplete backup has none.
  public List<GapCause> takeGapCauses() {
    return link == null ? List.of() : gaps.takeCauses();
  }

  /// Records that the clock has jumped forward to `millis`. The skipped times are a gap.
  public void skipTo(long millis) {
    if (link != null && !gaps.includes(gaps.savedMillis(), millis)) {
      gaps.addForAll(gaps.savedMillis(), millis);
      hasClockGap = true;
    }
  }

  /// Call it at the start of a later run. The pause before it was a step of the clock, not an
  /// outage, if another continuous backup already has times in it.
  public void checkPause(long nowMillis) {
    long since = gaps.savedMillis() + ClockDoubts.RECORD_SKEW_MILLIS;
    if (link != null
        && nowMillis > since
        && repository.backups().reversed().stream()
            .filter(each -> !each.equals(id) && each.compareTo(Repository.idAt(nowMillis)) < 0)
            .limit(COMPARED_BACKUPS)
            .anyMatch(each ->
                BackupForks.ifReadable(
                    () -> {
                      var other = repository.summary(each).coverage();
                      return other.continuous()
                          && other.savedMillis() > since
                          && !ClockDoubts.isFuture(other.savedMillis(), nowMillis);
                    },
                    false))) {
      skipTo(nowMillis);
    }
  }

  /// After a step back, the times that the clock shows again are a gap. It starts at an index,
  /// because the clock may have been ahead since then.
  private void findStepBack(long nowMillis) {
    long highest = Math.max(previous.millis(), gaps.savedMillis());
    if (link != null
        && ClockDoubts.isFuture(highest, nowMillis)
        && !gaps.includes(Math.max(fromMillis, nowMillis), highest)) {
      gaps.addForAll(
          new BackupBranch(repository, id, repository.chain(id)).indexMillisAt(nowMillis), highest);
      hasClockGap = true;
    }
  }

  /// Adds a hash to the next index.
  public void add(ContentHash hash) {
    hashes.add(hash);
  }

  private void flush() {
    var name = inventory.dataName(run, objects++);
    var plain = content.finish();
    var stored = repository.write(name, plain);
    // A full object is usually followed by another one.
    int capacity = plain.length() < objectBytes ? 0 : objectBytes + objectBytes / 4;
    content = plain.sharedArray().length == capacity ? content : new ByteWriter(capacity);
    content.clear();
    data.add(
        new BackupIndex.Data(
            name, BlockSeal.digest(stored), plain.length(), firstMillis, new ShardPositions(last)));
    totalBytes += stored.length();
    last.clear();
    firstMillis = Long.MAX_VALUE;
  }

  /// Writes an index. It does nothing while a new backup lacks a shard of its first catalog.
  public void commit(ShardPositions cut, long nowMillis) {
    commit(cut, ShardPositions.NONE, nowMillis);
  }

  /// @param newestMillis as in [IndexEvidence]
  public void commit(ShardPositions cut, ShardPositions newestMillis, long nowMillis) {
    if (link == null
        && (catalogs.isEmpty()
            || !cut.byShard().keySet().containsAll(catalogs.getFirst().shardIds()))) {
      return;
    }
    requireChain();
    if (link == null) {
      claim.requireNoLoss(cut);
    }
    if (content.size() > 0) {
      flush();
    }
    data.forEach(each -> repository.require(each.name()));
    long millis = Math.max(nowMillis, previous.millis());
    findStepBack(nowMillis);
    if (hasFutureRecord) {
      gaps.addForAll(gaps.savedMillis(), millis);
    }
    if (link == null) {
      fromMillis = millis;
      gaps.begin(millis);
    }
    var next =
        link == null
            ? IndexChain.Link.FIRST
            : new IndexChain.Link(link.number() + 1, run, link.run());
    var evidence =
        new IndexEvidence(
            source,
            gaps.savedMillis(),
            continuous,
            keyspaces,
            new ShardPositions(bases),
            List.copyOf(hashes),
            newestMillis);
    var index =
        new BackupIndex(
            millis,
            cut,
            List.copyOf(catalogs),
            List.copyOf(data),
            totalBytes,
            gaps.gaps(),
            previous.skipped(),
            evidence);
    mayBeComplete = true;
    var encoded =
        StoredIndex.encode(
            index,
            previousDigest,
            claim.id(),
            link == null && claim.isAdopting(),
            link == null ? follows : List.of());
    var _ = repository.write(next.name(id), encoded);
    if (link == null) {
      claim.endAdoption();
    }
    previousDigest = BlockSeal.digest(encoded);
    link = next;
    inventory.add(next, index);
    previous = index;
    catalogs.clear();
    data.clear();
    bases.clear();
    hashes.clear();
    hasClockGap = false;
    hasFutureRecord = false;
  }

  /// Writes the receipt that the last index has each write from before `millis`.
  public void confirm(long millis, long nowMillis) {
    if (link == null || ClockDoubts.isFuture(millis, nowMillis)) {
      return;
    }
    findStepBack(nowMillis);
    if (!hashes.isEmpty() || hasClockGap) {
      commit(previous.cut(), previous.evidence().newestMillis(), nowMillis);
    }
    requireChain();
    inventory.look();
    gaps.confirm(millis);
    var receipt = new IndexChain.Receipt(gaps.savedMillis(), link.number(), link.run());
    if (!receipts.contains(receipt)) {
      var _ = repository.write(receipt.name(id), Bytes.of(id));
      receipts.add(receipt);
      inventory.add(receipt);
    }
    while (receipts.size() > (inventory.isLagging() ? KEPT_LAGGING_RECEIPTS : KEPT_RECEIPTS)) {
      try {
        repository.store.delete(receipts.remove().name(id));
      } catch (BackupException _) {
        // A target may forbid deletions. Pruning reports that.
      }
    }
  }

  private void requireOwnership() {
    if (known != null) {
      claim.requireWriter(known.clusterId(), source);
    }
  }

  private void requireChain() {
    requireOwnership();
    if (link != null) {
      repository.requireBackup(id);
      repository.require(link.name(id));
    }
  }

  /// Deletes the objects of a backup that is certainly incomplete.
  public void discard() {
    if (!mayBeComplete && known != null) {
      repository.remains(id).forEach(repository.store::delete);
    }
  }
}
