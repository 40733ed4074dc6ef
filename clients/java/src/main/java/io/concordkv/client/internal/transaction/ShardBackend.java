package io.concordkv.client.internal.transaction;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.failure.ErrorNames;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.ReadVersion;
import io.concordkv.proto.v1.Write;
import io.grpc.Status;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;

/// The backend of a run that stays in one shard of the client's keyspace. It needs no setting, and
/// reads with etcd's `Txn`.
///
/// In an etcd keyspace, it commits with `Store/Commit`. The fallback is `Txn`: etcd has nothing
/// else, release 1.2 may ask for the setting `transactions`, and a raised `--max-txn-ops` can
/// permit more than the limits of a commit. In a sharded keyspace, `Txn` keeps the commit in the
/// shard of the reads. A failed one returns their current pairs, so the next run often needs no
/// read.
final class ShardBackend implements TransactionBackend {
  /// The keys of a request are in several shards. It was not executed.
  static final class SpansShards extends RuntimeException {
    SpansShards() {
      super(null, null, false, false);
    }
  }

  /// The default of `--max-txn-ops`.
  private static final int MAX_BATCHED_READS = 128;

  /// Maximum number of reads, conditions and writes in `Store/Commit`. A scan or an add counts as
  /// two.
  private static final int MAX_COMMIT_OPERATIONS = 1024;

  private final TransactionRoute route;
  private final TransactionTurn turn;

  /// Pairs that were loaded in advance. A pair joins `reads` when the block uses it.
  private final Map<KeyRange, KeyValue> fetched = new HashMap<>();

  private final Map<KeyRange, KeyValue> reads = new TreeMap<>(TransactionRun.ORDER);

  /// The pairs of each scanned range, as of `revision`.
  private final Map<KeyRange, List<KeyValue>> scans = new HashMap<>();

  /// All reads and scans, for `Store/Commit`. A scan counts once, whatever it has found.
  private final Map<KeyRange, ReadVersion> versions = new LinkedHashMap<>();

  /// The rejection after which this transaction commits with `Txn`; null if there was none.
  private @Nullable RuntimeException storeRefusal;

  /// The revision of the first read, or 0 before it.
  private long revision;

  /// A key of the shard that has this revision, or null if none was read.
  private @Nullable KeyRange anchor;

  private boolean outdated;

  /// The response of the commit, if its conditions were false.
  private @Nullable TxnResponse conflict;

  ShardBackend(TransactionRoute route, TransactionTurn turn) {
    this.route = route;
    this.turn = turn;
  }

  @Override
  public void begin(boolean waited) {
    if (waited) {
      fetched.clear();
      revision = 0;
      anchor = null;
    }
  }

  @Override
  public List<KeyValue> read(List<KeyRange> keys) {
    fetch(keys);
    keys.forEach(key -> reads.put(key, Objects.requireNonNull(fetched.remove(key))));
    var pairs = keys.stream().map(reads::get).toList();
    for (int i = 0; i < keys.size(); i++) {
      var pair = pairs.get(i);
      noteVersion(keys.get(i), pair.getModRevision() == 0 ? List.of() : List.of(pair));
    }
    return pairs;
  }

  private void noteVersion(KeyRange range, List<KeyValue> pairs) {
    var version = ReadVersion.newBuilder().setRange(range).setCount(pairs.size());
    if (!range.getRangeEnd().isEmpty()) {
      version.setRevision(revision);
    } else if (!pairs.isEmpty()) {
      version.setRevision(pairs.get(0).getModRevision());
    }
    versions.putIfAbsent(range, version.build());
  }

  private void fetch(List<KeyRange> keys) {
    var missing = keys.stream().filter(key -> !fetched.containsKey(key)).toList();
    missing.forEach(key -> turn.beforeRead("", key.getKey()));
    batches(missing).forEach(batch -> note(batch, load(batch)));
  }

  /// Whether the commit goes to `Store`, and so can carry adds. A client learns this from its first
  /// response.
  boolean usesStore() {
    return storeRefusal == null && route.hasStore() && !route.sharded();
  }

  /// Whether the keyspace is sharded. A client learns this from its first response, so this may
  /// load `keys` in advance.
  boolean isSharded(List<KeyRange> keys) {
    try {
      if (!route.sharded()) {
        fetch(keys);
      }
      return route.sharded();
    } catch (SpansShards refused) {
      return true;
    }
  }

  @Override
  public List<KeyValue> scan(KeyRange range) {
    prefetch(List.of(range));
    return Objects.requireNonNull(scans.get(range));
  }

  @Override
  public void prefetch(List<KeyRange> ranges) {
    var missing = ranges.stream().filter(range -> !scans.containsKey(range)).toList();
    for (var batch : batches(missing)) {
      var response = load(batch);
      for (int i = 0; i < batch.size(); i++) {
        var range = batch.get(i);
        start(range, response);
        var pairs = response.getResponses(i).getResponseRange().getKvsList();
        scans.put(range, pairs);
        noteVersion(range, pairs);
        // The comparison of a range does not notice deletions.
        pairs.forEach(pair -> reads.putIfAbsent(TransactionRun.key("", pair.getKey()), pair));
      }
    }
  }

  private static List<List<KeyRange>> batches(List<KeyRange> ranges) {
    return ranges.stream().gather(Gatherers.windowFixed(MAX_BATCHED_READS)).toList();
  }

  private TxnResponse load(List<KeyRange> ranges) {
    var request = TxnRequest.newBuilder();
    ranges.forEach(each -> request.addSuccess(range(each, revision)));
    if (anchor != null) {
      // This branch never runs. With it, no other shard accepts the revision of the first read.
      request.addFailure(range(anchor.toBuilder().clearRangeEnd().build(), 0));
    }
    try {
      return route.send(request.build()).orElseThrow(SpansShards::new);
    } catch (RuntimeException failure) {
      outdated |= revision > 0 && ErrorNames.of(failure).equals("COMPACTED");
      throw failure;
    }
  }

  private void start(KeyRange first, TxnResponse response) {
    if (revision == 0) {
      revision = response.getHeader().getRevision();
      anchor = first;
    }
  }

  private void note(List<KeyRange> keys, TxnResponse response) {
    for (int i = 0; i < keys.size(); i++) {
      start(keys.get(i), response);
      var found = response.getResponses(i).getResponseRange();
      fetched.put(
          keys.get(i), found.getKvsCount() > 0 ? found.getKvs(0) : KeyValue.getDefaultInstance());
    }
  }

  /// Passes the reads to the backend with which the run continues. A scan's revision belongs to a
  /// shard that may have been split, so that backend repeats each scan. If one fails or finds other
  /// pairs, the block runs again.
  void transferTo(Spanning spanning) {
    if (outdated) {
      throw spanning.abandon();
    }
    var unscanned = new LinkedHashMap<>(reads);
    for (var scan : scans.values()) {
      scan.forEach(pair -> unscanned.remove(TransactionRun.key("", pair.getKey()), pair));
    }
    spanning.adopt(unscanned);
    if (!hasSameScans(spanning)) {
      throw spanning.abandon();
    }
  }

  private boolean hasSameScans(Spanning spanning) {
    try {
      return scans.entrySet().stream()
          .allMatch(each -> spanning.scan(each.getKey()).equals(each.getValue()));
    } catch (RuntimeException failure) {
      // The next run meets the failure in its own scan, if it lasts.
      return false;
    }
  }

  @Override
  public boolean outdated() {
    return outdated;
  }

  @Override
  public boolean readsAreConsistent() {
    return true;
  }

  @Override
  public boolean isConflict(RuntimeException failure) {
    return route.hasStore() && !route.sharded() && route.isConflict(failure);
  }

  @Override
  public boolean commit(List<Write> writes) {
    // The client may have moved to another member since it has chosen to send the adds.
    if (usesStore() || writes.stream().anyMatch(write -> keyOfPutOrDelete(write).isEmpty())) {
      return commitInStore(writes);
    }
    try {
      return commitTxn(writes);
    } catch (RuntimeException failure) {
      if (!Set.of("TOO_MANY_OPERATIONS", "REQUEST_TOO_LARGE").contains(ErrorNames.of(failure))) {
        throw failure;
      } else if (usesStore()) {
        // This was the first request of the client.
        return commitInStore(writes);
      }
      throw storeRefusal != null && exceedsLimits(storeRefusal) ? storeRefusal : failure;
    }
  }

  private static boolean exceedsLimits(RuntimeException failure) {
    return Set.of("TRANSACTION_LIMIT", "TRANSACTION_TOO_LARGE", "TRANSACTION_RANGE_TOO_LARGE")
        .contains(ErrorNames.of(failure));
  }

  private boolean commitInStore(List<Write> writes) {
    var request = CommitRequest.newBuilder().addAllValidate(versions.values()).addAllWrites(writes);
    // Without these conditions, the commit is still serializable, as it is across shards.
    if (request.getValidateCount() + scans.size() + 2 * writes.size() <= MAX_COMMIT_OPERATIONS) {
      unreadWrites(writes).forEach(each -> request.addConditionsBuilder().setCompare(each));
    }
    try {
      return route.commit(request.build()).getCommitted();
    } catch (RuntimeException failure) {
      if (Status.fromThrowable(failure).getCode() == Status.Code.UNIMPLEMENTED
          || ErrorNames.of(failure).equals("KEYSPACE_WITHOUT_TRANSACTIONS")) {
        route.avoidStore();
      } else if (!exceedsLimits(failure)) {
        throw failure;
      }
      storeRefusal = failure;
      return false;
    }
  }

  /// The conditions that no other client has written the keys which the run writes without a read.
  private List<Compare> unreadWrites(List<Write> writes) {
    if (revision == 0 || versions.isEmpty()) {
      return List.of();
    }
    return writes.stream()
        .flatMap(write -> keyOfPutOrDelete(write).stream())
        .filter(key -> !reads.containsKey(TransactionRun.key("", key)))
        .map(key -> notWrittenSince(key, ByteString.EMPTY, revision))
        .toList();
  }

  private static Optional<ByteString> keyOfPutOrDelete(Write write) {
    return write.hasPut()
        ? Optional.of(write.getPut().getKey())
        : write.hasDeleteRange() ? Optional.of(write.getDeleteRange().getKey()) : Optional.empty();
  }

  private boolean commitTxn(List<Write> writes) {
    var request = TxnRequest.newBuilder();
    reads.forEach((key, pair) ->
        request.addCompare(AtomicAdds.unchanged(key.getKey(), pair)).addFailure(range(key, 0)));
    for (var range : scans.keySet()) {
      request.addCompare(notWrittenSince(range.getKey(), range.getRangeEnd(), revision));
    }
    request.addAllCompare(unreadWrites(writes));
    for (var write : writes) {
      request.addSuccess(
          write.hasPut()
              ? RequestOp.newBuilder().setRequestPut(write.getPut())
              : RequestOp.newBuilder().setRequestDeleteRange(write.getDeleteRange()));
    }
    var response = route.send(request.build()).orElseThrow(SpansShards::new);
    conflict = response.getSucceeded() ? null : response;
    return conflict == null;
  }

  @Override
  public ShardBackend next(List<KeyRange> written) {
    var next = new ShardBackend(route, turn);
    next.storeRefusal = storeRefusal;
    if (conflict != null) {
      next.note(List.copyOf(reads.keySet()), conflict);
    }
    return next;
  }

  /// @param revision the revision to read, or 0 for the latest
  private static RequestOp range(KeyRange range, long revision) {
    var request = RangeRequest.newBuilder().setKey(range.getKey()).setRangeEnd(range.getRangeEnd());
    return RequestOp.newBuilder().setRequestRange(request.setRevision(revision)).build();
  }

  private static Compare notWrittenSince(ByteString key, ByteString end, long revision) {
    return Compare.newBuilder()
        .setKey(key)
        .setRangeEnd(end)
        .setTarget(Compare.CompareTarget.MOD)
        .setResult(Compare.CompareResult.LESS)
        .setModRevision(revision + 1)
        .build();
  }
}
