package io.concordkv.client;

import com.google.protobuf.ByteString;
import io.concordkv.client.kv.KeyScan;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.KeyedKVGrpc;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.SnapshotReadRequest;
import io.concordkv.proto.v1.SnapshotReadResponse;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.WatchPosition;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoUtils;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Chooses the requests and the shard for the calls of [KvClient]. Both depend on whether the
/// keyspace is sharded, which a client learns from its first response.
///
/// @param key the application's idempotency key for writes, or null if each write gets a generated
///   one
record KvRouting(CallRouter calls, @Nullable String key) {
  /// Nesting limit of messages in a response. It suffices for 256 nested transactions, the maximum
  /// of a server. The default is 100.
  private static final int MAX_DEPTH = 1_000;

  private static final MethodDescriptor<TxnRequest, TxnResponse> TXN =
      nested(KVGrpc.getTxnMethod());
  private static final MethodDescriptor<TxnRequest, TxnResponse> KEYED_TXN =
      nested(KeyedKVGrpc.getTxnMethod());

  private static final Metadata.Key<String> MAX_STALENESS =
      Metadata.Key.of("concord-max-staleness", Metadata.ASCII_STRING_MARSHALLER);

  private static MethodDescriptor<TxnRequest, TxnResponse> nested(
      MethodDescriptor<TxnRequest, TxnResponse> method) {
    return method.toBuilder()
        .setResponseMarshaller(
            ProtoUtils.marshallerWithRecursionLimit(TxnResponse.getDefaultInstance(), MAX_DEPTH))
        .build();
  }

  Map<ByteString, KeyValue> getAll(Collection<ByteString> keys) {
    var batch = new KvBatch();
    keys.stream().distinct().forEach(batch::get);
    var pairs = new LinkedHashMap<ByteString, KeyValue>();
    try {
      if (!calls.shards().sharded()) {
        for (var answer : CallRouter.await(txn(batch.request())).getResponsesList()) {
          answer.getResponseRange().getKvsList().forEach(pair -> pairs.put(pair.getKey(), pair));
        }
        return pairs;
      }
    } catch (ClientException.Rejected refused) {
      // The response to the first call shows that the keyspace is sharded.
      if (!calls.shards().sharded() && !refused.errorName().equals("KEYSPACE_IS_SHARDED")) {
        throw refused.errorName().equals("TOO_MANY_OPERATIONS")
            ? refused.withAdvice("read at most 128 keys at once, or raise --max-txn-ops")
            : refused;
      }
    }
    var request = ReadRequest.newBuilder();
    keys.stream().distinct().forEach(each -> request.addRanges(KeyRange.newBuilder().setKey(each)));
    for (var result : new StoreClient(calls).read(request.build()).getResultsList()) {
      result.getPairsList().forEach(pair -> pairs.put(pair.getKey(), pair));
    }
    return pairs;
  }

  KeyScan scanAt(PrefixRange range, List<WatchPosition> cursor) {
    return new KeyScan(
        page ->
            rangeSnapshot(
                    ScanMethods.forPage(StoreGrpc.getSnapshotMethod(), page),
                    page.toBuilder().clearRevision().build(),
                    cursor)
                .getRange(),
        range,
        cursor,
        calls.shards()::sharded);
  }

  SnapshotReadResponse rangeSnapshot(
      MethodDescriptor<SnapshotReadRequest, SnapshotReadResponse> method,
      RangeRequest request,
      List<WatchPosition> cursor) {
    var read = SnapshotReadRequest.newBuilder().setRange(request).addAllCursor(cursor).build();
    return calls.awaitRead(method, read);
  }

  KeyScan scan(PrefixRange range) {
    if (!calls.shards().sharded()) {
      var history = new AtomicReference<>("");
      var scan =
          new KeyScan(
              page ->
                  CallRouter.await(
                      range(
                          ScanMethods.forPage(KVGrpc.getRangeMethod(), page, history::set), page)),
              history::get,
              range);
      // The first response shows whether the keyspace is sharded.
      if (!calls.shards().sharded()) {
        return scan;
      }
    }
    return calls.shards().scan(range, calls);
  }

  CompletableFuture<RangeResponse> range(
      MethodDescriptor<RangeRequest, RangeResponse> method, RangeRequest request) {
    return send(
        method,
        request,
        request.getSerializable() ? CallKind.LOCAL_READ : CallKind.READ,
        () -> calls.shards().route(request.getKey(), request.getRangeEnd()),
        RangeResponse::getHeader);
  }

  CompletableFuture<RangeResponse> range(RangeRequest request, Duration maxStaleness) {
    if (maxStaleness.isNegative()) {
      throw new IllegalArgumentException("the maximum staleness is negative: " + maxStaleness);
    }
    var header = new Metadata();
    header.put(MAX_STALENESS, maxStaleness.toMillis() + "ms");
    var bounded = request.toBuilder().setSerializable(false).build();
    var shard = calls.shards().route(request.getKey(), request.getRangeEnd());
    return shard == null
        ? calls.call(KVGrpc.getRangeMethod(), bounded, CallKind.LOCAL_READ, calls, header)
        : shard.send(
            calls,
            KVGrpc.getRangeMethod(),
            bounded,
            CallKind.LOCAL_READ,
            RangeResponse::getHeader,
            header);
  }

  CompletableFuture<TxnResponse> txn(TxnRequest request) {
    Supplier<@Nullable ShardRoute> route = () -> calls.shards().route(request);
    return onlyReads(request)
        ? send(TXN, request, CallKind.READ, route, TxnResponse::getHeader)
        : write(TXN, KEYED_TXN, request, route, TxnResponse::getHeader);
  }

  /// Sends a write with an idempotency key.
  ///
  /// @param plain the method of a first request with a generated key
  /// @param keyed the method of all other requests
  <Q, A> CompletableFuture<A> write(
      MethodDescriptor<Q, A> plain,
      MethodDescriptor<Q, A> keyed,
      Q request,
      Supplier<@Nullable ShardRoute> route,
      Function<A, ResponseHeader> headers) {
    KeyedWrite.Sender<A> sender =
        (view, ageMillis) ->
            new KvRouting(view, null)
                .send(
                    key == null && ageMillis == 0 ? plain : keyed,
                    request,
                    CallKind.WRITE,
                    route,
                    headers);
    if (key != null) {
      return write(new KeyedWrite.Key(key, true), sender, () -> {});
    }
    var generated = calls.keys().acquire();
    return write(
        new KeyedWrite.Key(generated.text(), false), sender, () -> calls.keys().release(generated));
  }

  private <A> CompletableFuture<A> write(
      KeyedWrite.Key used, KeyedWrite.Sender<A> sender, Runnable resolved) {
    var limit = calls.options().callTimeout();
    return new KeyedWrite<>(calls, used, limit, ClientException.Rejected::isTemporary, sender)
        .start(resolved);
  }

  private static boolean onlyReads(TxnRequest request) {
    return Stream.of(request.getSuccessList(), request.getFailureList())
        .flatMap(List::stream)
        .allMatch(operation ->
            operation.hasRequestRange()
                || (operation.hasRequestTxn() && onlyReads(operation.getRequestTxn())));
  }

  /// @param route returns the shard that has all keys of the request, or null if any member serves
  ///   it
  private <Q, A> CompletableFuture<A> send(
      MethodDescriptor<Q, A> method,
      Q request,
      CallKind kind,
      Supplier<@Nullable ShardRoute> route,
      Function<A, ResponseHeader> headers) {
    var routes = calls.shards().awaitedByBurst();
    if (routes == null) {
      return sendNow(method, request, kind, route.get(), headers);
    }
    return CallRouter.relay(
        calls
            .untilDeadline(routes)
            .thenCompose(loaded -> sendNow(method, request, kind, route.get(), headers)),
        new CompletableFuture<>());
  }

  private <Q, A> CompletableFuture<A> sendNow(
      MethodDescriptor<Q, A> method,
      Q request,
      CallKind kind,
      @Nullable ShardRoute shard,
      Function<A, ResponseHeader> headers) {
    return shard == null
        ? calls.call(method, request, kind, calls)
        : shard.send(calls, method, request, kind, headers);
  }
}
