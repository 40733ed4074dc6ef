package io.concordkv.server.rpc;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.OpenStreams;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.spec.EtcdMethods;
import io.concordkv.edge.spec.KeyedMethods;
import io.concordkv.edge.wire.AnswerHeaders;
import io.concordkv.edge.wire.IdempotencyHeaders;
import io.concordkv.edge.wire.KvAnswers;
import io.concordkv.edge.wire.KvRequests;
import io.concordkv.edge.wire.RequestChecks;
import io.concordkv.edge.wire.RequestLimits;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.EtcdStore;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.IdempotencyKey;
import io.concordkv.node.api.Reply;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.etcdserverpb.CompactionResponse;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.DeleteRangeResponse;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.PutResponse;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.v1.BindKeyRequest;
import io.concordkv.proto.v1.BindKeyResponse;
import io.concordkv.server.plugin.WriteValidation;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.function.Consumer;

/// Reads, writes and compaction.
final class KvService {
  private final EtcdStore store;
  private final RequestLimits limits;
  private final OpenStreams streams;
  private final WriteValidation validation;
  private final KeyBinder binder;

  /// Runs a write with a chosen key after its keyspace has bound that key.
  interface KeyBinder {
    /// For a keyspace with one shard, which knows all uses of a key.
    KeyBinder NONE = (_, _, _, reply, write) -> write.accept(reply);

    /// @param write gets the reply that it must complete instead of `reply`
    void bind(
        IdempotencyKey key,
        Mutation mutation,
        UnaryCall<?> call,
        Reply<Answer<Result>> reply,
        Consumer<Reply<Answer<Result>>> write);
  }

  KvService(
      EtcdStore store,
      RequestLimits limits,
      OpenStreams streams,
      WriteValidation validation,
      KeyBinder binder) {
    this.binder = binder;
    this.store = store;
    this.streams = streams;
    this.validation = validation;
    this.limits = limits;
  }

  ServerServiceDefinition bind(ServiceBuilder service) {
    return service.unary(EtcdMethods.RANGE, this::range).stream(
            EtcdMethods.RANGE_STREAM,
            (call, headers) -> new RangeStreamCall(call, headers, store, streams).begin())
        .unary(EtcdMethods.PUT, this::put)
        .unary(EtcdMethods.DELETE_RANGE, this::delete)
        .unary(EtcdMethods.TXN, this::txn)
        .unary(EtcdMethods.COMPACT, this::compact)
        .build();
  }

  ServerServiceDefinition bindKeyed(ServiceBuilder service) {
    return service
        .unary(KeyedMethods.PUT, this::put)
        .unary(KeyedMethods.DELETE_RANGE, this::delete)
        .unary(KeyedMethods.TXN, this::txn)
        .unary(KeyedMethods.BIND_KEY, this::bindKey)
        .build();
  }

  private void write(Mutation mutation, UnaryCall<?> call, Reply<Answer<Result>> reply) {
    var key = call.idempotencyKey();
    if (key != null && key.isChosen()) {
      binder.bind(key, mutation, call, reply, bound -> store.write(mutation, bound));
    } else {
      store.write(mutation, reply);
    }
  }

  private void bindKey(BindKeyRequest request, UnaryCall<BindKeyResponse> call) {
    call.useKey(IdempotencyHeaders.binding(request));
    store.write(
        new Operation.GuardedCommit(List.of(), List.of(), List.of()),
        call.reply(_ -> BindKeyResponse.getDefaultInstance()));
  }

  private void range(RangeRequest request, UnaryCall<RangeResponse> call) {
    RequestChecks.check(request);
    call.acceptStaleness();
    store.range(
        KvRequests.range(request),
        request.getSerializable(),
        reply(
            call,
            (answer, deleted) ->
                withDeleted(request, KvAnswers.range(header(answer), answer.value()), deleted)));
  }

  private static RangeResponse withDeleted(
      RangeRequest request, RangeResponse response, long revision) {
    return request.getWithDeleted()
        ? response.toBuilder().setDeletedCreateRevision(revision).build()
        : response;
  }

  private static TxnResponse withDeleted(TxnRequest request, TxnResponse response, long revision) {
    TxnResponse.Builder changed = null;
    for (int i = 0; response.getSucceeded() && i < request.getSuccessCount(); i++) {
      if (request.getSuccess(i).getRequestRange().getWithDeleted()) {
        changed = changed == null ? response.toBuilder() : changed;
        changed.getResponsesBuilder(i).getResponseRangeBuilder().setDeletedCreateRevision(revision);
      }
    }
    return changed == null ? response : changed.build();
  }

  private void put(PutRequest request, UnaryCall<PutResponse> call) {
    RequestChecks.check(request, limits.keyBytes());
    checkWrite(call);
    validation.admit(
        request,
        call,
        () ->
            write(
                KvRequests.put(request),
                call,
                reply(
                    call,
                    (answer, _) ->
                        KvAnswers.put(header(answer), (Result.PutDone) answer.value()))));
  }

  private void delete(DeleteRangeRequest request, UnaryCall<DeleteRangeResponse> call) {
    RequestChecks.check(request);
    checkWrite(call);
    write(
        KvRequests.delete(request),
        call,
        reply(
            call,
            (answer, _) -> KvAnswers.delete(header(answer), (Result.Deleted) answer.value())));
  }

  private void txn(TxnRequest request, UnaryCall<TxnResponse> call) {
    RequestChecks.check(request, limits.txnOperations(), limits.keyBytes());
    var commit = KvRequests.txn(request);
    var reply =
        this.<Result, TxnResponse>reply(
            call,
            (answer, deleted) ->
                withDeleted(
                    request,
                    KvAnswers.txn(header(answer), (Result.Committed) answer.value()),
                    deleted));
    if (KvRequests.onlyReadsHere(request)) {
      store.readSerializable(commit, reply);
      return;
    }
    if (!KvRequests.onlyReads(request)) {
      checkWrite(call);
    }
    validation.admit(request, call, () -> write(commit, call, reply));
  }

  private void compact(CompactionRequest request, UnaryCall<CompactionResponse> call) {
    store.compact(
        request.getRevision(),
        request.getPhysical(),
        call.reply(answer -> CompactionResponse.newBuilder().setHeader(header(answer)).build()));
  }

  private interface Encoder<T, A> {
    /// @param deleted [EtcdStore#deletedCreateRevision] after the request
    A encode(Answer<T> answer, long deleted);
  }

  /// Encodes responses on the thread of the connection, and large ones on a thread of their own.
  private <T extends Result, A> Reply<Answer<T>> reply(UnaryCall<A> call, Encoder<T, A> map) {
    return call.handle(answer -> {
      long deleted = store.deletedCreateRevision();
      if (KvAnswers.isLarge(answer.value())) {
        var _ = Thread.startVirtualThread(() -> call.answer(map.encode(answer, deleted)));
      } else {
        call.attemptOnConnection(() -> call.answer(map.encode(answer, deleted)));
      }
    });
  }

  private void checkWrite(UnaryCall<?> call) {
    call.acceptKey();
    if (limits.exceededBy(call.requestBytes())) {
      throw new ConcordException(ErrorCode.REQUEST_TOO_LARGE);
    }
  }

  /// Has the revision of the result. The store may have a later one by the time of the call.
  private static ResponseHeader header(Answer<? extends Result> answer) {
    return AnswerHeaders.at(answer.header(), answer.value().revision());
  }
}
