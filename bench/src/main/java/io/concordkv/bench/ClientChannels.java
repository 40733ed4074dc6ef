package io.concordkv.bench;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.netty.channel.EventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import javax.net.ssl.SSLException;

/// The connections of the clients: one for each up to CONNECTIONS (100), spread evenly over the
/// nodes, and at least one to each node. One thread serves all connections and runs the load.
public final class ClientChannels implements AutoCloseable {
  private static final int MAX_CHANNELS = BenchVariables.number("CONNECTIONS", 100);
  private static final int CONNECT_SECONDS = 120;
  private static final int MAX_MESSAGE_BYTES = 64 << 20;
  private static final Metadata.Key<String> KEYSPACE =
      Metadata.Key.of("concord-keyspace", Metadata.ASCII_STRING_MARSHALLER);

  private final MultiThreadIoEventLoopGroup group;
  private final List<ManagedChannel> channels = new ArrayList<>();

  /// @param tls gives the context for the host of an `https` endpoint
  /// @param token identifies a user, or is empty for calls without one
  ClientChannels(List<URI> endpoints, int clients, Function<String, SslContext> tls, String token) {
    var contexts = new HashMap<String, SslContext>();
    group = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
    int count = Math.max(endpoints.size(), Math.min(clients, MAX_CHANNELS));
    for (int i = 0; i < count; i++) {
      var endpoint = endpoints.get(i % endpoints.size());
      var builder =
          NettyChannelBuilder.forAddress(
                  new InetSocketAddress(endpoint.getHost(), endpoint.getPort()))
              .eventLoopGroup(group)
              .channelType(EpollSocketChannel.class)
              .directExecutor()
              .maxInboundMessageSize(MAX_MESSAGE_BYTES);
      if (endpoint.getScheme().equals("https")) {
        builder.sslContext(contexts.computeIfAbsent(endpoint.getHost(), tls));
      } else {
        builder.usePlaintext();
      }
      if (!token.isEmpty()) {
        var header = new Metadata();
        header.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
        builder.intercept(MetadataUtils.newAttachHeadersInterceptor(header));
      }
      channels.add(builder.build());
    }
  }

  /// For nodes that sign their certificates themselves.
  static SslContext trustAll() {
    try {
      return GrpcSslContexts.forClient().trustManager(InsecureTrustManagerFactory.INSTANCE).build();
    } catch (SSLException e) {
      throw new IllegalStateException(e);
    }
  }

  /// Makes one small read on each connection, and waits for all responses.
  void awaitResponses(String prefix) {
    var read =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(prefix + "k"))
            .setSerializable(true)
            .build();
    var responses =
        channels.stream()
            .map(channel ->
                KVGrpc.newFutureStub(channel)
                    .withWaitForReady()
                    .withDeadlineAfter(CONNECT_SECONDS, TimeUnit.SECONDS)
                    .range(read))
            .toList();
    for (var response : responses) {
      try {
        var _ = response.get();
      } catch (InterruptedException | ExecutionException e) {
        // A refusal is a response, too.
        if (e instanceof InterruptedException
            || Status.fromThrowable(e).getCode() == Status.Code.DEADLINE_EXCEEDED) {
          throw new IllegalStateException("a connection got no response", e);
        }
      }
    }
  }

  public int count() {
    return channels.size();
  }

  public ManagedChannel get(int number) {
    return channels.get(number % channels.size());
  }

  /// Returns the first connected channel from `number` on, or any if there is none.
  ManagedChannel connected(int number) {
    for (int i = number; i < number + channels.size(); i++) {
      if (get(i).getState(true) == ConnectivityState.READY) {
        return get(i);
      }
    }
    return get(number);
  }

  /// Returns the channel of a client, whose calls select `keyspace`.
  public Channel in(String keyspace, int number) {
    var header = new Metadata();
    header.put(KEYSPACE, keyspace);
    return ClientInterceptors.intercept(
        get(number), MetadataUtils.newAttachHeadersInterceptor(header));
  }

  public EventLoop loop() {
    return group.next();
  }

  /// Runs `task` on the thread of the connections and waits for its end.
  public void run(Runnable task) {
    var _ = ask(Executors.callable(task));
  }

  /// Runs `question` on the thread of the connections and waits for its result.
  public <T> T ask(Callable<T> question) {
    try {
      return loop().submit(question).get();
    } catch (InterruptedException | ExecutionException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    group.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
  }
}
