package io.concordkv.client.transaction;

import static io.concordkv.client.transaction.ClientTransaction.MAX_SCANNED_KEYS;

import com.google.protobuf.ByteString;
import io.concordkv.client.kv.TransactionTurn;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.RangeResult;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.ReadResponse;
import io.concordkv.proto.v1.ReadVersion;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// The reads of one run of a [ClientTransaction], without its writes.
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
final class TransactionReads {
  /// Maximum number of keys and ranges that a repeated run reads at its start.
  private static final int MAX_REPEATED_READS = 1000;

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

  private boolean outdated;

  /// The keys and ranges that this run has asked for, also in a read that failed.
  private final Set<KeyRange> asked = new LinkedHashSet<>();

  /// Whether all results come from one read under locks.
  private boolean exact;

  /// A store with revisions of its own: an etcd keyspace, or a shard of a sharded one.
  ///
  /// @param shard 0: the only one
  private record Store(String keyspace, long shard) {}

  TransactionReads(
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

  /// Returns the exception that ends this run, after which the block runs again.
  RuntimeException abandon() {
    outdated = true;
    return new TransactionConflictException();
  }

  void lock(String keyspace, ByteString key) {
    var range = List.of(single(keyspace, key));
    awaitTurn(range);
    boolean first = versions.isEmpty() && early.isEmpty() && isolation.checksReads();
    var reads = first ? range : List.<KeyRange>of();
    expect(reads, locks.lock(range, reads));
  }

  private void awaitTurn(List<KeyRange> keys) {
    for (var key : keys) {
      if (turn.beforeRead(key.getKeyspace(), key.getKey())) {
        early.clear();
      }
    }
  }

  /// Finds the pairs of single keys, if possible without a request.
  void find(List<KeyRange> keys) {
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

  /// Reads `ranges` in one request, unless all are known.
  void fetch(Set<KeyRange> ranges) {
    if (!early.keySet().containsAll(ranges)) {
      var results = load(List.copyOf(ranges)).iterator();
      ranges.forEach(range -> early.put(range, results.next()));
    }
  }

  static KeyRange single(String keyspace, ByteString key) {
    return KeyRange.newBuilder().setKeyspace(keyspace).setKey(key).build();
  }

  static KeyRange range(String keyspace, ByteString key, ByteString end) {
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

  /// The single keys that this run has read, in this order.
  List<KeyRange> keys() {
    return versions.keySet().stream().filter(range -> range.getRangeEnd().isEmpty()).toList();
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

  /// Whether the reads are true at one point in time even without a commit.
  boolean areConsistent() {
    return exact || !mayHaveRecurred();
  }

  /// Whether the block has read this single key.
  boolean has(KeyRange key) {
    return pairs.containsKey(key);
  }

  /// The version of each key and range that the block has read.
  Collection<ReadVersion> versions() {
    return versions.values();
  }
}
