package io.concordkv.backup.repository;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.store.BackupException;
import io.concordkv.backup.store.BlockSeal;
import io.concordkv.base.ByteWriter;
import io.concordkv.base.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// One run of a backup: it packs items into objects, and writes an index for each commit. After a
/// failure, only [#discard] may be called.
public final class ChainWriter {
  private static final int MAX_GAPS = 100;

  private final Repository repository;
  private final String id;
  private final String run;
  private final int objectBytes;
  private final List<ClusterCatalog> catalogs = new ArrayList<>();
  private final List<BackupIndex.Data> data = new ArrayList<>();
  private final List<BackupIndex.Gap> gaps;

  /// Null before the first index; [#previous] is then an empty one.
  private IndexChain.@Nullable Link link;

  private BackupIndex previous;
  private boolean mayBeComplete;
  private long totalBytes;
  private int objects;
  private @Nullable ClusterCatalog known;

  /// The time up to which each shard of the last cut is known to have no gap.
  private final TreeMap<Long, Long> copiedMillis = new TreeMap<>();

  // The next object.
  private ByteWriter content = new ByteWriter();
  private final TreeMap<Long, Long> last = new TreeMap<>();
  private long firstMillis = Long.MAX_VALUE;

  private ChainWriter(
      Repository repository,
      String id,
      int objectBytes,
      IndexChain.@Nullable Link link,
      BackupIndex previous) {
    this.repository = repository;
    this.id = id;
    this.objectBytes = objectBytes;
    this.link = link;
    this.previous = previous;
    mayBeComplete = link != null;
    run = link == null ? IndexChain.FIRST_RUN : repository.randomName();
    gaps = new ArrayList<>(previous.gaps());
    totalBytes = previous.totalBytes();
    previous.cut().byShard().keySet().forEach(shard -> copiedMillis.put(shard, previous.millis()));
  }

  /// Begins a new backup.
  ///
  /// @param objectBytes an object ends when its content reaches this size
  public static ChainWriter create(
      Repository repository, long cluster, int objectBytes, List<String> skipped, long millis) {
    repository.claim(cluster);
    var id = Repository.idAt(millis) + "-" + repository.randomName();
    var _ = repository.write(Repository.STARTED + "/" + id, Bytes.of(id));
    return new ChainWriter(
        repository,
        id,
        objectBytes,
        null,
        new BackupIndex(millis, ShardPositions.NONE, List.of(), List.of(), 0, List.of(), skipped));
  }

  /// Continues a complete backup behind its last index.
  public static ChainWriter resume(Repository repository, String id, int objectBytes) {
    var _ = repository.first(id);
    var link = repository.chain(id).whole(id).links().getLast();
    return new ChainWriter(repository, id, objectBytes, link, repository.index(id, link));
  }

  public String id() {
    return id;
  }

  /// The newest index.
  public BackupIndex index() {
    return previous;
  }

  /// The number of indexes; 0: the backup is not complete.
  public int indexes() {
    return link == null ? 0 : link.number() + 1;
  }

  public void catalog(ClusterCatalog catalog) {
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
      long millis = Math.min(nowMillis, ShardItems.millis(item, nowMillis));
      firstMillis = Math.min(firstMillis, millis);
      if (!(item instanceof JournalItem.BasePiece)) {
        var before = copiedMillis.put(items.shard(), millis);
        if (before != null && link != null && item instanceof JournalItem.BaseEnd) {
          addGap(before, nowMillis);
        }
      }
    }
    last.put(items.shard(), items.items().getLast().position());
    items.write(content);
    if (content.size() >= objectBytes) {
      flush();
    }
  }

  private void addGap(long fromMillis, long toMillis) {
    long from = fromMillis;
    while (!gaps.isEmpty() && (gaps.getLast().toMillis() >= from || gaps.size() >= MAX_GAPS)) {
      from = Math.min(from, gaps.removeLast().fromMillis());
    }
    gaps.add(new BackupIndex.Gap(from, toMillis));
  }

  private void flush() {
    var name = String.format(Locale.ROOT, "%s/data-%s-%09d", id, run, objects++);
    var plain = content.finish();
    content = new ByteWriter();
    var stored = repository.write(name, plain);
    data.add(
        new BackupIndex.Data(
            name, BlockSeal.digest(stored), plain.length(), firstMillis, new ShardPositions(last)));
    totalBytes += stored.length();
    last.clear();
    firstMillis = Long.MAX_VALUE;
  }

  /// Writes an index. It does nothing while a new backup lacks a shard of its first catalog.
  public void commit(ShardPositions cut, long nowMillis) {
    if (link == null
        && (catalogs.isEmpty()
            || !cut.byShard().keySet().containsAll(catalogs.getFirst().shardIds()))) {
      return;
    }
    if (content.size() > 0) {
      flush();
    }
    requireNotPruned();
    var next =
        link == null
            ? IndexChain.Link.FIRST
            : new IndexChain.Link(link.number() + 1, run, link.run());
    var index =
        new BackupIndex(
            Math.max(nowMillis, previous.millis()),
            cut,
            List.copyOf(catalogs),
            List.copyOf(data),
            totalBytes,
            List.copyOf(gaps),
            previous.skipped());
    mayBeComplete = true;
    var _ = repository.write(next.name(id), index.encode());
    link = next;
    previous = index;
    catalogs.clear();
    data.clear();
  }

  /// Pruning begins with the first index, or with the first object of an incomplete backup.
  private void requireNotPruned() {
    var name = link == null ? data.getFirst().name() : IndexChain.Link.FIRST.name(id);
    if (repository.store.get(name, 0, 1) == null) {
      throw BackupException.missing(name);
    }
  }

  /// Deletes the objects of a backup that is certainly incomplete.
  public void discard() {
    if (!mayBeComplete) {
      repository.remains(id).forEach(repository.store::delete);
    }
  }
}
