package io.concordkv.edge.sharded;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.edge.call.OpenStreams;
import io.concordkv.edge.call.PacedCall;
import io.concordkv.edge.call.ReceivedMessage;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.spec.EtcdMethods;
import io.concordkv.edge.spec.KeyedMethods;
import io.concordkv.edge.wire.BrowseMessages;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.edge.wire.IdempotencyHeaders;
import io.concordkv.edge.wire.KvRequests;
import io.concordkv.edge.wire.RequestChecks;
import io.concordkv.edge.wire.RequestLimits;
import io.concordkv.edge.wire.StreamedRanges;
import io.concordkv.edge.wire.UsageMessages;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.etcdserverpb.CompactionResponse;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.DeleteRangeResponse;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.PutResponse;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.RangeStreamResponse;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.v1.BindKeyRequest;
import io.concordkv.proto.v1.BindKeyResponse;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.KeyHistoryRequest;
import io.concordkv.proto.v1.KeyHistoryResponse;
import io.concordkv.proto.v1.ListKeysRequest;
import io.concordkv.proto.v1.ListKeysResponse;
import io.concordkv.proto.v1.ScanUsageRequest;
import io.concordkv.proto.v1.ScanUsageResponse;
import io.concordkv.proto.v1.UsageCursor;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.List;

/// Reads and writes of a sharded keyspace. A request for one shard passes to that shard, whose
/// response has its revision. Other requests merge the responses of all their shards, at one
/// revision if the keyspace is ordered.
public final class ShardedKvService {
  private static final String NO_COMPACTION =
      "each shard has revisions of its own. `concord keyspace compact NAME` deletes the history of"
          + " all shards";

  private final ShardedRules rules;
  private final KeyspaceRevisions revisions;
  private final ShardedCalls calls;
  private final RequestLimits limits;
  private final OpenStreams streams;
  private final MemoryAccount answers;

  public ShardedKvService(
      ShardedRules rules,
      KeyspaceRevisions revisions,
      ShardedCalls calls,
      RequestLimits limits,
      OpenStreams streams,
      KeyspaceMemory memory) {
    answers = memory.answers();
    this.rules = rules;
    this.revisions = revisions;
    this.calls = calls;
    this.limits = limits;
    this.streams = streams;
  }

  public ServerServiceDefinition bind(ServiceBuilder service) {
    return service.unary(EtcdMethods.RANGE, this::range).stream(
            EtcdMethods.RANGE_STREAM, (call, headers) -> new RangeStream(call, headers).begin())
        .unary(EtcdMethods.PUT, this::put)
        .unary(EtcdMethods.DELETE_RANGE, this::delete)
        .unary(EtcdMethods.TXN, this::txn)
        .unary(EtcdMethods.COMPACT, this::compact)
        .build();
  }

  public ServerServiceDefinition bindKeyed(ServiceBuilder service) {
    return service
        .unary(KeyedMethods.PUT, this::put)
        .unary(KeyedMethods.DELETE_RANGE, this::delete)
        .unary(KeyedMethods.TXN, this::txn)
        .unary(KeyedMethods.BIND_KEY, this::bindKey)
        .build();
  }

  private void bindKey(BindKeyRequest request, UnaryCall<BindKeyResponse> call) {
    var key = IdempotencyHeaders.binding(request).name();
    new RoutedCall<>(calls, call, request).to(() -> rules.homeOfKey(key));
  }

  private void range(RangeRequest request, UnaryCall<RangeResponse> call) {
    RequestChecks.check(request);
    new RoutedCall<>(calls, call, request)
        .to(
            () -> rules.shards(request.getKey(), request.getRangeEnd()),
            (requests, shards, memory) -> {
              if (revisions.isOrdered()) {
                return OrderedRequests.range(revisions, requests, shards, request, memory);
              }
              ShardedRules.check(request);
              return MergedRange.read(requests, shards, request, memory);
            });
  }

  private void compact(CompactionRequest request, UnaryCall<CompactionResponse> call) {
    if (!revisions.isOrdered()) {
      throw ShardedRules.refusal(NO_COMPACTION);
    }
    new RoutedCall<>(calls, call, request)
        .to(
            rules::all,
            (requests, shards, memory) ->
                OrderedRequests.compact(revisions, requests, shards, request, memory));
  }

  /// Serves `Inspection/ListKeys`.
  public void listKeys(ListKeysRequest request, UnaryCall<ListKeysResponse> call) {
    new RoutedCall<>(calls, call, request)
        .to(
            () -> rules.shards(BrowseMessages.query(request).span()),
            (requests, shards, memory) -> {
              ShardedRules.check(
                  RangeRequest.newBuilder().setRevision(request.getRevision()).build());
              return MergedListing.read(requests, shards, request, memory);
            });
  }

  /// Serves `Inspection/KeyHistory`.
  public void keyHistory(KeyHistoryRequest request, UnaryCall<KeyHistoryResponse> call) {
    new RoutedCall<>(calls, call, request)
        .to(() -> rules.shards(BrowseMessages.query(request).span()).getFirst());
  }

  /// Serves `Inspection/ScanUsage`. Each page is one of a single shard. The first response adds a
  /// cursor for each other shard.
  public void scanUsage(ScanUsageRequest request, UnaryCall<ScanUsageResponse> call) {
    var span = UsageMessages.query(request).span();
    if (request.hasCursor()) {
      long shard = request.getCursor().getShard();
      new RoutedCall<>(calls, call, request)
          .to(() -> {
            if (!rules.shards(span).contains(shard)) {
              throw ShardedRules.refusal("a shard was split during the scan. Start it again");
            }
            return shard;
          });
      return;
    }
    var requests = calls.of(call);
    call.attemptAside(() -> {
      try {
        call.answer(requests.acrossSplits(() -> firstUsage(requests, rules.shards(span), request)));
      } catch (StatusException e) {
        call.fail(e.getStatus());
      }
    });
  }

  private static ScanUsageResponse firstUsage(
      ShardRequests requests, List<Long> shards, ScanUsageRequest request) throws StatusException {
    var cursors =
        shards.stream().map(shard -> UsageCursor.newBuilder().setShard(shard).build()).toList();
    var first = request.toBuilder().setCursor(cursors.getFirst()).build();
    var page = requests.all(shards.subList(0, 1), InspectionGrpc.getScanUsageMethod(), first);
    return page.getFirst().toBuilder().addAllNext(cursors.subList(1, cursors.size())).build();
  }

  private void put(PutRequest request, UnaryCall<PutResponse> call) {
    RequestChecks.check(request, limits.keyBytes());
    ShardedRules.check(request);
    new RoutedCall<>(calls, call, request).to(() -> rules.shard(request.getKey()));
  }

  private void delete(DeleteRangeRequest request, UnaryCall<DeleteRangeResponse> call) {
    RequestChecks.check(request);
    var method = call.serverCall().getMethodDescriptor();
    new RoutedCall<>(calls, call, request)
        .to(
            () -> rules.shards(request.getKey(), request.getRangeEnd()),
            (requests, shards, memory) ->
                MergedDelete.run(requests, shards, method, request, memory));
  }

  private void txn(TxnRequest request, UnaryCall<TxnResponse> call) {
    RequestChecks.check(request, limits.txnOperations(), limits.keyBytes());
    new RoutedCall<>(calls, call, request).to(() -> rules.shard(request));
  }

  private final class RangeStream extends PacedCall<RangeRequest, RangeStreamResponse> {
    private final ShardRequests requests;
    private final AssembledAnswer memory = new AssembledAnswer(answers);
    private boolean begun;

    RangeStream(
        ServerCall<ReceivedMessage<RangeRequest>, RangeStreamResponse> call, Metadata headers) {
      super(call, headers, streams);
      memory.cancelWith(sender()::shed);
      requests = calls.of(call, headers);
    }

    /// A stopping server lets this call finish.
    @Override
    public boolean endless() {
      return false;
    }

    @Override
    protected void received(RangeRequest request) {
      try {
        RequestChecks.check(request);
        var shards = rules.shards(request.getKey(), request.getRangeEnd());
        var refusal = StreamedRanges.refusal(KvRequests.range(request));
        if (shards.size() > 1 && refusal != null) {
          end(refusal);
          return;
        } else if (shards.size() > 1 && !revisions.isOrdered()) {
          ShardedRules.check(request);
        }
        open();
        start(() -> {
          end(requests.acrossSplits(() -> attempt(request, shards.size() == 1)));
        });
      } catch (ConcordException e) {
        end(ErrorStatuses.of(e));
      }
    }

    /// Only a stream without a message can begin again.
    ///
    /// @param single whether the request was checked for one shard
    private Status attempt(RangeRequest request, boolean single) throws StatusException {
      var shards = rules.shards(request.getKey(), request.getRangeEnd());
      if (single && shards.size() > 1) {
        return SplitRetries.INTERRUPTED;
      }
      try {
        memory.clear();
        read(request, shards);
        return Status.OK;
      } catch (StatusException e) {
        if (begun && SplitRetries.isRefusal(e.getStatus())) {
          return SplitRetries.INTERRUPTED;
        }
        throw e;
      }
    }

    private void pass(RangeStreamResponse message) throws StatusException {
      begun = true;
      sendPaced(message);
    }

    private void read(RangeRequest request, List<Long> shards) throws StatusException {
      if (shards.size() > 1 && revisions.isOrdered()) {
        OrderedRequests.stream(revisions, requests, shards, request, memory, this::pass);
        return;
      } else if (shards.size() > 1) {
        RangeChunks.read(
            requests, shards, request, ResponseHeader.getDefaultInstance(), memory, this::pass);
        return;
      }
      try (var pages = requests.start(shards.getFirst(), KVGrpc.getRangeStreamMethod(), request)) {
        while (true) {
          pass(pages.next());
        }
      } catch (StatusException e) {
        if (!e.getStatus().isOk()) {
          throw e;
        }
      }
    }

    @Override
    protected void ended() {
      super.ended();
      memory.close();
      requests.end(ErrorStatuses.of(ErrorCode.CANCELED));
    }
  }
}
