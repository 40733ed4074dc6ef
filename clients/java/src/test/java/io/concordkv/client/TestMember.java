package io.concordkv.client;

import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.MoveLeaderRequest;
import io.concordkv.proto.etcdserverpb.MoveLeaderResponse;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.PutResponse;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.health.HealthCheckRequest;
import io.concordkv.proto.health.HealthCheckResponse;
import io.concordkv.proto.health.HealthGrpc;
import io.grpc.BindableService;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A gRPC server in this process that counts executed requests and returns configured responses.
final class TestMember extends KVGrpc.KVImplBase implements ServerInterceptor, AutoCloseable {
  private static final Metadata.Key<String> NEEDS_LEADER =
      Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

  final AtomicInteger writes = new AtomicInteger();
  final AtomicInteger reads = new AtomicInteger();
  final AtomicInteger refusals = new AtomicInteger();
  private final Server server;
  private final int port;
  private volatile boolean leader = true;
  private volatile boolean ending;
  private final Metadata answerHeaders = new Metadata();

  /// Status of all calls except checks; null: success.
  private volatile @Nullable Status refusal;

  /// Status of writes after their execution; null: success.
  private volatile @Nullable Status loss;

  TestMember() {
    this(0);
  }

  /// @param port 0: any free port
  TestMember(int port, BindableService... others) {
    this(port, Integer.MAX_VALUE, others);
  }

  /// @param maxStreams the limit of concurrent calls on one connection
  TestMember(int port, int maxStreams, BindableService... others) {
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    try {
      server =
          NettyServerBuilder.forAddress(address)
              .maxConcurrentCallsPerConnection(maxStreams)
              .addService(this)
              .addService(new Health())
              .addService(new Maintenance())
              .addServices(Stream.of(others).map(BindableService::bindService).toList())
              .intercept(this)
              .build()
              .start();
      this.port = server.getPort();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  int port() {
    return port;
  }

  String endpoint() {
    return "127.0.0.1:" + port();
  }

  TestMember withoutLeader() {
    leader = false;
    return this;
  }

  /// Closes its connections and its port when a call arrives, except for a check.
  TestMember endingAtRead() {
    ending = true;
    return this;
  }

  /// Responds as a primary that has a standby. Call it before the first request.
  TestMember inGeneration(int generation) {
    answerHeaders.put(
        Metadata.Key.of("concord-generation", Metadata.ASCII_STRING_MARSHALLER),
        Integer.toString(generation));
    return this;
  }

  /// Responds as a member of ConcordKV, which has keyspaces. Call it before the first request.
  TestMember withHistory() {
    answerHeaders.put(
        Metadata.Key.of("concord-history", Metadata.ASCII_STRING_MARSHALLER), "first");
    return this;
  }

  void findLeader() {
    leader = true;
  }

  TestMember refusing(Status why) {
    refusal = why;
    return this;
  }

  /// Executes writes and then returns `status`.
  TestMember answering(Status status) {
    loss = status;
    return this;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    boolean check = call.getMethodDescriptor().getFullMethodName().contains("Health");
    if (ending && !check) {
      server.shutdownNow();
      return new ServerCall.Listener<>() {};
    }
    Status status = null;
    if (!leader && headers.containsKey(NEEDS_LEADER)) {
      status = Status.UNAVAILABLE.withDescription("etcdserver: no leader");
    } else if (!check) {
      status = refusal;
    }
    if (status == null) {
      return next.startCall(
          new SimpleForwardingServerCall<>(call) {
            @Override
            public void sendHeaders(Metadata sent) {
              sent.merge(answerHeaders);
              super.sendHeaders(sent);
            }
          },
          headers);
    }
    refusals.incrementAndGet();
    var trailers = new Metadata();
    if (status.getCode() == Status.Code.RESOURCE_EXHAUSTED) {
      trailers.put(Metadata.Key.of("concord-limit", Metadata.ASCII_STRING_MARSHALLER), "answers");
    }
    call.close(status, trailers);
    return new ServerCall.Listener<>() {};
  }

  private <A> void executed(StreamObserver<A> observer, A answer) {
    writes.incrementAndGet();
    var status = loss;
    if (status == null) {
      answer(observer, answer);
    } else {
      observer.onError(status.asRuntimeException());
    }
  }

  private static <A> void answer(StreamObserver<A> observer, A answer) {
    observer.onNext(answer);
    observer.onCompleted();
  }

  @Override
  public void put(PutRequest request, StreamObserver<PutResponse> observer) {
    executed(observer, PutResponse.getDefaultInstance());
  }

  @Override
  public void range(RangeRequest request, StreamObserver<RangeResponse> observer) {
    reads.incrementAndGet();
    answer(observer, RangeResponse.newBuilder().setCount(port()).build());
  }

  private static final class Health extends HealthGrpc.HealthImplBase {
    @Override
    public void check(HealthCheckRequest request, StreamObserver<HealthCheckResponse> observer) {
      answer(observer, HealthCheckResponse.getDefaultInstance());
    }
  }

  private final class Maintenance extends MaintenanceGrpc.MaintenanceImplBase {
    @Override
    public void moveLeader(MoveLeaderRequest request, StreamObserver<MoveLeaderResponse> observer) {
      executed(observer, MoveLeaderResponse.getDefaultInstance());
    }
  }

  /// Stops immediately and breaks all connections.
  @Override
  public void close() {
    server.shutdownNow();
    try {
      server.awaitTermination();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
