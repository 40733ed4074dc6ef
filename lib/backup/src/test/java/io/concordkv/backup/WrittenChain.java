package io.concordkv.backup;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.journal.SourceIdentity;
import io.concordkv.backup.repository.ChainWriter;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.repository.ShardItems;
import io.concordkv.backup.store.DirectoryStore;
import io.concordkv.base.Bytes;
import io.concordkv.base.env.Env;
import io.concordkv.testkit.Simulation;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// A continuous backup whose items a test chooses. Each item gets an object of its own.
///
/// | item | meaning |
/// |---|---|
/// | `p5.0` | the piece 0 of a base at position 5 |
/// | `e5.2` | the end of that base, after 2 pieces |
/// | `c6` | the record at position 6 |
/// | `c6.3` | the same, but it needs position 3 of shard 2 |
final class WrittenChain {
  private static final long START_MILLIS = 1_700_000_000_000L;

  private final Env env = new Simulation(1).withoutFaultSites().env("writer");
  final FaultyListings store = new FaultyListings(new DirectoryStore(env.files()), () -> 0);
  final Repository repository = new Repository(store, null, env::entropy);
  long millis = START_MILLIS;
  ChainWriter writer =
      ChainWriter.create(OwnerClaims.of(repository, false), 1, true, List.of(), millis);
  final String id = writer.id();
  private final TreeMap<Long, Long> cut = new TreeMap<>();

  WrittenChain(ClusterCatalog.Keyspace... keyspaces) {
    writer.catalog(
        new ClusterCatalog(ModelCluster.ID, 1, 1, List.of(keyspaces), SourceIdentity.UNKNOWN));
  }

  static ClusterCatalog.Keyspace keyspace(String name, boolean transactional, long... shards) {
    return new ClusterCatalog.Keyspace(
        (int) shards[0],
        name,
        transactional,
        Bytes.EMPTY,
        LongStream.of(shards)
            .mapToObj(each -> new ClusterCatalog.Shard(each, Bytes.EMPTY, Bytes.EMPTY))
            .toList());
  }

  /// Appends items, and moves the cut to the last one.
  void append(long shard, String items) {
    for (var text : items.split(" ", -1)) {
      var item = item(text);
      writer.append(new ShardItems(shard, List.of(item)), millis);
      cutAt(shard, item.position());
    }
  }

  void cutAt(long shard, long position) {
    cut.put(shard, position);
  }

  /// Writes an index and its receipt, and lets a second pass.
  void commit() {
    writer.commit(new ShardPositions(cut), millis);
    writer.confirm(millis, millis);
    millis += 1000;
  }

  List<String> objects(String kind) {
    return store.list(id).stream().filter(name -> name.contains("/" + kind + "-")).toList();
  }

  RestorePoint at(long time) {
    return RestorePoint.at(repository, "", time);
  }

  private JournalItem item(String text) {
    var numbers = Stream.of(text.substring(1).split("\\.", -1)).map(Long::valueOf).toList();
    long position = numbers.getFirst();
    var needs = numbers.size() == 1 ? Map.<Long, Long>of() : Map.of(2L, numbers.getLast());
    return switch (text.charAt(0)) {
      case 'p' -> new JournalItem.BasePiece(position, numbers.getLast(), List.of(), Bytes.EMPTY);
      case 'e' ->
          new JournalItem.BaseEnd(
              position, millis, position, numbers.getLast(), ShardPositions.NONE);
      default ->
          new JournalItem.Change(
              position,
              millis,
              position,
              new ShardPositions(new TreeMap<>(needs)),
              false,
              List.of(),
              List.of(),
              Bytes.EMPTY);
    };
  }
}
