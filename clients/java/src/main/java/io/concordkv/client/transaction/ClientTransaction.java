package io.concordkv.client.transaction;

import com.google.protobuf.ByteString;
import io.concordkv.client.kv.AtomicAdds;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.client.kv.TransactionTurn;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.Add;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.Condition;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.RangeResult;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.ReadResponse;
import io.concordkv.proto.v1.ReadVersion;
import io.concordkv.proto.v1.Write;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// One run of the block of [io.concordkv.client.ConcordClient#transact(TransactionIsolation,
/// java.util.function.Function)].
///
/// Reads go to the cluster once for each key. Writes stay in memory until the block ends; reads see
/// them. The commit is one request. An object is valid in its block only, and for one thread.
///
/// All reads of a run are true at one point in time, the *read point*. For each etcd keyspace, the
/// transaction knows a revision that is not later than the read point.
/// - A pair that is not newer than this revision is true at the read point, too.
/// - Any other result moves the read point: the cluster checks that all earlier reads are still
///   true. Otherwise the block runs again.
///
/// A request for locks also reads the keys that the block will probably need ([ContendedKeys]).
/// Such a pair counts as a read only when the block asks for it.
///
/// A block that only scans cannot lock by writes. Its next run gets all ranges of the earlier runs
/// in one read, which the cluster takes under short locks. If the block needs no others, the run
/// cannot fail.
public final class ClientTransaction {
  /// Maximum number of keys that [#scan] returns.
  public static final int MAX_SCANNED_KEYS = 10_000;

  /// Maximum number of keys and ranges that a repeated run reads at its start.
  private static final int MAX_REPEATED_READS = 1000;

  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  private final StoreCalls calls;
  private final TransactionIsolation isolation;
  private final ClientLocks locks;
  private final ContendedKeys contended;
  private final TransactionTurn turn;

  /// Results of keys that the block has not asked for. They are true at the read point.
  private final Map<KeyRange, RangeResult> early = new HashMap<>();

  /// The pairs that the block has read. A missing key has a default instance.
  private final Map<KeyRange, KeyValue> pairs = new HashMap<>();

  private final Map<KeyRange, ReadVersion> versions = new LinkedHashMap<>();

  /// The stores of all reads.
  private final Set<Store> stores = new HashSet<>();

  /// Not for sharded keyspaces: the shard of a key is known only after its read.
  private final Map<String, Long> revisions = new HashMap<>();

  private final Map<String, NavigableMap<ByteString, Write>> writes = new TreeMap<>();

  /// Adds whose sums are not computed. Each follows the write of its key, if there is one.
  private final Map<KeyRange, Add> adds = new LinkedHashMap<>();

  private final List<Condition> conditions = new ArrayList<>(0);
  private boolean outdated;

  /// The keys and ranges that this run has asked for, also in a read that failed.
  private final Set<KeyRange> asked = new LinkedHashSet<>();

  /// Whether all results come from one read under locks.
  private boolean exact;

  /// A store with revisions of its own: an etcd keyspace, or a shard of a sharded one.
  ///
  /// @param shard 0: the only one
  private record Store(String keyspace, long shard) {}

  ClientTransaction(
      StoreCalls calls,
      TransactionIsolation isolation,
      ClientLocks locks,
      ContendedKeys contended,
      TransactionTurn turn) {
    this.calls = calls;
    this.isolation = isolation;
    this.locks = locks;
    this.contended = contended;
    this.turn = turn;
  }

  TransactionTurn turn() {
    return turn;
  }

  /// Locks and reads the keys of earlier runs before the block begins.
  ///
  /// @param read the single keys
  /// @param asked all keys and ranges
  void repeat(Collection<KeyRange> written, Collection<KeyRange> read, Collection<KeyRange> asked) {
    boolean scans = asked.stream().anyMatch(range -> !range.getRangeEnd().isEmpty());
    if (written.isEmpty()
        && scans
        && isolation.checksReads()
        && asked.size() <= MAX_REPEATED_READS) {
      readLocked(asked);
      return;
    }
    var reads = isolation.checksReads() ? read : List.<KeyRange>of();
    expect(reads, locks.expect(written, reads));
  }

  private void readLocked(Collection<KeyRange> ranges) {
    var request = ReadRequest.newBuilder().addAllRanges(ranges).setLimit(MAX_SCANNED_KEYS);
    try {
      var answer = calls.read(request.setLock(true).build());
      expect(ranges, answer.getResultsList());
      exact = answer.getLocked();
    } catch (RuntimeException failure) {
      // The block reads range by range, and meets the failure there if it lasts.
      if (!calls.isLockFailure(failure)) {
        throw failure;
      }
    }
  }

  /// Takes results that were all true at one point in time. Only before the first read.
  private void expect(Collection<KeyRange> ranges, List<RangeResult> results) {
    var result = results.iterator();
    for (var range : ranges) {
      if (result.hasNext()) {
        var next = result.next();
        early.put(range, next);
        know(range, next);
      }
    }
  }

  /// Returns the value of a key, or nothing if the key does not exist.
  ///
  /// @param keyspace its name; empty: the keyspace of the client
  public Optional<ByteString> get(String keyspace, ByteString key) {
    computeAdd(keyspace, key);
    var write = buffered(keyspace, key);
    if (write != null) {
      return write.hasPut() ? Optional.of(write.getPut().getValue()) : Optional.empty();
    }
    var pair = stored(keyspace, key);
    return pair.getModRevision() == 0 ? Optional.empty() : Optional.of(pair.getValue());
  }

  private @Nullable Write buffered(String keyspace, ByteString key) {
    var written = writes.get(keyspace);
    return written == null ? null : written.get(key);
  }

  /// The pair of a key without this run's writes; a default instance if it is missing.
  KeyValue stored(String keyspace, ByteString key) {
    var range = single(keyspace, key);
    if (!pairs.containsKey(range)) {
      find(List.of(range));
    }
    return Objects.requireNonNull(pairs.get(range));
  }

  /// Takes a pair that the block has read in another way, before all reads of this object.
  void adopt(ByteString key, KeyValue pair) {
    var result = RangeResult.newBuilder();
    if (pair.getModRevision() > 0) {
      result.addPairs(pair).setCount(1);
    }
    asked.add(single("", key));
    note(single("", key), result.build());
  }

  /// Adds a condition to the commit.
  void require(String keyspace, Compare condition) {
    conditions.add(Condition.newBuilder().setKeyspace(keyspace).setCompare(condition).build());
  }

  /// Returns the exception that ends this run, after which the block runs again.
  RuntimeException abandon() {
    outdated = true;
    return new TransactionConflictException();
  }

  /// Returns the value of a key as text.
  public Optional<String> get(String keyspace, String key) {
    return get(keyspace, ByteString.copyFromUtf8(key)).map(ByteString::toStringUtf8);
  }

  /// As [#get(String, ByteString)], and locks the key until the transaction ends. Other
  /// transactions that lock the key wait, so the commit meets fewer conflicts. The lock has no
  /// effect on reads and on writes without a transaction.
  ///
  /// If transactions wait for each other's locks, one of them runs again.
  ///
  /// @throws io.concordkv.client.ClientException.Rejected with the code `ABORTED` if another
  ///   transaction has the lock for more than 1 s. The message names it
  public Optional<ByteString> getForUpdate(String keyspace, ByteString key) {
    lock(keyspace, key);
    return get(keyspace, key);
  }

  void lock(String keyspace, ByteString key) {
    var range = List.of(single(keyspace, key));
    awaitTurn(range);
    boolean first = versions.isEmpty() && early.isEmpty() && isolation.checksReads();
    var reads = first ? range : List.<KeyRange>of();
    expect(reads, locks.lock(range, reads));
  }

  /// As [#getForUpdate(String, ByteString)], for text.
  public Optional<String> getForUpdate(String keyspace, String key) {
    return getForUpdate(keyspace, ByteString.copyFromUtf8(key)).map(ByteString::toStringUtf8);
  }

  /// Reads several keys in one request. Later calls of [#get] return them without a request.
  public void fetch(String keyspace, Collection<ByteString> keys) {
    fetch(Map.of(keyspace, keys));
  }

  /// As [#fetch(String, Collection)], with strings encoded as UTF-8.
  public void fetch(String keyspace, String... keys) {
    fetch(keyspace, Stream.of(keys).map(ByteString::copyFromUtf8).toList());
  }

  /// As [#fetch(String, Collection)], for keys of several keyspaces.
  public void fetch(Map<String, ? extends Collection<ByteString>> keys) {
    var missing = new ArrayList<KeyRange>();
    keys.forEach((keyspace, some) ->
        some.stream()
            .distinct()
            .map(key -> single(keyspace, key))
            .filter(range -> !pairs.containsKey(range))
            .forEach(missing::add));
    if (!missing.isEmpty()) {
      find(missing);
    }
  }

  private void awaitTurn(List<KeyRange> keys) {
    for (var key : keys) {
      if (turn.beforeRead(key.getKeyspace(), key.getKey())) {
        early.clear();
      }
    }
  }

  /// Finds the pairs of single keys, if possible without a request.
  private void find(List<KeyRange> keys) {
    awaitTurn(keys);
    if (versions.isEmpty() && early.isEmpty() && isolation.checksReads() && !locks.used()) {
      var likely = contended.find(keys.get(0), System.nanoTime());
      if (likely != null) {
        expect(likely.read(), locks.expect(likely.written(), likely.read()));
      }
    }
    var missing = new ArrayList<KeyRange>();
    for (var key : keys) {
      var known = early.remove(key);
      if (known == null) {
        missing.add(key);
      } else {
        note(key, known);
      }
    }
    if (!missing.isEmpty()) {
      load(missing);
    }
  }

  /// Returns the keys from `key` to before `end` with their values, in order.
  ///
  /// @param end a zero byte: the range has no end
  /// @throws IllegalArgumentException if there are more than [#MAX_SCANNED_KEYS] keys
  public NavigableMap<ByteString, ByteString> scan(
      String keyspace, ByteString key, ByteString end) {
    var range = range(keyspace, key, end);
    computeAdds(each -> contains(range, each));
    var found = new TreeMap<ByteString, ByteString>(ORDER);
    stored(keyspace, key, end).forEach(pair -> found.put(pair.getKey(), pair.getValue()));
    var written = writes.get(keyspace);
    if (written != null) {
      var inside = written.tailMap(key, true);
      (isEndless(end) ? inside : inside.headMap(end, false))
          .forEach((each, write) -> {
            if (write.hasPut()) {
              found.put(each, write.getPut().getValue());
            } else {
              found.remove(each);
            }
          });
    }
    return found;
  }

  /// The pairs of a range without this run's writes.
  List<KeyValue> stored(String keyspace, ByteString key, ByteString end) {
    var range = range(keyspace, key, end);
    var result = early.remove(range);
    if (result == null) {
      result = load(List.of(range)).get(0);
    } else {
      note(range, result);
    }
    if (result.getCount() > MAX_SCANNED_KEYS) {
      throw new IllegalArgumentException(
          "a transaction scans at most "
              + MAX_SCANNED_KEYS
              + " keys at once, not "
              + result.getCount()
              + ": scan smaller ranges");
    }
    return result.getPairsList();
  }

  /// As [#scan], for the keys that begin with `prefix`.
  public NavigableMap<ByteString, ByteString> scanPrefix(String keyspace, String prefix) {
    var range = PrefixRange.of(prefix);
    return scan(keyspace, range.key(), range.end());
  }

  /// Reads the keys with several prefixes in one request. The next call of [#scanPrefix] for each
  /// of them needs no request.
  ///
  /// @param prefixes by keyspace
  public void fetchPrefixes(Map<String, ? extends Collection<String>> prefixes) {
    var missing = new LinkedHashSet<KeyRange>();
    prefixes.forEach((keyspace, some) ->
        some.stream()
            .map(PrefixRange::of)
            .forEach(each -> missing.add(range(keyspace, each.key(), each.end()))));
    if (!early.keySet().containsAll(missing)) {
      var results = load(List.copyOf(missing)).iterator();
      missing.forEach(range -> early.put(range, results.next()));
    }
  }

  /// Buffers a write without a lease until the commit. It replaces an earlier write of the key in
  /// this transaction.
  ///
  /// @param keyspace the keyspace's name, or empty for the client's keyspace
  public void put(String keyspace, ByteString key, ByteString value) {
    put(keyspace, key, value, 0);
  }

  /// As [#put(String, ByteString, ByteString)], with a lease.
  ///
  /// @param lease the ID of a lease in that keyspace, whose end deletes the key, or 0 for none
  public void put(String keyspace, ByteString key, ByteString value, long lease) {
    computeAdd(keyspace, key);
    put(keyspace, PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease).build());
  }

  void put(String keyspace, PutRequest put) {
    write(keyspace, put.getKey(), Write.newBuilder().setPut(put));
  }

  /// As [#put(String, ByteString, ByteString)], with strings encoded as UTF-8.
  public void put(String keyspace, String key, String value) {
    put(keyspace, ByteString.copyFromUtf8(key), ByteString.copyFromUtf8(value));
  }

  /// Buffers a deletion until the commit. A missing key is not an error.
  public void delete(String keyspace, ByteString key) {
    computeAdd(keyspace, key);
    write(
        keyspace,
        key,
        Write.newBuilder().setDeleteRange(DeleteRangeRequest.newBuilder().setKey(key)));
  }

  /// As [#delete(String, ByteString)], with strings encoded as UTF-8.
  public void delete(String keyspace, String key) {
    delete(keyspace, ByteString.copyFromUtf8(key));
  }

  /// Deletes the keys that [#scanPrefix] returns.
  public void deletePrefix(String keyspace, String prefix) {
    scanPrefix(keyspace, prefix).keySet().forEach(key -> delete(keyspace, key));
  }

  /// Adds `delta` to the integer in a key, as [io.concordkv.client.KvClient#add(ByteString, long)]
  /// does. An add to a key that the block does not otherwise use needs no read and causes no
  /// conflict. Any other add reads and puts the key. It is atomic at every isolation level.
  ///
  /// An error of the add ends the transaction without a write, also if the block catches it.
  public void add(String keyspace, ByteString key, long delta) {
    add(keyspace, key, delta, Long.MIN_VALUE, Long.MAX_VALUE);
  }

  /// As [#add(String, ByteString, long)]. The transaction fails with `OUT_OF_BOUNDS` unless the sum
  /// is from `min` to `max`, inclusive.
  public void add(String keyspace, ByteString key, long delta, long min, long max) {
    add(keyspace, AtomicAdds.of(key, delta, min, max));
  }

  /// As [#add(String, ByteString, long)], with the key encoded as UTF-8.
  public void add(String keyspace, String key, long delta) {
    add(keyspace, ByteString.copyFromUtf8(key), delta);
  }

  /// As [#add(String, ByteString, long, long, long)], with the key encoded as UTF-8.
  public void add(String keyspace, String key, long delta, long min, long max) {
    add(keyspace, ByteString.copyFromUtf8(key), delta, min, max);
  }

  void add(String keyspace, Add add) {
    computeAdd(keyspace, add.getKey());
    adds.put(single(keyspace, add.getKey()), add);
  }

  /// Replaces the add to a key by the put of its sum. A failed add stays, and fails the commit.
  private void computeAdd(String keyspace, ByteString key) {
    var add = adds.isEmpty() ? null : adds.get(single(keyspace, key));
    if (add == null) {
      return;
    }
    var write = buffered(keyspace, key);
    if (write != null) {
      put(keyspace, AtomicAdds.apply(add, write.getPut()));
    } else {
      var pair = stored(keyspace, key);
      put(keyspace, AtomicAdds.apply(add, pair));
      if (!isolation.checksReads()) {
        require(keyspace, AtomicAdds.unchanged(key, pair));
      }
    }
    adds.remove(single(keyspace, key));
  }

  private void computeAdds(Predicate<KeyRange> selected) {
    var keys = adds.keySet().stream().filter(selected).toList();
    var unknown = keys.stream().filter(key -> !isReadOrWritten(key)).toList();
    if (!unknown.isEmpty()) {
      find(unknown);
    }
    keys.forEach(key -> computeAdd(key.getKeyspace(), key.getKey()));
  }

  private boolean isReadOrWritten(KeyRange key) {
    return pairs.containsKey(key) || buffered(key.getKeyspace(), key.getKey()) != null;
  }

  private static boolean contains(KeyRange range, KeyRange key) {
    return range.getKeyspace().equals(key.getKeyspace())
        && ORDER.compare(range.getKey(), key.getKey()) <= 0
        && (isEndless(range.getRangeEnd()) || ORDER.compare(key.getKey(), range.getRangeEnd()) < 0);
  }

  private static boolean isEndless(ByteString end) {
    return end.size() == 1 && end.byteAt(0) == 0;
  }

  private void write(String keyspace, ByteString key, Write.Builder write) {
    writes
        .computeIfAbsent(keyspace, ignored -> new TreeMap<>(ORDER))
        .put(key, write.setKeyspace(keyspace).build());
  }

  private static KeyRange single(String keyspace, ByteString key) {
    return KeyRange.newBuilder().setKeyspace(keyspace).setKey(key).build();
  }

  private static KeyRange range(String keyspace, ByteString key, ByteString end) {
    return KeyRange.newBuilder().setKeyspace(keyspace).setKey(key).setRangeEnd(end).build();
  }

  private List<RangeResult> load(List<KeyRange> ranges) {
    asked.addAll(ranges);
    exact = false;
    if (outdated) {
      throw new TransactionConflictException();
    }
    boolean first = !isolation.checksReads() || versions.isEmpty();
    // A known keyspace often answers with a pair that needs no check.
    boolean known = ranges.stream().allMatch(each -> revisions.containsKey(each.getKeyspace()));
    var answer = read(ranges, !first && !known);
    boolean moved = !known || !isKnown(ranges, answer);
    if (!first && known && moved) {
      read(List.of(), true);
    }
    if (moved) {
      early.clear();
    }
    for (int i = 0; i < ranges.size(); i++) {
      note(ranges.get(i), answer.getResults(i));
      // Only these keyspaces: the present revision of another one may be later than the read point.
      if (moved) {
        know(ranges.get(i), answer.getResults(i));
      }
    }
    return answer.getResultsList();
  }

  /// Remembers the revision of an etcd keyspace at the read point.
  private void know(KeyRange range, RangeResult result) {
    if (result.getShardsCount() == 0) {
      revisions.put(range.getKeyspace(), result.getRevision());
    }
  }

  /// @param check whether the cluster checks all earlier reads after this one
  private ReadResponse read(List<KeyRange> ranges, boolean check) {
    var request = ReadRequest.newBuilder().addAllRanges(ranges).setLimit(MAX_SCANNED_KEYS);
    if (check) {
      request.addAllValidate(versions.values());
    }
    var answer = calls.read(request.build());
    if (check && !answer.getUnchanged()) {
      outdated = true;
      throw new TransactionConflictException();
    }
    return answer;
  }

  /// Whether all results were true at the read point, too.
  private boolean isKnown(List<KeyRange> ranges, ReadResponse answer) {
    for (int i = 0; i < ranges.size(); i++) {
      var range = ranges.get(i);
      var result = answer.getResults(i);
      if (!range.getRangeEnd().isEmpty()
          || result.getPairsCount() == 0
          || result.getPairs(0).getModRevision()
              > revisions.getOrDefault(range.getKeyspace(), 0L)) {
        return false;
      }
    }
    return true;
  }

  private void note(KeyRange range, RangeResult result) {
    if (result.getShardsCount() == 0) {
      stores.add(new Store(range.getKeyspace(), 0));
    }
    result
        .getShardsList()
        .forEach(shard -> stores.add(new Store(range.getKeyspace(), shard.getShard())));
    var version = ReadVersion.newBuilder().setRange(range).setCount(result.getCount());
    if (range.getRangeEnd().isEmpty()) {
      var pair = result.getPairsCount() == 0 ? KeyValue.getDefaultInstance() : result.getPairs(0);
      pairs.put(range, pair);
      version.setRevision(pair.getModRevision());
    } else {
      version.setRevision(result.getRevision()).addAllShards(result.getShardsList());
    }
    versions.put(range, version.build());
  }

  /// The keys that this run has written, except by uncomputed adds.
  List<KeyRange> written() {
    var written = new ArrayList<KeyRange>();
    writes.forEach(
        (keyspace, keys) -> keys.keySet().forEach(key -> written.add(single(keyspace, key))));
    return written;
  }

  /// The single keys that this run has read, in this order.
  List<KeyRange> read() {
    return versions.keySet().stream().filter(range -> range.getRangeEnd().isEmpty()).toList();
  }

  /// The single keys that this run has both read and written, in the order of the reads.
  List<KeyRange> contended() {
    return read().stream()
        .filter(key -> buffered(key.getKeyspace(), key.getKey()) != null)
        .toList();
  }

  /// The keys and ranges that this run has requested from the cluster.
  Set<KeyRange> asked() {
    return asked;
  }

  /// Whether an earlier read is no longer true, so that this run cannot succeed.
  boolean outdated() {
    return outdated;
  }

  /// Whether a result may have changed between two checks, and changed back: a key was missing each
  /// time, but existed in between. Only locks exclude this. The results of a single store need
  /// none, since they are checked together.
  private boolean mayHaveRecurred() {
    var all = versions.values();
    return isolation.checksReads()
        && stores.size() > 1
        && all.stream()
            .anyMatch(each -> each.getCount() == 0 || !each.getRange().getRangeEnd().isEmpty());
  }

  /// Returns the request that commits this transaction, without a key and a rank. Empty: the reads
  /// need no commit.
  Optional<CommitRequest.Builder> commit() {
    computeAdds(key ->
        isReadOrWritten(key) || versions.keySet().stream().anyMatch(range -> contains(range, key)));
    if (writes.isEmpty() && adds.isEmpty() && (exact || !mayHaveRecurred())) {
      return Optional.empty();
    }
    var request = CommitRequest.newBuilder().addAllConditions(conditions);
    if (isolation.checksReads()) {
      request.addAllValidate(versions.values());
    }
    writes.values().forEach(each -> request.addAllWrites(each.values()));
    adds.forEach((key, add) ->
        request.addWrites(Write.newBuilder().setKeyspace(key.getKeyspace()).setAdd(add)));
    return Optional.of(request);
  }
}
