package io.concordkv.client.internal.transaction;

import com.google.protobuf.ByteString;
import io.concordkv.client.transaction.TransactionConflictException;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.RangeResult;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.ReadResponse;
import io.concordkv.proto.v1.ReadVersion;
import io.concordkv.proto.v1.Write;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// The backend of a run that spans shards or keyspaces. It uses the service `Store`.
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
final class StoreBackend implements TransactionBackend.Spanning {
  /// Maximum number of keys that a scan returns.
  private static final int MAX_SCANNED_KEYS = 10_000;

  /// Maximum number of keys and ranges that a repeated run reads at its start.
  private static final int MAX_REPEATED_READS = 1000;

  private final StoreCalls calls;
  private final ClientLocks locks;
  private final ContendedKeys contended;
  private final TransactionTurn turn;

  /// The keys that earlier runs have written. A later run locks them first.
  private final Set<KeyRange> earlierWrites = new LinkedHashSet<>();

  /// The single keys that earlier runs have read.
  private final Set<KeyRange> earlierReads = new LinkedHashSet<>();

  /// Results of keys that the block has not asked for. They are true at the read point.
  private final Map<KeyRange, RangeResult> early = new HashMap<>();

  private final Map<KeyRange, ReadVersion> versions = new LinkedHashMap<>();

  /// The stores of all reads.
  private final Set<Store> stores = new HashSet<>();

  /// Not for sharded keyspaces: the shard of a key is known only after its read.
  private final Map<String, Long> revisions = new HashMap<>();

  private boolean outdated;

  /// The keys and ranges that this and earlier runs have asked for, also in a failed read.
  private final Set<KeyRange> asked = new LinkedHashSet<>();

  /// Whether all results come from one read under locks.
  private boolean exact;

  /// The result that the block has set in this run.
  private ByteString blockResult = ByteString.EMPTY;

  /// A store with revisions of its own: an etcd keyspace, or a shard of a sharded one.
  ///
  /// @param shard the id of the shard, or 0 if the keyspace has only one
  private record Store(String keyspace, long shard) {}

  StoreBackend(StoreCalls calls, ClientLocks locks, ContendedKeys contended, TransactionTurn turn) {
    this.calls = calls;
    this.locks = locks;
    this.contended = contended;
    this.turn = turn;
  }

  @Override
  public StoreBackend next(List<KeyRange> written) {
    var next = new StoreBackend(calls, locks, contended, turn);
    next.earlierWrites.addAll(earlierWrites);
    next.earlierWrites.addAll(written);
    next.earlierReads.addAll(earlierReads);
    versions.keySet().stream().filter(StoreBackend::isKey).forEach(next.earlierReads::add);
    next.asked.addAll(asked);
    contended.add(next.earlierWrites, next.earlierReads, System.nanoTime());
    return next;
  }

  /// Locks and reads the keys of earlier runs.
  @Override
  public void begin(boolean waited) {
    if (earlierWrites.isEmpty()
        && !asked.stream().allMatch(StoreBackend::isKey)
        && asked.size() <= MAX_REPEATED_READS) {
      readLocked(asked);
    } else {
      expect(earlierReads, locks.expect(earlierWrites, earlierReads));
    }
  }

  private static boolean isKey(KeyRange range) {
    return range.getRangeEnd().isEmpty();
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

  @Override
  public void adopt(Map<KeyRange, KeyValue> pairs) {
    asked.addAll(pairs.keySet());
    pairs.forEach((key, pair) -> {
      var result = RangeResult.newBuilder();
      note(key, (pair.getModRevision() > 0 ? result.addPairs(pair).setCount(1) : result).build());
    });
  }

  @Override
  public RuntimeException abandon() {
    outdated = true;
    return new TransactionConflictException();
  }

  @Override
  public void lock(KeyRange key) {
    var range = List.of(key);
    awaitTurn(range);
    boolean first = versions.isEmpty() && early.isEmpty();
    var reads = first ? range : List.<KeyRange>of();
    expect(reads, locks.lock(range, reads));
  }

  @Override
  public void setResult(ByteString result) {
    blockResult = result;
  }

  private void awaitTurn(List<KeyRange> keys) {
    for (var key : keys) {
      if (turn.beforeRead(key.getKeyspace(), key.getKey())) {
        early.clear();
      }
    }
  }

  @Override
  public List<KeyValue> read(List<KeyRange> keys) {
    awaitTurn(keys);
    if (versions.isEmpty() && early.isEmpty() && !locks.used()) {
      var likely = contended.find(keys.getFirst(), System.nanoTime());
      if (likely != null) {
        expect(likely.read(), locks.expect(likely.written(), likely.read()));
      }
    }
    return find(keys).stream().map(StoreBackend::pair).toList();
  }

  private static KeyValue pair(RangeResult result) {
    return result.getPairsCount() == 0 ? KeyValue.getDefaultInstance() : result.getPairs(0);
  }

  /// Returns the results of keys or ranges, if possible without a request.
  private List<RangeResult> find(List<KeyRange> ranges) {
    var results = new HashMap<KeyRange, RangeResult>();
    for (var range : ranges) {
      var known = early.remove(range);
      if (known != null) {
        note(range, known);
        results.put(range, known);
      }
    }
    var missing = ranges.stream().filter(range -> !results.containsKey(range)).toList();
    if (!missing.isEmpty()) {
      load(missing, results);
    }
    return ranges.stream().map(results::get).toList();
  }

  @Override
  public List<KeyValue> scan(KeyRange range) {
    var result = find(List.of(range)).get(0);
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

  @Override
  public void prefetch(List<KeyRange> ranges) {
    if (!early.keySet().containsAll(ranges)) {
      load(ranges, early);
    }
  }

  private void load(List<KeyRange> ranges, Map<KeyRange, RangeResult> results) {
    asked.addAll(ranges);
    exact = false;
    if (outdated) {
      throw abandon();
    }
    boolean first = versions.isEmpty();
    // A known keyspace often responds with a pair that needs no check.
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
      results.put(ranges.get(i), answer.getResults(i));
      // Only these keyspaces: the present revision of another one may be later than the read point.
      if (moved) {
        know(ranges.get(i), answer.getResults(i));
      }
    }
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
      throw abandon();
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
    if (isKey(range)) {
      version.setRevision(pair(result).getModRevision());
    } else {
      version.setRevision(result.getRevision()).addAllShards(result.getShardsList());
    }
    versions.put(range, version.build());
  }

  @Override
  public boolean isConflict(RuntimeException failure) {
    return calls.isConflict(failure);
  }

  @Override
  public boolean outdated() {
    return outdated;
  }

  /// Whether a result may have changed between two checks, and changed back: a key was missing each
  /// time, but existed in between. Only locks exclude this. The results of a single store need
  /// none, since they are checked together.
  private boolean mayHaveRecurred() {
    var all = versions.values();
    return stores.size() > 1
        && all.stream()
            .anyMatch(each -> each.getCount() == 0 || !each.getRange().getRangeEnd().isEmpty());
  }

  @Override
  public boolean readsAreConsistent() {
    return exact || !mayHaveRecurred();
  }

  @Override
  public boolean commit(List<Write> writes) {
    if (writes.isEmpty() && !mayHaveRecurred()) {
      return read(List.of(), true).getUnchanged();
    }
    var request =
        CommitRequest.newBuilder()
            .addAllValidate(versions.values())
            .addAllWrites(writes)
            .setResult(blockResult);
    return locks.commit(request);
  }
}
