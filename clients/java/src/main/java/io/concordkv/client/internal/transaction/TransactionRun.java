package io.concordkv.client.internal.transaction;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.failure.ErrorNames;
import io.concordkv.client.internal.transaction.TransactionBackend.Spanning;
import io.concordkv.client.kv.LockLostException;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.Add;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.Write;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// One run of a block: its reads, and the buffer of its writes in all keyspaces.
///
/// A run starts with the [ShardBackend]. Once it needs a second shard or keyspace, or a lock, it
/// *spans*: it keeps its buffer and continues with the [Spanning] backend, as do all later runs.
///
/// The first failure of a read, a guard, an add or a result prevents the commit, also if the block
/// catches it.
public final class TransactionRun {
  static final Comparator<KeyRange> ORDER =
      Comparator.comparing(KeyRange::getKeyspace)
          .thenComparing(KeyRange::getKey, ByteString.unsignedLexicographicalComparator());

  private static final int MAX_RESULT_BYTES = 1024;
  private static final String DEFAULT = "default";
  private static final ByteString ENDLESS = ByteString.copyFrom(new byte[1]);

  private final TransactionRoute route;
  private final TransactionTurn turn;
  private final Spanning spanning;
  private TransactionBackend backend;

  /// The stored pairs that the block has read. A missing key has a default instance.
  private final NavigableMap<KeyRange, KeyValue> reads = new TreeMap<>(ORDER);

  private final List<KeyRange> scans = new ArrayList<>(0);
  private final NavigableMap<KeyRange, Write> writes = new TreeMap<>(ORDER);

  /// Adds whose sums are not computed. Each follows the write of its key, if there is one.
  private final NavigableMap<KeyRange, Add> adds = new TreeMap<>(ORDER);

  /// The TTLs in seconds of the keys that computed adds create. The commit grants their leases.
  private final Map<KeyRange, Long> ttls = new HashMap<>(0);

  private @Nullable RuntimeException failure;

  /// Whether `failure` is that of an add, and an earlier read may be outdated.
  private boolean doubtful;

  /// Whether the backend may have loaded pairs before the block started.
  private boolean rerun;

  /// Whether the client computes all sums, so that a validator can check them.
  private boolean computesSums;

  TransactionRun(
      TransactionRoute route, TransactionTurn turn, TransactionBackend backend, Spanning spanning) {
    this.route = route;
    this.turn = turn;
    this.backend = backend;
    this.spanning = spanning;
  }

  public static KeyRange key(String keyspace, ByteString key) {
    return range(keyspace, key, ByteString.EMPTY);
  }

  public static KeyRange range(String keyspace, ByteString key, ByteString end) {
    return KeyRange.newBuilder().setKeyspace(keyspace).setKey(key).setRangeEnd(end).build();
  }

  /// Returns the name under which this run knows a keyspace. It is empty for that of the client.
  String enter(String keyspace) {
    if (keyspace.isEmpty() || keyspace.equals(route.keyspace())) {
      return "";
    }
    span();
    return keyspace;
  }

  /// Returns the value of a key after the buffered writes.
  Optional<ByteString> get(KeyRange key) {
    return getAll(List.of(key)).stream().findFirst().map(KeyValue::getValue);
  }

  /// Returns the existing pairs of several keys after the buffered writes.
  List<KeyValue> getAll(List<KeyRange> keys) {
    resolve(keys);
    return keys.stream().flatMap(key -> merged(key).stream()).toList();
  }

  /// Returns the pairs of a range after the buffered writes, in the order of their keys.
  List<KeyValue> scan(KeyRange range) {
    requireOneName(range);
    resolve(within(adds, range).keySet());
    var stored = call(each -> each.scan(range));
    scans.add(range);
    stored.forEach(pair -> reads.putIfAbsent(key(range.getKeyspace(), pair.getKey()), pair));
    return merged(range);
  }

  /// Applies the buffered writes to the reads of a key or range.
  private List<KeyValue> merged(KeyRange range) {
    var found = new TreeMap<>(within(reads, range));
    found.values().removeIf(pair -> pair.getModRevision() == 0);
    for (var entry : within(writes, range).entrySet()) {
      var stored = found.remove(entry.getKey());
      if (entry.getValue().hasPut()) {
        var put = entry.getValue().getPut();
        var pair = stored == null ? KeyValue.newBuilder() : stored.toBuilder();
        found.put(entry.getKey(), pair.setKey(put.getKey()).setValue(put.getValue()).build());
      }
    }
    return List.copyOf(found.values());
  }

  /// Returns the stored pair of a key, without the buffered writes.
  KeyValue read(KeyRange key) {
    fetch(List.of(key));
    return Objects.requireNonNull(reads.get(key));
  }

  /// Reads the keys that this run has not read yet, in one request.
  void fetch(Collection<KeyRange> keys) {
    var missing = keys.stream().filter(key -> !reads.containsKey(key)).distinct().toList();
    if (!missing.isEmpty()) {
      var pairs = call(each -> each.read(missing)).iterator();
      missing.forEach(key -> reads.put(key, pairs.next()));
    }
  }

  /// Reads several ranges in one request. The next scan of each needs none.
  void prefetch(List<KeyRange> ranges) {
    call(each -> {
      each.prefetch(ranges);
      return ranges;
    });
    scans.addAll(ranges);
  }

  /// Locks a key until the transaction ends.
  void lock(KeyRange key) {
    noting(() -> span().lock(key));
  }

  /// Checks the key of a lock. The commit checks it again, as it does each read.
  void guard(String keyspace, Compare condition) {
    var key = condition.getKey();
    if (read(key(keyspace, key)).getCreateRevision() != condition.getCreateRevision()) {
      throw note(new LockLostException(key.toStringUtf8()));
    }
  }

  /// @param lease the ID of a lease, or 0 for none
  void put(KeyRange key, ByteString value, long lease) {
    var put = PutRequest.newBuilder().setKey(key.getKey()).setValue(value).setLease(lease);
    replace(key, write(key).setPut(put));
  }

  void delete(KeyRange key) {
    replace(key, write(key).setDeleteRange(DeleteRangeRequest.newBuilder().setKey(key.getKey())));
  }

  private void replace(KeyRange key, Write.Builder write) {
    if (adds.containsKey(key)) {
      // The add must still fail at its bounds.
      resolve(List.of(key));
    }
    ttls.remove(key);
    writes.put(key, write.build());
  }

  private static Write.Builder write(KeyRange key) {
    return Write.newBuilder().setKeyspace(key.getKeyspace());
  }

  void add(String keyspace, Add add) {
    var key = key(keyspace, add.getKey());
    var earlier = adds.get(key);
    var merged = earlier == null ? Optional.of(add) : AtomicAdds.merge(earlier, add);
    if (merged.isEmpty()) {
      resolve(List.of(key));
    }
    adds.put(key, merged.orElse(add));
  }

  void setResult(ByteString result) {
    if (!route.isKeyed()) {
      throw note(
          new IllegalArgumentException(
              "only a transaction with an idempotency key stores a result: pass a key to transact"));
    } else if (result.size() > MAX_RESULT_BYTES) {
      throw note(
          new IllegalArgumentException(
              "the result has %d bytes, and at most %d are allowed: put larger data into a key"
                  .formatted(result.size(), MAX_RESULT_BYTES)));
    }
    span().setResult(result);
  }

  /// Reads the keys without a buffered write in one request, and computes their adds.
  private void resolve(Collection<KeyRange> keys) {
    boolean current = !rerun && reads.isEmpty() && scans.isEmpty();
    var unwritten = keys.stream().filter(key -> !writes.containsKey(key)).toList();
    unwritten.forEach(this::requireOneName);
    fetch(unwritten);
    try {
      List.copyOf(keys).forEach(this::computeAdd);
    } catch (AtomicAdds.Failure failed) {
      doubtful |= failure == null && !current;
      throw note(failed);
    }
  }

  /// Replaces the add to a key by the put of its sum.
  private void computeAdd(KeyRange key) {
    var add = adds.get(key);
    if (add == null) {
      return;
    }
    var earlier = writes.get(key);
    PutRequest put;
    if (earlier == null) {
      put = AtomicAdds.apply(add, read(key));
    } else {
      put = AtomicAdds.apply(add, earlier.getPut());
    }
    if (add.getTtl() > 0 && merged(key).isEmpty()) {
      ttls.put(key, add.getTtl());
    }
    writes.put(key, write(key).setPut(put).build());
    adds.remove(key);
  }

  /// Leaves only the adds that the server computes: those to otherwise unused keys, if the commit
  /// goes to `Store`.
  private void finishAdds() {
    resolve(adds.keySet().stream().filter(key -> computesSums || isUsed(key)).toList());
    if (adds.isEmpty() || !(backend instanceof ShardBackend shard) || shard.usesStore()) {
      return;
    }
    var keys = List.copyOf(adds.keySet());
    if (shard.isSharded(keys)) {
      span();
    } else if (!shard.usesStore()) {
      resolve(keys);
    }
  }

  private boolean isUsed(KeyRange key) {
    return reads.containsKey(key)
        || writes.containsKey(key)
        || scans.stream().anyMatch(range -> within(adds, range).containsKey(key));
  }

  /// The part of `map` in a range, or for a single key.
  private static <V> SortedMap<KeyRange, V> within(NavigableMap<KeyRange, V> map, KeyRange range) {
    var end =
        range.getRangeEnd().equals(ENDLESS)
            ? key(range.getKeyspace() + '\0', ByteString.EMPTY)
            : key(range.getKeyspace(), range.getRangeEnd());
    return ORDER.compare(range, end) < 0
        ? map.subMap(range, end)
        : map.subMap(range, true, range, range.getRangeEnd().isEmpty());
  }

  /// A client without a keyspace cannot know whether its address selects `default`.
  private void requireOneName(KeyRange read) {
    var keyspace = read.getKeyspace();
    if (!"".equals(route.keyspace()) || !(keyspace.isEmpty() || keyspace.equals(DEFAULT))) {
      return;
    }
    var alias = read.toBuilder().setKeyspace(keyspace.isEmpty() ? DEFAULT : "").build();
    if (!within(writes, alias).isEmpty() || !within(adds, alias).isEmpty()) {
      throw note(
          new IllegalStateException(
              "the block uses a key both with and without in(\"default\"): use one of the two forms, or"
                  + " give the client a keyspace"));
    }
  }

  /// Sends a request with the current backend, or else with the spanning one.
  private <T> T call(Function<TransactionBackend, T> request) {
    try {
      return request.apply(backend);
    } catch (ShardBackend.SpansShards refused) {
      span();
      return call(request);
    } catch (RuntimeException failed) {
      throw note(failed);
    }
  }

  private Spanning span() {
    if (backend instanceof ShardBackend shard) {
      backend = spanning;
      shard.transferTo(spanning);
    }
    return spanning;
  }

  /// Runs an operation whose failure prevents the commit.
  void noting(Runnable operation) {
    try {
      operation.run();
    } catch (RuntimeException failed) {
      throw note(failed);
    }
  }

  private RuntimeException note(RuntimeException failed) {
    failure = failure == null ? failed : failure;
    return failed;
  }

  void begin(boolean waited) {
    backend.begin(waited);
    route.checkDeadline();
  }

  /// Ends the run after its block. Returns false after a conflict.
  boolean commit() {
    if (failure != null) {
      throw failure;
    }
    route.checkDeadline();
    if (backend.outdated()) {
      return false;
    }
    finishAdds();
    if (writes.isEmpty() && adds.isEmpty() && backend.readsAreConsistent()) {
      return true;
    }
    ttls.forEach((key, seconds) -> {
      var write = Objects.requireNonNull(writes.get(key)).toBuilder();
      write.getPutBuilder().setLease(route.grant(key.getKeyspace(), seconds));
      writes.put(key, write.build());
    });
    var all = new ArrayList<>(writes.values());
    adds.forEach((key, add) -> all.add(AtomicAdds.write(key.getKeyspace(), add)));
    // Other callers wait longer for a turn whose holder writes.
    turn.wrote(this::written);
    try {
      return call(each -> each.commit(all));
    } catch (RuntimeException failed) {
      if (adds.isEmpty() || !ErrorNames.of(failed).equals("ADD_TO_VALIDATED_KEY")) {
        throw failed;
      }
      computesSums = true;
      return false;
    }
  }

  /// Whether the block must run again after `thrown`. The error of a computed add is final only if
  /// the reads of the run still hold, which takes a request.
  boolean isConflict(RuntimeException thrown) {
    if (backend.outdated() || backend.isConflict(thrown)) {
      return true;
    }
    boolean checked = !reads.isEmpty() || !scans.isEmpty();
    try {
      return doubtful && checked && !call(each -> each.commit(List.of()));
    } catch (RuntimeException failed) {
      if (backend.outdated() || backend.isConflict(failed)) {
        return true;
      }
      throw failed;
    }
  }

  /// The keys that this run has written, except by uncomputed adds.
  List<KeyRange> written() {
    return List.copyOf(writes.keySet());
  }

  /// The keys that this run has both read and written.
  List<KeyRange> contended() {
    return writes.keySet().stream().filter(reads::containsKey).toList();
  }

  /// Returns the run that follows a conflict.
  TransactionRun next() {
    var next = backend.next(written());
    var run =
        new TransactionRun(route, turn, next, next instanceof Spanning spans ? spans : spanning);
    run.rerun = true;
    run.computesSums = computesSums;
    return run;
  }
}
