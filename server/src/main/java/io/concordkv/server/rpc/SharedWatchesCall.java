package io.concordkv.server.rpc;

import com.google.protobuf.MessageLite;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.LongCall;
import io.concordkv.edge.call.OpenStreams;
import io.concordkv.edge.call.ReceivedMessage;
import io.concordkv.edge.keyspace.KeyspaceMethods;
import io.concordkv.edge.local.LocalCall;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.edge.local.ParsedRequest;
import io.concordkv.edge.store.DenialDetails;
import io.concordkv.edge.store.KeyspaceCalls;
import io.concordkv.edge.store.NeededPermission;
import io.concordkv.edge.store.StoreGateway;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.WatchEnd;
import io.concordkv.proto.v1.WatchRangeResponse;
import io.concordkv.proto.v1.WatchesRequest;
import io.concordkv.proto.v1.WatchesResponse;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// Runs the watches of one stream, each as a local call. So each passes the checks, and counts the
/// memory, of a call of its own, and its failure ends no other. It has no thread.
final class SharedWatchesCall extends LongCall<WatchesRequest, WatchesResponse> {
  private static final Status BAD_REQUEST =
      Status.INVALID_ARGUMENT.withDescription(
          "concordkv: a request must start a watch with a new id, or cancel one");

  private static final Status OTHER_KEYSPACE =
      Status.INVALID_ARGUMENT.withDescription(
          "concordkv: a shared stream watches only the keyspace that it selects: name none");

  /// The time for which a stopping stream waits for the last positions of its watches.
  private static final long STOP_MILLIS = 1000;

  private final Context context = Context.current();
  private final StoreGateway gateway;
  private final KeyspaceMethods methods;
  private final KeyspaceCalls calls;
  private final String keyspace;
  private final Map<Long, Part> parts = new ConcurrentHashMap<>();

  /// The watches that wait for the client to read, in the order in which they are served. Guarded
  /// by itself.
  private final LinkedHashSet<Part> waiting = new LinkedHashSet<>();

  /// Whether the next request waits until the client reads.
  private final AtomicBoolean stalled = new AtomicBoolean();

  private final CompletableFuture<Boolean> drained = new CompletableFuture<>();
  private volatile boolean stopping;

  /// @param keyspace the keyspace that the call selects
  SharedWatchesCall(
      ServerCall<ReceivedMessage<WatchesRequest>, WatchesResponse> call,
      Metadata headers,
      OpenStreams streams,
      StoreGateway gateway,
      String keyspace) {
    super(call, headers, streams);
    this.gateway = gateway;
    methods = gateway.methods();
    this.keyspace = keyspace;
    calls = new KeyspaceCalls(methods, keyspace, headers, call.getAttributes(), _ -> {});
    open();
  }

  @Override
  protected void received(WatchesRequest request) {
    var known = parts.get(request.getId());
    if (request.hasCancel()) {
      if (known != null) {
        known.cancel();
      }
      awaitRoom();
    } else if (known != null || !(request.hasRange() || request.hasKeys())) {
      end(BAD_REQUEST);
    } else if (!request.getRange().getRange().getKeyspace().isEmpty()) {
      // A local call would pass the exclusive port of a keyspace.
      end(OTHER_KEYSPACE);
    } else {
      var part = new Part(request.getId(), request.getKeys());
      parts.put(part.id, part);
      methods.find(
          keyspace,
          found -> {
            context.run(() -> part.start(found, request));
            awaitRoom();
          },
          refused -> {
            part.closed(ErrorStatuses.of(refused), () -> {});
            awaitRoom();
          });
    }
  }

  /// Requests have responses, so a client that does not read cannot send more of them.
  private void awaitRoom() {
    stalled.set(true);
    readOn();
  }

  private void readOn() {
    if (call().isReady() && stalled.compareAndSet(true, false)) {
      next();
    }
  }

  @Override
  public void onReady() {
    readOn();
    while (call().isReady()) {
      Part next;
      synchronized (waiting) {
        if (waiting.isEmpty()) {
          return;
        }
        next = waiting.removeFirst();
      }
      next.resume();
    }
  }

  @Override
  public void onCancel() {
    end(ErrorStatuses.of(ErrorCode.CANCELED));
  }

  /// The watches get this call, too.
  @Override
  public void stop() {
    stopping = true;
    noteEnd();
    var _ =
        drained.orTimeout(STOP_MILLIS, TimeUnit.MILLISECONDS).whenComplete((_, _) -> super.stop());
  }

  private void noteEnd() {
    if (stopping && parts.isEmpty()) {
      drained.complete(true);
    }
  }

  @Override
  protected void ended() {
    stopping = true;
    parts.values().forEach(Part::cancel);
  }

  /// One watch.
  private final class Part implements LocalCall.Receiver {
    final long id;
    private final NeededPermission needed;
    private volatile @Nullable LocalCall<?, ?> local;

    /// Completes when a denial has been sent with its details. The end of the watch follows it.
    private volatile CompletableFuture<?> denied = CompletableFuture.completedFuture(true);

    Part(long id, WatchCreateRequest keys) {
      this.id = id;
      needed = NeededPermission.read("", keys.getKey(), keys.getRangeEnd());
    }

    void start(LocalMethods found, WatchesRequest request) {
      if (request.hasRange()) {
        start(found, StoreGrpc.getWatchMethod(), request.getRange());
      } else {
        var create = WatchRequest.newBuilder().setCreateRequest(request.getKeys()).build();
        start(found, WatchGrpc.getWatchMethod(), create);
      }
    }

    private void start(LocalMethods found, MethodDescriptor<?, ?> method, MessageLite request) {
      var started =
          found.start(
              method.getFullMethodName(), calls.headers(keyspace), call().getAttributes(), this);
      local = started;
      if (stopping) {
        started.cancel();
      } else {
        started.send(new ParsedRequest(request));
        started.halfClose();
        // It may have waited for room before it was known.
        started.drained();
      }
    }

    void cancel() {
      var started = local;
      if (started != null) {
        started.cancel();
      }
    }

    void resume() {
      var started = local;
      if (started != null) {
        started.drained();
      }
    }

    @Override
    public void message(Object answer) {
      if (answer instanceof WatchResponse keys
          && DenialDetails.isPlainDenial(keys.getCancelReason())) {
        var denial = ErrorStatuses.of(ErrorCode.PERMISSION_DENIED);
        var start = keys.getCancelReason().replace(ErrorCode.PERMISSION_DENIED.message(), "");
        context.run(() ->
            denied =
                gateway
                    .explain(denial, () -> List.of(needed), calls)
                    .thenAccept(why ->
                        forward(
                            keys.toBuilder()
                                .setCancelReason(start + why.getDescription())
                                .build())));
      } else {
        forward(answer);
      }
    }

    private void forward(Object answer) {
      var response = WatchesResponse.newBuilder().setId(id);
      boolean _ =
          send(
              answer instanceof WatchRangeResponse range
                  ? response.setRange(range).build()
                  : response.setKeys((WatchResponse) answer).build());
    }

    @Override
    public boolean ready() {
      if (call().isReady()) {
        return true;
      }
      synchronized (waiting) {
        waiting.add(this);
      }
      // The client may have read in between.
      return call().isReady();
    }

    @Override
    public void closed(Status why, Runnable sent) {
      var _ = denied.thenRun(() -> sendEnd(why, sent));
    }

    private void sendEnd(Status why, Runnable sent) {
      boolean stopped = stopping && why.getCode() == Status.Code.CANCELLED;
      var status = stopped ? ErrorStatuses.of(ErrorCode.STOPPED) : why;
      synchronized (waiting) {
        waiting.remove(this);
      }
      var code = ErrorStatuses.codeOf(status);
      var end =
          WatchEnd.newBuilder()
              .setCode(status.getCode().value())
              .setMessage(Objects.requireNonNullElse(status.getDescription(), ""))
              .setName(code == null ? "" : code.name());
      boolean _ = send(WatchesResponse.newBuilder().setId(id).setEnd(end).build());
      parts.remove(id, this);
      sent.run();
      noteEnd();
    }
  }
}
