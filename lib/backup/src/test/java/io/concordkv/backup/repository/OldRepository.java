package io.concordkv.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.journal.SourceIdentity;
import io.concordkv.backup.store.BlockSeal;
import io.concordkv.backup.store.ObjectStore;
import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A repository in memory with one shard, in the format of releases whose indexes have no order.
final class OldRepository implements ObjectStore {
  final Repository repository = new Repository(this, null, byte[]::new);
  final TreeMap<String, Bytes> objects = new TreeMap<>();
  final List<String> listings = new ArrayList<>();
  final List<String> unannounced = new ArrayList<>();
  SourceIdentity source =
      new SourceIdentity(new HistoryIds(2, 2, 2, false), List.of(), 0, List.of());
  boolean continuous = true;
  boolean adopts;
  List<BackupIndex.Gap> gaps = List.of();

  /// 0: the writers do not exclude each other.
  long repositoryId = 1;

  private List<String> announced = List.of();

  /// Writes a base at `position`, and an upload with one record for each further reading of the
  /// clock.
  String backup(long position, long... clockMillis) {
    var id = Repository.idAt(clockMillis[0]) + "-00000000";
    var shard = new ClusterCatalog.Shard(1, Bytes.EMPTY, Bytes.EMPTY);
    var catalog =
        new ClusterCatalog(
            1,
            1,
            1,
            List.of(new ClusterCatalog.Keyspace(1, "k", false, Bytes.EMPTY, List.of(shard))),
            SourceIdentity.UNKNOWN);
    var none = ShardPositions.NONE;
    long saved = clockMillis[0];
    for (int number = 0; number < clockMillis.length; number++) {
      long now = clockMillis[number];
      long at = position + number;
      var cut = new ShardPositions(new TreeMap<>(Map.of(1L, at)));
      List<JournalItem> items =
          number == 0
              ? List.of(
                  new JournalItem.BasePiece(at, 0, List.of(), Bytes.EMPTY),
                  new JournalItem.BaseEnd(at, now, at, 1, none))
              : List.of(
                  new JournalItem.Change(
                      at, now, at, none, false, List.of(), List.of(), Bytes.EMPTY));
      var content = new ByteWriter();
      new ShardItems(1, items).write(content);
      var name = id + "/data-0-" + number;
      var data =
          new BackupIndex.Data(
              name,
              BlockSeal.digest(repository.write(name, content.toBytes())),
              content.size(),
              now,
              cut);
      var evidence =
          new IndexEvidence(source, saved, continuous, List.of(1), none, List.of(), none);
      saved = Math.max(saved, now);
      var index =
          new BackupIndex(
              saved,
              cut,
              number == 0 ? List.of(catalog) : List.of(),
              List.of(data),
              0,
              gaps,
              List.of(),
              evidence);
      var _ =
          repository.write(
              new IndexChain.Link(number, "0", "0").name(id),
              index
                  .write(new ByteWriter())
                  .bytes(Bytes.EMPTY)
                  .u64(repositoryId)
                  .flag(adopts && number == 0)
                  .finish());
    }
    var _ =
        repository.write(
            new IndexChain.Receipt(saved, clockMillis.length - 1, "0").name(id), Bytes.of(id));
    return id;
  }

  /// Names a backup in the lease, as its schedule does.
  void schedule(String id) {
    objects.remove("WRITER");
    assertThat(new WriterLease(repository, 1, WriterLease.Takeover.ALWAYS).renew(2, 2, 0, 0, id))
        .isTrue();
  }

  @Override
  public void put(String name, Bytes content) {
    objects.put(name, content);
  }

  @Override
  public void readAhead(List<String> names) {
    if (!announced.contains(names.getFirst())) {
      unannounced.add(names.getFirst());
    }
    announced = names;
  }

  @Override
  public @Nullable Bytes get(String name, long offset, int length) {
    if (!announced.contains(name)) {
      unannounced.add(name);
    }
    return objects.get(name);
  }

  @Override
  public List<String> list(String folder) {
    listings.add(folder);
    return List.copyOf(objects.subMap(folder + "/", folder + "0").keySet());
  }

  @Override
  public void delete(String name) {
    objects.remove(name);
  }

  @Override
  public String location() {
    return "memory";
  }

  /// Leaves the listings of the tasks out of [#listings].
  @Override
  public <T> List<T> readAll(List<Supplier<T>> tasks) {
    int before = listings.size();
    var results = ObjectStore.super.readAll(tasks);
    listings.subList(before, listings.size()).clear();
    return results;
  }
}
