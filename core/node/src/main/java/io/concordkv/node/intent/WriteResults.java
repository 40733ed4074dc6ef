package io.concordkv.node.intent;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Result;
import io.concordkv.node.command.ArchiveResults;
import io.concordkv.node.command.ResultExpiry;
import io.concordkv.node.command.WriteId;
import io.concordkv.node.command.WriteKey;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The results of a shard's keyed writes, by which it recognizes their copies. Each change also
/// adds its rows to a batch.
///
/// The recent results are also in memory. The others are in the [ResultArchive], so [#find] and
/// [#refusal] are exact only after [#prefetch].
///
/// A *gap* is a log index up to which the shard may lack the results of writes that clients still
/// resend: another store has executed these writes, or the results were dropped early before the
/// shard had an archive. The shard executes a resent write only if its first request was sent after
/// the gap.
///
/// Invariant: results leave the memory only by a [ResultExpiry], and whole log indexes at a time.
/// So all replicas have the same ones, whatever their batches and restarts.
public final class WriteResults {
  private static final Bytes RESULT_PREFIX = key(0).finish();

  // A copy reads these rows later, so they cover the results that were dropped meanwhile.
  private static final Bytes GAP = key(1).finish();
  private static final Bytes CLUSTER_GAP = key(2).finish();

  /// The rows are in the table of transaction records, which splits, backups and standbys copy.
  public static final KeyRange ROWS = KeyRange.prefix(TransactionKeys.resultPrefix().finish());

  /// The number of archived results that stay in memory after a further [#prefetch].
  private static final int MAX_FETCHED = 64;

  /// The last results that were read from the archive.
  private final Map<WriteId, WriteResult> fetched = new HashMap<>(0);

  /// The older results, which are only on disk.
  private ResultArchive archive = ResultArchive.NONE;

  /// In the order of their indexes.
  private LinkedHashMap<WriteId, WriteResult> results = new LinkedHashMap<>();

  /// The memory of the results that are not archived.
  private long memoryBytes;

  /// The part of it that belongs to keys that callers have chosen.
  private long chosenBytes;

  /// The log index up to which results may be missing, or 0.
  private long gap;

  /// The log index of the last gap that concerns all shards, or 0. Only shard 1 has it.
  private long clusterGap;

  private static ByteWriter key(int kind) {
    return TransactionKeys.resultPrefix().u8(kind);
  }

  private static Bytes key(WriteId id) {
    return id.write(key(0)).finish();
  }

  /// Returns the result with this id, or null if there is none or its binding was released.
  public @Nullable WriteResult find(WriteId id) {
    var recent = results.get(id);
    var stored = recent == null ? fetched.get(id) : recent;
    var held = HeldBinding.of(stored);
    return held != null && held.holders().isEmpty() ? null : stored;
  }

  /// Prepares [#find] for `ids`. Run the supplier on a worker, since it blocks, and its result on
  /// the loop. Returns null if nothing has to be read.
  public @Nullable Supplier<Runnable> prefetch(Iterable<WriteId> ids, Engine engine) {
    if (fetched.size() > MAX_FETCHED) {
      fetched.clear();
    }
    var missing = new ArrayList<WriteId>(0);
    for (var id : ids) {
      if (!results.containsKey(id)) {
        fetched.remove(id);
        missing.add(id);
      }
    }
    if (missing.isEmpty() || archive.isEmpty()) {
      return null;
    }
    var stored = archive;
    var view = engine.view();
    return () -> {
      try (view) {
        var found = new HashMap<WriteId, WriteResult>(0);
        missing.forEach(id -> found.computeIfAbsent(id, _ -> stored.find(view, id)));
        return () -> fetched.putAll(found);
      }
    };
  }

  public ResultArchive archive() {
    return archive;
  }

  /// The reason why a write with this key is not executed, or null if this is its first copy.
  public @Nullable ErrorCode refusal(WriteKey key) {
    var known = find(key.id());
    var held = HeldBinding.of(known);
    if (key.holder() != null && key.holder().releases()) {
      return null;
    } else if (held != null) {
      return held.fingerprint() == key.fingerprint() ? null : ErrorCode.IDEMPOTENCY_KEY_REUSED;
    } else if (known != null && known.sequence() >= key.sequence()) {
      return ErrorCode.ALREADY_COMMITTED;
    }
    return gap > key.keptAfter() ? ErrorCode.OUTCOME_FORGOTTEN : null;
  }

  /// Stores the result of the change in the log entry `index`. A key with a holder requires
  /// [#prefetch].
  public void add(WriteKey key, Result result, long index, WriteBatch batch) {
    var holder = key.holder();
    if (holder != null) {
      var held = HeldBinding.of(find(key.id()));
      // A copy of the shard may still have a result that has expired in its source.
      if (held == null || held.fingerprint() != key.fingerprint()) {
        held = new HeldBinding(key.fingerprint(), List.of());
      }
      var next = held.after(holder);
      if (next.equals(held)) {
        return;
      } else if (next.holders().size() <= HeldBinding.MAX_HOLDERS) {
        add(key.id(), next.toResult(index), batch);
        return;
      }
    }
    var details = WriteResult.details(result);
    add(
        key.id(),
        new WriteResult(
            index, false, key.sequence(), key.fingerprint(), result.revision(), details),
        batch);
  }

  void add(WriteId id, WriteResult result, WriteBatch batch) {
    remember(id, result);
    batch.put(key(id), result.encode());
  }

  private void remember(WriteId id, WriteResult result) {
    var replaced = results.putLast(id, result);
    count(result, 1);
    if (replaced != null) {
      count(replaced, -1);
    }
  }

  private void count(WriteResult result, int sign) {
    memoryBytes += sign * result.memoryBytes();
    chosenBytes += result.isOfSlot() ? 0 : sign * result.memoryBytes();
  }

  /// The index of the last gap, or 0 if it has expired.
  public long gap() {
    return gap;
  }

  /// The index of the last gap that concerns all shards of the cluster, or 0 if there is none. Only
  /// shard 1 has it.
  public long clusterGap() {
    return clusterGap;
  }

  /// Notes that another store may have executed writes whose keys this shard lacks.
  public void markGap(long index, WriteBatch batch) {
    gap = write(GAP, Math.max(gap, index), batch);
  }

  /// Notes that members have ignored keys until the entry `index`, in all shards.
  public void markClusterGap(long index, WriteBatch batch) {
    clusterGap = write(CLUSTER_GAP, index, batch);
  }

  private static long write(Bytes key, long index, WriteBatch batch) {
    if (index == 0) {
      batch.delete(key);
    } else {
      batch.put(key, new ByteWriter().varint(index).finish());
    }
    return index;
  }

  /// @param lowerHalf the lower half of the running split, or 0 if no split is running
  public void expire(ResultExpiry command, long lowerHalf, WriteBatch batch) {
    var removed = new LinkedHashMap<WriteId, WriteResult>();
    while (!results.isEmpty() && results.firstEntry().getValue().index() <= command.upTo()) {
      var oldest = results.pollFirstEntry();
      count(oldest.getValue(), -1);
      removed.put(oldest.getKey(), oldest.getValue());
    }
    if (command instanceof ArchiveResults && removed.size() > results.size()) {
      // Dense tombstones would make the engine merge its levels after each flush.
      batch.deleteRange(KeyRange.prefix(RESULT_PREFIX));
      results.forEach((id, result) -> batch.put(key(id), result.encode()));
    } else {
      removed.keySet().forEach(id -> batch.delete(key(id)));
    }
    if (results.isEmpty()) {
      // A map never shrinks its table.
      results = new LinkedHashMap<>();
    }
    if (command instanceof ArchiveResults move) {
      int oldest = archive.oldest();
      archive = archive.apply(move, removed, lowerHalf, batch);
      if (archive.oldest() != oldest) {
        fetched.clear();
      }
    } else if (command.early() && !removed.isEmpty()) {
      markGap(command.upTo(), batch);
    }
    if (command.early()) {
      return;
    }
    gap = gap == 0 || gap > command.upTo() ? gap : write(GAP, 0, batch);
    clusterGap =
        clusterGap == 0 || clusterGap > command.upTo() ? clusterGap : write(CLUSTER_GAP, 0, batch);
  }

  /// The lowest index of a recent result or a gap, or 0 if the shard has neither.
  public long oldest() {
    long oldest = results.isEmpty() ? 0 : results.firstEntry().getValue().index();
    for (long each : new long[] {gap, clusterGap}) {
      oldest = each != 0 && (oldest == 0 || each < oldest) ? each : oldest;
    }
    return oldest;
  }

  /// The index up to which the oldest results take at least `bytes`; [Long#MAX_VALUE]: all take
  /// less.
  public long indexOfOldest(long bytes) {
    long sum = 0;
    for (var result : results.values()) {
      sum += result.memoryBytes();
      if (sum >= bytes) {
        return result.index();
      }
    }
    return Long.MAX_VALUE;
  }

  public int size() {
    return results.size();
  }

  public long memoryBytes() {
    return memoryBytes;
  }

  /// The part of [#memoryBytes] that belongs to chosen keys.
  public long chosenBytes() {
    return chosenBytes;
  }

  /// Fills an empty table from its rows. Blocks.
  void read(View view) {
    try (var cursor =
        view.scan(new KeyRange(ROWS.from(), ResultArchive.ROWS.from()), Order.ASCENDING)) {
      while (cursor.next()) {
        add(cursor.key(), cursor.value());
      }
    }
    var sorted = new ArrayList<>(results.entrySet());
    sorted.sort(Comparator.comparingLong(each -> each.getValue().index()));
    sorted.forEach(each -> results.putLast(each.getKey(), each.getValue()));
  }

  /// Adds a stored row. A result becomes the newest one.
  void add(Bytes key, Bytes value) {
    if (key.equals(GAP)) {
      gap = new ByteReader(value).varint();
    } else if (key.equals(CLUSTER_GAP)) {
      clusterGap = new ByteReader(value).varint();
    } else if (key.equals(ResultArchive.KEY)) {
      archive = ResultArchive.decode(value);
    } else if (!ResultArchive.ROWS.contains(key)) {
      remember(id(key), WriteResult.decode(value));
    }
  }

  private static WriteId id(Bytes key) {
    var in = new ByteReader(key.slice(RESULT_PREFIX.length()));
    var id = WriteId.read(in);
    in.end();
    return id;
  }

  /// The value of another shard's row, which the log entry `index` stores here. Recent results and
  /// gaps expire by their local index.
  public static Bytes imported(Bytes key, Bytes value, long index, boolean bySplit) {
    if (key.equals(ResultArchive.KEY)) {
      return bySplit ? ResultArchive.decode(value).halved().encode() : value;
    } else if (ResultArchive.ROWS.contains(key)) {
      return bySplit ? WriteResult.decode(value).copiedAt(0, true).encode() : value;
    }
    return key.startsWith(RESULT_PREFIX)
        ? WriteResult.decode(value).copiedAt(index, bySplit).encode()
        : new ByteWriter().varint(index).finish();
  }

  /// The memory for a row. Fails with a [CorruptionError] if it cannot be read.
  static long memoryBytes(Bytes key, Bytes value) {
    if (key.equals(GAP) || key.equals(CLUSTER_GAP)) {
      return 0;
    } else if (key.equals(ResultArchive.KEY)) {
      var _ = ResultArchive.decode(value);
      return 0;
    } else if (ResultArchive.ROWS.contains(key)) {
      var _ = WriteResult.decode(value);
      return 0;
    } else if (!key.startsWith(RESULT_PREFIX)) {
      throw new CorruptionError("the results of writes have an unknown row");
    }
    var _ = id(key);
    return WriteResult.decode(value).memoryBytes();
  }
}
