package io.concordkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.failure.ErrorNames;
import io.concordkv.client.internal.thread.ClientThreads;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.mvccpb.Event;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.KeyedKVGrpc;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.concordkv.proto.v1.StoreGrpc;
import io.grpc.BindableService;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;

/// A [TestMember] whose keys, leases, watches and commits follow the script of a test. A request
/// without a script waits until the test takes it with [#next].
final class ScriptedMember implements AutoCloseable {
  /// A timeout that no test reaches.
  static final Duration LONG = Duration.ofHours(1);

  private static final Metadata.Key<String> HISTORY =
      Metadata.Key.of("concord-history", Metadata.ASCII_STRING_MARSHALLER);

  /// A call, which has one request or a stream of them.
  final class Call<A> {
    final Metadata headers;
    final CompletableFuture<Boolean> cancelled = new CompletableFuture<>();
    private final ServerCall<?, A> call;
    private boolean hasHeaders;

    private Call(ServerCall<?, A> call, Metadata headers) {
      this.call = call;
      this.headers = headers;
    }

    synchronized void send(A response) {
      if (!hasHeaders) {
        hasHeaders = true;
        var sent = new Metadata();
        if (!history.isEmpty()) {
          sent.put(HISTORY, history);
        }
        if (sharded) {
          sent.put(ShardDiscovery.MEMBER, "1");
        }
        call.sendHeaders(sent);
      }
      call.sendMessage(response);
    }

    /// Sends the last response.
    synchronized void respond(A response) {
      send(response);
      call.close(Status.OK, new Metadata());
    }

    /// @param name the name of the error; empty: none
    synchronized void fail(Status status, String name) {
      call.close(
          status.withDescription(name),
          name.isEmpty() ? new Metadata() : ErrorNames.trailers(name));
    }
  }

  record Request<Q, A>(Q message, Call<A> call) {}

  private static final class Script<Q, A> {
    final List<Q> received = new ArrayList<>();
    final Deque<Consumer<Request<Q, A>>> steps = new ArrayDeque<>();
    final BlockingQueue<Request<Q, A>> waiting = new LinkedBlockingQueue<>();

    synchronized void accept(Request<Q, A> request) {
      received.add(request.message);
      if (steps.isEmpty()) {
        waiting.add(request);
      } else {
        (steps.size() == 1 ? steps.element() : steps.remove()).accept(request);
      }
    }
  }

  final TestMember server;

  /// The history ID in the headers of responses; empty: none.
  volatile String history = "";

  /// Whether the responses have the header of a sharded keyspace.
  volatile boolean sharded;

  private final Map<String, Script<?, ?>> scripts = new ConcurrentHashMap<>();

  ScriptedMember() {
    this(Integer.MAX_VALUE);
  }

  /// @param maxStreams the limit of concurrent calls on one connection
  ScriptedMember(int maxStreams) {
    server =
        new TestMember(
            0,
            maxStreams,
            service(KVGrpc.getServiceDescriptor()),
            service(KeyedKVGrpc.getServiceDescriptor()),
            service(KeyspacesGrpc.getServiceDescriptor()),
            service(LeaseGrpc.getServiceDescriptor()),
            service(StoreGrpc.getServiceDescriptor()),
            service(WatchGrpc.getServiceDescriptor()));
  }

  private BindableService service(ServiceDescriptor descriptor) {
    var service = ServerServiceDefinition.builder(descriptor.getName());
    descriptor.getMethods().forEach(method -> addMethod(service, method));
    return service::build;
  }

  private <Q, A> void addMethod(
      ServerServiceDefinition.Builder service, MethodDescriptor<Q, A> method) {
    // A unary method could not end without a response.
    service.addMethod(
        method.toBuilder().setType(MethodDescriptor.MethodType.BIDI_STREAMING).build(),
        (serverCall, headers) -> {
          var call = new Call<>(serverCall, headers);
          serverCall.request(Integer.MAX_VALUE);
          return new ServerCall.Listener<Q>() {
            @Override
            public void onMessage(Q message) {
              script(method).accept(new Request<>(message, call));
            }

            @Override
            public void onCancel() {
              call.cancelled.complete(true);
            }
          };
        });
  }

  @SuppressWarnings("unchecked") // the name of a method determines its types
  private <Q, A> Script<Q, A> script(MethodDescriptor<Q, A> method) {
    return (Script<Q, A>)
        scripts.computeIfAbsent(method.getFullMethodName(), name -> new Script<Q, A>());
  }

  ClientOptions options() {
    return ClientOptions.of(List.of(Endpoint.parse(server.endpoint())))
        .withDialTimeout(LONG)
        .withCallTimeout(LONG);
  }

  /// Handles the next requests with these steps, and all further ones with the last step.
  @SafeVarargs
  final <Q, A> void on(MethodDescriptor<Q, A> method, Consumer<Request<Q, A>>... steps) {
    var script = script(method);
    synchronized (script) {
      script.steps.clear();
      for (var step : steps) {
        script.steps.add(step);
      }
    }
  }

  /// Waits for a request that no step has handled.
  <Q, A> Request<Q, A> next(MethodDescriptor<Q, A> method) throws InterruptedException {
    return script(method).waiting.take();
  }

  /// Waits for the next request that creates a watch.
  Request<WatchRequest, WatchResponse> nextWatch() throws InterruptedException {
    var request = next(WatchGrpc.getWatchMethod());
    return request.message.hasCreateRequest() ? request : nextWatch();
  }

  /// Waits for the next watch, checks its start revision, and registers it at `revision`.
  Call<WatchResponse> registerWatch(long expectedStart, long revision) throws InterruptedException {
    var request = nextWatch();
    assertThat(request.message.getCreateRequest().getStartRevision()).isEqualTo(expectedStart);
    request.call.send(created(revision));
    return request.call;
  }

  /// All requests of a method, in the order of their arrival.
  <Q, A> List<Q> received(MethodDescriptor<Q, A> method) {
    var script = script(method);
    synchronized (script) {
      return List.copyOf(script.received);
    }
  }

  static <Q, A> Consumer<Request<Q, A>> responding(A response) {
    return request -> request.call.respond(response);
  }

  static <Q, A> Consumer<Request<Q, A>> failing(Status status, String name) {
    return request -> request.call.fail(status, name);
  }

  /// Runs a blocking call of the client, while the test plays the member.
  static <T> Future<T> inBackground(Callable<T> call) {
    var task = new FutureTask<>(call);
    ClientThreads.start("test-caller", task);
    return task;
  }

  static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  static ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder().setRevision(revision).build();
  }

  /// Returns a key-value pair that was created at `revision`.
  static KeyValue pair(String key, String value, long revision) {
    return KeyValue.newBuilder()
        .setKey(bytes(key))
        .setValue(bytes(value))
        .setCreateRevision(revision)
        .setModRevision(revision)
        .build();
  }

  static RangeResponse page(long revision, KeyValue... pairs) {
    return RangeResponse.newBuilder().setHeader(header(revision)).addAllKvs(List.of(pairs)).build();
  }

  static WatchResponse created(long revision) {
    return WatchResponse.newBuilder().setCreated(true).setHeader(header(revision)).build();
  }

  static WatchResponse compacted(long revision) {
    return WatchResponse.newBuilder().setCanceled(true).setCompactRevision(revision).build();
  }

  static WatchResponse putEvent(String key, String value, long revision) {
    return WatchResponse.newBuilder()
        .setHeader(header(revision))
        .addEvents(Event.newBuilder().setKv(pair(key, value, revision)))
        .build();
  }

  static WatchResponse deleteEvent(String key, long revision) {
    var response = putEvent(key, "", revision).toBuilder();
    response.getEventsBuilder(0).setType(Event.EventType.DELETE);
    return response.build();
  }

  @Override
  public void close() {
    server.close();
  }
}
