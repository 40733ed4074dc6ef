package io.concordkv.node.journal;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.cluster.PortableKeyspace;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapUpdate.Row;
import io.concordkv.node.command.UpdateCopies;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The rows of the default shard about copies: the readers of this cluster, the copy that it
/// receives, and its role as primary or standby. On the loop.
///
/// They are not in the shard map, since a standby changes them several times a second.
public final class ClusterCopies {
  private static final int VERSION = 0;
  private static final int SINK = 1;
  private static final int PAIR = 2;
  private static final int READER = 3;
  private static final int KEYSPACE = 4;
  private static final int SHARD = 5;
  private static final int DECISION = 16;
  private static final int PEER = 8;

  private final TreeMap<String, JournalReader> readers = new TreeMap<>();
  private final TreeMap<Integer, ClusterCatalog.Keyspace> keyspaces = new TreeMap<>();
  private final TreeMap<Long, DestinationShard> shards = new TreeMap<>();

  /// The copy that this cluster receives, or `NONE`.
  private DestinationState destination = DestinationState.NONE;

  /// This cluster's role as a primary or a standby.
  private PairState pair = PairState.NONE;

  /// The decision of the last restore, or `NONE`.
  private RestoreDecision decision = RestoreDecision.NONE;

  /// The stored facts about the peer cluster.
  private PeerNotes peer = PeerNotes.NONE;

  /// The number of conditional updates so far. Each names the version that it has read.
  private long version;

  /// Whether any row about copies is stored.
  private boolean used;

  /// Counts the changes that concern the shard map. It is not stored.
  private long shape;

  public void clear() {
    readers.clear();
    keyspaces.clear();
    shards.clear();
    destination = DestinationState.NONE;
    pair = PairState.NONE;
    decision = RestoreDecision.NONE;
    peer = PeerNotes.NONE;
    version = 0;
    used = false;
  }

  /// The local shards that the running promotion closes, because they are copies of shadows. A
  /// switchover closes none: the primary has checked its shards, and a mark may lag.
  public List<Long> shadowCopies() {
    return liveShards().stream()
        .filter(each -> destination.floor() != 0 && isShadow(keyspaces.get(each.keyspace())))
        .map(DestinationShard::local)
        .toList();
  }

  private static boolean isShadow(ClusterCatalog.@Nullable Keyspace source) {
    return source != null
        && CopyErrors.decode(source.settings(), PortableKeyspace::read).descriptor().isShadow();
  }

  /// Whether the default shard may have the role of a primary before it is closed as the copy of a
  /// shadow. Other copies are hidden until then.
  public boolean isClosingDefault() {
    return destination.phase() == DestinationState.Phase.OPENING
        && shadowCopies().contains(ShardMap.DEFAULT_SHARD);
  }

  public void load(Engine engine) {
    clear();
    try (var cursor = engine.scan(KeyRange.prefix(JournalKeys.COPIES), Order.ASCENDING)) {
      while (cursor.next()) {
        take(new Row(cursor.key().slice(JournalKeys.COPIES.length()), cursor.value()));
      }
    }
  }

  /// Returns false, and changes nothing, if the command is for another version.
  public boolean apply(UpdateCopies update, WriteBatch batch) {
    boolean conditional = update.ifVersion() != UpdateCopies.ANY_VERSION;
    if (conditional && update.ifVersion() != version) {
      return false;
    }
    update.rows().forEach(row -> store(row, batch));
    store(row(key(VERSION), out -> out.varint(conditional ? version + 1 : version)), batch);
    return true;
  }

  private void store(Row row, WriteBatch batch) {
    take(row);
    var key = JournalKeys.COPIES.plus(row.key());
    if (row.value().isEmpty()) {
      batch.delete(key);
    } else {
      batch.put(key, row.value());
    }
  }

  private void take(Row row) {
    used = true;
    var key = new ByteReader(row.key());
    var in = new ByteReader(row.value().detached());
    int kind = key.u8();
    switch (kind) {
      case VERSION -> version = in.varint();
      case SINK -> destination = DestinationState.read(in);
      case DECISION -> decision = RestoreDecision.read(in);
      case PAIR -> pair = PairState.read(in);
      case PEER -> peer = PeerNotes.read(in);
      case READER -> take(readers, key.text(), in, JournalReader::read);
      case KEYSPACE -> {
        take(keyspaces, key.u32(), in, ClusterCatalog::readKeyspace);
        shape++;
      }
      case SHARD -> {
        long id = key.u64();
        boolean wasLive = isLive(id);
        take(shards, id, in, DestinationShard::readRow);
        shape += wasLive && isLive(id) ? 0 : 1;
      }
      default -> throw new CorruptionError("the table of copies has a row of kind " + kind);
    }
    in.end();
  }

  private boolean isLive(long source) {
    var shard = shards.get(source);
    return shard != null && shard.isLive();
  }

  /// A local number that changes with the keyspaces and shards of the copy, but not with its
  /// records.
  public long shape() {
    return shape;
  }

  private static <K, V> void take(
      Map<K, V> rows, K key, ByteReader in, Function<ByteReader, V> read) {
    if (in.remaining() == 0) {
      rows.remove(key);
    } else {
      rows.put(key, read.apply(in));
    }
  }

  private static ByteWriter key(int kind) {
    return new ByteWriter(16).u8(kind);
  }

  private static Row row(ByteWriter key, Consumer<ByteWriter> value) {
    var out = new ByteWriter();
    value.accept(out);
    return new Row(key.finish(), out.finish());
  }

  public static Row row(DestinationState destination) {
    return row(key(SINK), destination::write);
  }

  public static Row row(RestoreDecision decision) {
    return row(key(DECISION), decision::write);
  }

  public static Row row(PairState pair) {
    return row(key(PAIR), pair::write);
  }

  public static Row row(PeerNotes peer) {
    return row(key(PEER), peer::write);
  }

  public static Row row(JournalReader reader) {
    return row(key(READER).text(reader.name()), reader::write);
  }

  public static Row row(ClusterCatalog.Keyspace keyspace) {
    return row(
        key(KEYSPACE).u32(keyspace.id()), out -> ClusterCatalog.writeKeyspace(out, keyspace));
  }

  public static Row row(DestinationShard shard) {
    return row(key(SHARD).u64(shard.source()), shard::writeRow);
  }

  public static Row deletion(Row row) {
    return new Row(row.key(), Bytes.EMPTY);
  }

  public static Row deletion(String reader) {
    return new Row(key(READER).text(reader).finish(), Bytes.EMPTY);
  }

  /// Whether the cluster ever had a reader or a copy.
  public boolean isUsed() {
    return used;
  }

  /// Counts the changes of all rows but those of readers.
  public long version() {
    return version;
  }

  public DestinationState destination() {
    return destination;
  }

  /// That of the present or last copy; an empty one if this is no decided restore.
  public RestoreDecision decision() {
    return decision.task() == destination.task() ? decision : RestoreDecision.NONE;
  }

  public PairState pair() {
    return pair;
  }

  public PeerNotes peer() {
    return peer;
  }

  public SortedMap<String, JournalReader> readers() {
    return Collections.unmodifiableSortedMap(readers);
  }

  /// The keyspaces that the job has announced, by their ids in the source.
  public SortedMap<Integer, ClusterCatalog.Keyspace> keyspaces() {
    return Collections.unmodifiableSortedMap(keyspaces);
  }

  /// The shards of the copy, by their ids in the source.
  public SortedMap<Long, DestinationShard> shards() {
    return Collections.unmodifiableSortedMap(shards);
  }

  /// The shards with data in the cut.
  public List<DestinationShard> liveShards() {
    return shards.values().stream().filter(DestinationShard::isLive).toList();
  }

  /// Whether keyspaces may be created, changed, split and dropped.
  public boolean allowsCatalogChanges() {
    return pair.role().serves();
  }

  /// Describes the current restore with its next step, for operators. Returns an empty text if
  /// there is none.
  public String describeRestore() {
    if (!destination.isRestoring()) {
      return "";
    }
    var request = destination.request();
    return "the restore of "
        + (keyspaces.size() == 1
            ? keyspaces.firstEntry().getValue().name()
            : keyspaces.isEmpty() ? "data" : keyspaces.size() + " keyspaces")
        + (request == null
            ? ""
            : " as of "
                + Instant.ofEpochMilli(request.millis())
                + " from backup "
                + request.backup())
        + (destination.phase() == DestinationState.Phase.COPYING
            ? " waits for data. If its command has ended, repeat it, or run `concord backup restore --cancel`"
            : " is being ended by the cluster. It needs a leader in each keyspace that it copies or replaces");
  }
}
