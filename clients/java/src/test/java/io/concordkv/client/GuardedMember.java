package io.concordkv.client;

import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.AuthenticateResponse;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.PutResponse;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.health.HealthCheckRequest;
import io.concordkv.proto.health.HealthCheckResponse;
import io.concordkv.proto.health.HealthGrpc;
import io.concordkv.proto.mvccpb.Event;
import io.grpc.Context;
import io.grpc.Contexts;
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

/// A gRPC server in this process with one user, `root` with the password `secret`. Only the latest
/// token is valid.
final class GuardedMember extends KVGrpc.KVImplBase implements ServerInterceptor, AutoCloseable {
  private static final Context.Key<String> TOKEN = Context.key("token");
  private static final Metadata.Key<String> HEADER =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  final AtomicInteger logins = new AtomicInteger();
  final AtomicInteger writes = new AtomicInteger();
  private final Server server;
  private volatile boolean enabled = true;
  private volatile String valid = "none";

  GuardedMember() throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(this)
            .addService(new Auth())
            .addService(new Watch())
            .addService(new Health())
            .intercept(this)
            .build()
            .start();
  }

  ClientOptions options(String password) {
    return ClientOptions.of("127.0.0.1:" + server.getPort()).withUser("root", password);
  }

  GuardedMember withoutAuthentication() {
    enabled = false;
    return this;
  }

  void enable() {
    enabled = true;
  }

  void expireToken() {
    valid = "none";
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    var token = headers.get(HEADER);
    return Contexts.interceptCall(
        Context.current().withValue(TOKEN, token == null ? "" : token), call, headers, next);
  }

  /// Returns the refusal of the current call, or OK.
  private Status status() {
    var token = TOKEN.get();
    if (!enabled || token.equals(valid)) {
      return Status.OK;
    }
    return token.isEmpty()
        ? Status.INVALID_ARGUMENT.withDescription("etcdserver: user name is empty")
        : Status.UNAUTHENTICATED.withDescription("etcdserver: invalid auth token");
  }

  private static <A> void answer(StreamObserver<A> observer, A answer) {
    observer.onNext(answer);
    observer.onCompleted();
  }

  @Override
  public void put(PutRequest request, StreamObserver<PutResponse> observer) {
    if (status().isOk()) {
      writes.incrementAndGet();
      answer(observer, PutResponse.getDefaultInstance());
    } else {
      observer.onError(status().asRuntimeException());
    }
  }

  private final class Auth extends AuthGrpc.AuthImplBase {
    @Override
    public void authenticate(
        AuthenticateRequest request, StreamObserver<AuthenticateResponse> observer) {
      if (!enabled) {
        observer.onError(
            Status.FAILED_PRECONDITION
                .withDescription("etcdserver: authentication is not enabled")
                .asRuntimeException());
      } else if (request.getName().equals("root") && request.getPassword().equals("secret")) {
        valid = "token-" + logins.incrementAndGet();
        answer(observer, AuthenticateResponse.newBuilder().setToken(valid).build());
      } else {
        observer.onError(
            Status.INVALID_ARGUMENT
                .withDescription("etcdserver: authentication failed, invalid user ID or password")
                .asRuntimeException());
      }
    }
  }

  /// Responds to each watch with one event, or cancels it as etcd does.
  private final class Watch extends WatchGrpc.WatchImplBase {
    @Override
    public StreamObserver<WatchRequest> watch(StreamObserver<WatchResponse> observer) {
      var status = status();
      return new StreamObserver<>() {
        @Override
        public void onNext(WatchRequest request) {
          var header = ResponseHeader.newBuilder().setRevision(1);
          var created = WatchResponse.newBuilder().setHeader(header).setCreated(true);
          if (status.isOk()) {
            observer.onNext(created.build());
            observer.onNext(
                WatchResponse.newBuilder()
                    .setHeader(header.setRevision(2))
                    .addEvents(Event.getDefaultInstance())
                    .build());
          } else {
            observer.onNext(
                created
                    .setCanceled(true)
                    .setCancelReason(
                        "rpc error: code = "
                            + status.getCode()
                            + " desc = "
                            + status.getDescription())
                    .build());
          }
        }

        @Override
        public void onError(Throwable ended) {}

        @Override
        public void onCompleted() {}
      };
    }
  }

  private static final class Health extends HealthGrpc.HealthImplBase {
    @Override
    public void check(HealthCheckRequest request, StreamObserver<HealthCheckResponse> observer) {
      answer(observer, HealthCheckResponse.getDefaultInstance());
    }
  }

  @Override
  public void close() throws InterruptedException {
    server.shutdownNow();
    server.awaitTermination();
  }
}
