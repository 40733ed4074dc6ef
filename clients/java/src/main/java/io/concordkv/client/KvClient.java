package io.concordkv.client;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.scan.CursorText;
import io.concordkv.client.internal.text.Utf8Text;
import io.concordkv.client.internal.transaction.AtomicAdds;
import io.concordkv.client.kv.AddOptions;
import io.concordkv.client.kv.KeyScan;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.etcdserverpb.CompactionResponse;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.DeleteRangeResponse;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.PutResponse;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.KeyedKVGrpc;
import io.concordkv.proto.v1.SnapshotReadResponse;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.WatchPosition;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Reads and writes keys. It is thread-safe.
///
/// A failed call throws a [ClientException]. Reads are retried on other members within the call
/// timeout. Each write has an idempotency key, and is resent until that timeout: it takes effect
/// once, and returns the result of that execution. After [ClientException.OutcomeUnknown], it may
/// have been applied, or may still be applied after a later read; [#withIdempotencyKey] asks again.
/// etcd has no such keys, so it never gets a second copy of a write.
///
/// An interrupt ends a blocking call with a [java.util.concurrent.CancellationException]. The
/// outcome of a write is then unknown, too.
public final class KvClient {
  private final CallRouter calls;
  private final KvRouting routing;

  KvClient(CallRouter calls) {
    this(calls, null);
  }

  private KvClient(CallRouter calls, @Nullable String idempotencyKey) {
    this.calls = calls;
    routing = new KvRouting(calls, idempotencyKey);
  }

  /// Returns a view with another time limit for each call. It has the same connections.
  public KvClient withCallTimeout(Duration timeout) {
    return new KvClient(calls.withCallTimeout(timeout), routing.key());
  }

  /// Returns a view for one put, delete, batch or add with this idempotency key. A repetition of
  /// the write returns the first result and changes nothing, also in another process. The cluster
  /// keeps a result for 24 hours. Keys belong to the keyspace and the user.
  ///
  /// Another write with the same key is rejected with `IDEMPOTENCY_KEY_REUSED`. With etcd, each
  /// write [is unsupported][ClientException.Rejected#isUnsupported]. Reads ignore the key, and
  /// `putAll` and `compact` throw [IllegalArgumentException].
  ///
  /// @param key names the write, such as the ID of an order, or is the key of an [unknown
  ///   outcome][ClientException.OutcomeUnknown#idempotencyKey]. Other keys must not start with
  ///   `concord.`
  /// @throws IllegalArgumentException unless the key has 1 to 255 bytes in UTF-8
  public KvClient withIdempotencyKey(String key) {
    return new KvClient(calls, WriteKeys.checked(key));
  }

  private void refuseKey(String call) {
    if (routing.key() != null) {
      throw new IllegalArgumentException(call + " does not accept an idempotency key");
    }
  }

  /// Returns the latest version of `key`, or an empty result if it does not exist. The read is
  /// linearizable.
  public Optional<KeyValue> get(ByteString key) {
    var answer = range(RangeRequest.newBuilder().setKey(key).build());
    return answer.getKvsList().stream().findFirst();
  }

  /// Returns the latest version of a UTF-8 key, or an empty result if it does not exist. The read
  /// is linearizable.
  public Optional<KeyValue> get(String key) {
    return get(Utf8Text.encode(key));
  }

  /// Returns the latest value of a key as text, or an empty result if the key does not exist.
  public Optional<String> getText(String key) {
    return get(key).map(pair -> pair.getValue().toStringUtf8());
  }

  /// Returns the latest values of several keys as text, [all as of one revision][#getAll]. Missing
  /// keys are omitted.
  public Map<String, String> getTexts(Collection<String> keys) {
    var texts = new LinkedHashMap<String, String>();
    getAll(keys.stream().map(Utf8Text::encode).toList())
        .forEach((key, pair) -> texts.put(key.toStringUtf8(), pair.getValue().toStringUtf8()));
    return texts;
  }

  /// Returns the latest pairs of several keys, all as of one revision. Missing keys are omitted. In
  /// a sharded keyspace, the pairs are as of one point in time.
  ///
  /// @param keys in an etcd keyspace at most 128, unless the servers raise `--max-txn-ops`
  public Map<ByteString, KeyValue> getAll(Collection<ByteString> keys) {
    return routing.getAll(keys);
  }

  /// Reads all pairs from `key` to before `end`, in pages. The read is linearizable within each
  /// shard; [#scanSnapshot] reads all shards at one point in time.
  ///
  /// @param end a zero byte: the range has no end
  public KeyScan scan(ByteString key, ByteString end) {
    return routing.scan(new PrefixRange(key, end));
  }

  /// Reads all pairs whose keys begin with `prefix`, in pages.
  public KeyScan scanPrefix(String prefix) {
    return routing.scan(PrefixRange.of(prefix));
  }

  /// Reads all pairs of a range in pages, from a snapshot: in a sharded keyspace, all shards are as
  /// of one point in time. Writers wait briefly while the snapshot is taken.
  ///
  /// @throws ClientException if a shard is unavailable
  public KeyScan scanSnapshot(PrefixRange range) {
    var count =
        RangeRequest.newBuilder()
            .setKey(range.key())
            .setRangeEnd(range.end())
            .setCountOnly(true)
            .build();
    return routing.scanAt(range, rangeSnapshot(count, List.of()).getCursorList());
  }

  /// Scans an earlier snapshot again, also one of another client.
  ///
  /// @param cursor the [KeyScan#cursorText] of that snapshot
  /// @throws IllegalArgumentException if the text is no such cursor
  /// @throws ClientException.Rejected with `COMPACTED` or `FOREIGN_SNAPSHOT` if the keyspace does
  ///   not have the snapshot
  public KeyScan scanSnapshot(PrefixRange range, String cursor) {
    return routing.scanAt(range, CursorText.positions(cursor));
  }

  /// Reads a range from a snapshot, as [#scanSnapshot] does, in one response.
  ///
  /// @param request without a revision, and not serializable
  /// @param cursor from an earlier response, to read the same snapshot. An empty list takes a new
  ///   snapshot
  public SnapshotReadResponse rangeSnapshot(RangeRequest request, List<WatchPosition> cursor) {
    return routing.rangeSnapshot(StoreGrpc.getSnapshotMethod(), request, cursor);
  }

  /// Creates a key or replaces its value, and detaches it from any lease. Returns when the write is
  /// committed; the response header has its revision.
  ///
  /// @throws ClientException.Rejected if the key is empty, the request is too large, or a
  ///   permission, quota or validator forbids the write
  /// @throws ClientException.OutcomeUnknown if the write was sent, but may or may not have been
  ///   applied
  public PutResponse put(ByteString key, ByteString value) {
    return put(PutRequest.newBuilder().setKey(key).setValue(value).build());
  }

  /// Creates a key or replaces its value, and detaches it from any lease. The strings are encoded
  /// as UTF-8.
  ///
  /// @throws ClientException.OutcomeUnknown if the write was sent, but may or may not have been
  ///   applied
  public PutResponse put(String key, String value) {
    return put(Utf8Text.encode(key), Utf8Text.encode(value));
  }

  /// Sends independent puts, up to 32 at a time, each to the shard of its key. They are not atomic:
  /// a failed put stops no other. The puts of one key are sent in their order, and no longer after
  /// one with an unknown outcome.
  ///
  /// @return one result for each put, in the same order
  /// @throws ClientException.PutsFailed with all results, if any put has failed
  public List<PutResult> putAll(List<PutRequest> puts) {
    refuseKey("putAll");
    return IndependentPuts.send(this, puts);
  }

  /// Sends [independent puts][#putAll(List)] of UTF-8 strings, and returns the results by key. The
  /// puts are not atomic.
  public Map<String, PutResult> putAll(Map<String, String> texts) {
    var puts = new LinkedHashMap<String, PutRequest>();
    texts.forEach((key, value) ->
        puts.put(key, new KvBatch().put(key, value).request().getSuccess(0).getRequestPut()));
    var results = putAll(List.copyOf(puts.values())).iterator();
    var byKey = new LinkedHashMap<String, PutResult>();
    puts.keySet().forEach(key -> byKey.put(key, results.next()));
    return byKey;
  }

  /// Atomically adds `delta` to the integer in a key, and returns the sum. The value is a signed
  /// 64-bit integer as decimal text; a missing key counts as 0. The key keeps its lease. It needs
  /// the permissions to read and to write.
  ///
  /// Without a response, the client resends the add for up to 2 minutes. It takes effect at most
  /// once.
  ///
  /// @throws IllegalArgumentException if the options are invalid
  /// @throws ClientException.Rejected with `NOT_AN_INTEGER`, `INTEGER_OVERFLOW` or `OUT_OF_BOUNDS`,
  ///   or with `ADD_TO_VALIDATED_KEY` if a validator checks the key. With etcd, it [is
  ///   unsupported][ClientException.Rejected#isUnsupported]
  /// @throws ClientException.OutcomeUnknown if the outcome or the sum is still unknown after that
  ///   time
  public long add(ByteString key, long delta, AddOptions options) {
    return new StoreClient(calls, routing.key()).add(AtomicAdds.of(key, delta, options));
  }

  /// Adds `delta` to the integer in a key, without bounds and expiry, and returns the sum.
  public long add(ByteString key, long delta) {
    return add(key, delta, AddOptions.DEFAULT);
  }

  /// [Atomically adds][#add(ByteString, long, AddOptions)] `delta` to the integer in a UTF-8 key,
  /// and returns the sum.
  public long add(String key, long delta, AddOptions options) {
    return add(Utf8Text.encode(key), delta, options);
  }

  /// Adds `delta` to the integer in a UTF-8 key, without bounds and expiry, and returns the sum.
  public long add(String key, long delta) {
    return add(key, delta, AddOptions.DEFAULT);
  }

  /// Short for an add whose only options are inclusive bounds for the sum.
  public long add(String key, long delta, long min, long max) {
    return add(key, delta, AddOptions.DEFAULT.withMin(min).withMax(max));
  }

  /// Short for an add whose only option is [a time to live][AddOptions#withTimeToLive].
  public long add(String key, long delta, Duration timeToLive) {
    return add(key, delta, AddOptions.DEFAULT.withTimeToLive(timeToLive));
  }

  ClientException aborted(String reason) {
    return calls.aborted(reason);
  }

  /// Sets a key that the cluster deletes after `timeToLive`, unless another put replaces it. This
  /// grants a lease, so it costs two writes.
  ///
  /// @param timeToLive rounded up to seconds; the cluster may grant more
  /// @throws IllegalArgumentException if `timeToLive` is not positive
  /// @throws ClientException.OutcomeUnknown if the write was sent, but may or may not have been
  ///   applied
  public PutResponse put(ByteString key, ByteString value, Duration timeToLive) {
    return put(PutRequest.newBuilder().setKey(key).setValue(value).build(), timeToLive);
  }

  /// Sends a put whose key the cluster deletes after `timeToLive`. The request must have no lease,
  /// because this call grants one.
  public PutResponse put(PutRequest request, Duration timeToLive) {
    if (request.getLease() != 0 || request.getIgnoreLease()) {
      throw new IllegalArgumentException("a put with a time to live gets a lease of its own");
    }
    try {
      return new LeaseClient(calls)
          .expiring(timeToLive, id -> put(request.toBuilder().setLease(id).build()));
    } catch (ClientException failure) {
      var key = routing.key();
      throw key == null
          ? failure
          : new KeyedWrite.Key(key, true).keepUnknown(failure, calls.preferred());
    }
  }

  /// Sets a key that the cluster deletes after `timeToLive`, unless another put replaces it. The
  /// strings are encoded as UTF-8.
  public PutResponse put(String key, String value, Duration timeToLive) {
    return put(Utf8Text.encode(key), Utf8Text.encode(value), timeToLive);
  }

  /// Reads a key or range in one response. The read is linearizable unless the request is
  /// `serializable`. Use [#scan(ByteString, ByteString)] for large ranges.
  ///
  /// @throws ClientException.Rejected with `COMPACTED` or `FUTURE_REVISION` if the requested
  ///   revision is not available
  public RangeResponse range(RangeRequest request) {
    return CallRouter.await(rangeAsync(request));
  }

  /// [Reads a key or range][#range(RangeRequest)] without blocking. If the call fails, the future
  /// completes exceptionally.
  public CompletableFuture<RangeResponse> rangeAsync(RangeRequest request) {
    return routing.range(KVGrpc.getRangeMethod(), request);
  }

  /// Returns a version of `key` that reflects all writes acknowledged more than `maxStaleness` ago.
  /// A member can usually respond without contacting the leader.
  ///
  /// @throws IllegalArgumentException if `maxStaleness` is negative
  public Optional<KeyValue> get(String key, Duration maxStaleness) {
    return range(RangeRequest.newBuilder().setKey(Utf8Text.encode(key)).build(), maxStaleness)
        .getKvsList()
        .stream()
        .findFirst();
  }

  /// Reads a range that reflects all writes acknowledged more than `maxStaleness` ago. The bound
  /// replaces the field `serializable`.
  public RangeResponse range(RangeRequest request, Duration maxStaleness) {
    return CallRouter.await(rangeAsync(request, maxStaleness));
  }

  /// Reads a range [with bounded staleness][#range(RangeRequest, Duration)], without blocking. If
  /// the call fails, the future completes exceptionally.
  public CompletableFuture<RangeResponse> rangeAsync(RangeRequest request, Duration maxStaleness) {
    return routing.range(request, maxStaleness);
  }

  /// Creates a key or replaces its value, with options such as a lease or returning the previous
  /// value.
  ///
  /// @throws ClientException.Rejected with `LEASE_NOT_FOUND` if the lease has expired
  /// @throws ClientException.OutcomeUnknown if the write was sent, but may or may not have been
  ///   applied
  public PutResponse put(PutRequest request) {
    return KeyedWrite.await(putAsync(request));
  }

  /// [Sends a put][#put(PutRequest)] without blocking. If the call fails, the future completes
  /// exceptionally.
  public CompletableFuture<PutResponse> putAsync(PutRequest request) {
    return routing.write(
        KVGrpc.getPutMethod(),
        KeyedKVGrpc.getPutMethod(),
        request,
        () -> calls.shards().route(request.getKey(), ByteString.EMPTY),
        PutResponse::getHeader);
  }

  /// Deletes a key. A missing key is not an error: the response then counts 0 deleted keys.
  ///
  /// @throws ClientException.OutcomeUnknown if the write was sent, but may or may not have been
  ///   applied
  public DeleteRangeResponse delete(ByteString key) {
    return delete(DeleteRangeRequest.newBuilder().setKey(key).build());
  }

  /// Deletes a UTF-8 key. A missing key is not an error: the response then counts 0 deleted keys.
  public DeleteRangeResponse delete(String key) {
    return delete(Utf8Text.encode(key));
  }

  /// Deletes all keys that begin with `prefix`, as [#delete(DeleteRangeRequest)] does. An empty
  /// prefix deletes every key.
  ///
  /// @throws ClientException.OutcomeUnknown if the write was sent, but may or may not have been
  ///   applied
  public DeleteRangeResponse deletePrefix(String prefix) {
    var range = PrefixRange.of(prefix);
    return delete(
        DeleteRangeRequest.newBuilder().setKey(range.key()).setRangeEnd(range.end()).build());
  }

  /// Deletes a key or range. The deletion is atomic within a shard. If the range spans shards, a
  /// failed call may have deleted the keys of some of them.
  ///
  /// @throws ClientException.OutcomeUnknown if the write was sent, but may or may not have been
  ///   applied
  public DeleteRangeResponse delete(DeleteRangeRequest request) {
    return KeyedWrite.await(deleteAsync(request));
  }

  /// [Deletes a key or range][#delete(DeleteRangeRequest)] without blocking. If the call fails, the
  /// future completes exceptionally.
  public CompletableFuture<DeleteRangeResponse> deleteAsync(DeleteRangeRequest request) {
    return routing.write(
        KVGrpc.getDeleteRangeMethod(),
        KeyedKVGrpc.getDeleteRangeMethod(),
        request,
        () -> calls.shards().route(request.getKey(), request.getRangeEnd()),
        DeleteRangeResponse::getHeader);
  }

  /// Atomically evaluates the comparisons and executes the success or failure branch. A false
  /// comparison is not an error: check `getSucceeded()`. A transaction with writes is executed at
  /// most once.
  ///
  /// @throws ClientException.Rejected if a branch has too many operations or writes a key twice, or
  ///   the keys are in several shards
  /// @throws ClientException.OutcomeUnknown if the write was sent, but may or may not have been
  ///   applied
  public TxnResponse txn(TxnRequest request) {
    return KeyedWrite.await(txnAsync(request));
  }

  /// [Executes a transaction][#txn(TxnRequest)] without blocking. If the call fails, the future
  /// completes exceptionally.
  public CompletableFuture<TxnResponse> txnAsync(TxnRequest request) {
    return routing.txn(request);
  }

  /// Executes a batch atomically, as [#txn(TxnRequest)] does. `getSucceeded()` tells whether all
  /// its conditions were true.
  ///
  /// @throws ClientException.OutcomeUnknown if the write was sent, but may or may not have been
  ///   applied
  public TxnResponse txn(KvBatch batch) {
    return txn(batch.request());
  }

  /// [Executes a batch][#txn(KvBatch)] without blocking. If the call fails, the future completes
  /// exceptionally.
  public CompletableFuture<TxnResponse> txnAsync(KvBatch batch) {
    return txnAsync(batch.request());
  }

  /// Discards the history before a revision. Reads and watches at earlier revisions then fail.
  ///
  /// @throws ClientException.Rejected if the revision is already compacted or in the future, or the
  ///   keyspace is sharded
  /// @throws ClientException.OutcomeUnknown if the write was sent, but may or may not have been
  ///   applied
  public CompactionResponse compact(CompactionRequest request) {
    return CallRouter.await(compactAsync(request));
  }

  /// Discards the history before a revision, without blocking. If the call fails, the future
  /// completes exceptionally.
  public CompletableFuture<CompactionResponse> compactAsync(CompactionRequest request) {
    refuseKey("compact");
    return calls.write(KVGrpc.getCompactMethod(), request);
  }
}
