package io.concordkv.client.internal.connect;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import java.net.InetSocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// Counts the calls of a channel against the other side's limit of HTTP/2 streams. gRPC queues
/// further calls, but reports them as sent. A call that waits here is known to be unsent. This
/// class is internal, and any thread may call it.
public final class StreamSlots implements ClientInterceptor {
  private final AtomicInteger open = new AtomicInteger();
  private final Queue<CompletableFuture<Boolean>> waiting = new ConcurrentLinkedQueue<>();

  /// That of the latest connection.
  private volatile @Nullable ChannelPipeline pipeline;

  private final int initialLimit;

  public StreamSlots() {
    this(Integer.MAX_VALUE);
  }

  /// @param initialLimit the number of streams while no connection reports a limit
  StreamSlots(int initialLimit) {
    this.initialLimit = initialLimit;
  }

  /// Follows the calls and the connections of a channel.
  public void observe(NettyChannelBuilder builder, boolean unix) {
    builder
        .intercept(this)
        .channelFactory(
            () -> {
              io.netty.channel.Channel socket =
                  unix ? new NioDomainSocketChannel() : new NioSocketChannel();
              pipeline = socket.pipeline();
              return socket;
            },
            unix ? UnixDomainSocketAddress.class : InetSocketAddress.class);
  }

  private int limit() {
    var current = pipeline;
    var http2 = current == null ? null : current.get(Http2ConnectionHandler.class);
    return http2 == null ? initialLimit : http2.connection().local().maxActiveStreams();
  }

  /// Whether a new call would have to wait.
  public boolean isFull() {
    return open.get() >= limit();
  }

  /// Whether a call that did not wait here, such as a health check, waits within gRPC.
  public boolean isOverdrawn() {
    return open.get() > limit();
  }

  /// The reason why a call was not sent while [#isFull] was true.
  public Status refusal() {
    return Status.UNAVAILABLE.withDescription(
        "the connection has no free stream: the member or its proxy allows "
            + limit()
            + " at a time. Send fewer calls at once, or raise --max-concurrent-streams or the"
            + " proxy's limit");
  }

  /// Completes `turn` with true when a stream is free. Its callback should start the call at once.
  /// The caller completes it with false to give up.
  @SuppressWarnings("CollectionUndefinedEquality") // each waiter is another object
  public void await(CompletableFuture<Boolean> turn) {
    waiting.add(turn);
    var _ =
        turn.thenAccept(free -> {
          if (!free) {
            waiting.remove(turn);
          }
        });
    admit();
  }

  private void admit() {
    while (!waiting.isEmpty() && !isFull()) {
      var next = waiting.poll();
      if (next != null) {
        next.complete(true);
      }
    }
  }

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<A> listener, Metadata headers) {
        super.start(
            new SimpleForwardingClientCallListener<>(listener) {
              @Override
              public void onClose(Status status, Metadata trailers) {
                open.decrementAndGet();
                admit();
                super.onClose(status, trailers);
              }
            },
            headers);
        open.incrementAndGet();
      }
    };
  }
}
