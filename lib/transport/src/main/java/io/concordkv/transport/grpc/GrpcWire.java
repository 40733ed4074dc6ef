package io.concordkv.transport.grpc;

import io.concordkv.tls.TlsException;
import io.concordkv.tls.context.TlsContext;
import io.concordkv.transport.Frame;
import io.concordkv.transport.peer.Accepted;
import io.concordkv.transport.peer.Handshake;
import io.concordkv.transport.peer.Line;
import io.concordkv.transport.peer.PeerConfig;
import io.concordkv.transport.peer.PeerTls;
import io.concordkv.transport.peer.Sockets;
import io.concordkv.transport.peer.Wire;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The gRPC wire. Each connection carries one call for its whole lifetime.
public final class GrpcWire implements Wire {
  /// Limit of unread bytes on one connection. The window is fixed, because grpc-java would
  /// otherwise measure the best size with a ping for each burst of data.
  private static final int WINDOW_BYTES = 4 << 20;

  /// A message holds more than one frame only up to this size.
  private static final int BATCH_BYTES = 1 << 20;

  /// Limit of the headers of a call, including those that a proxy adds. The default of gRPC is 8
  /// KiB.
  static final int MAX_HEADER_BYTES = 16 << 20;

  private static final Duration PATIENCE = Duration.ofSeconds(1);

  private final Sockets sockets;
  private final PeerConfig config;
  private final PeerTls tls;
  private final List<Server> servers = new ArrayList<>();

  public GrpcWire(Sockets sockets, PeerConfig config, PeerTls tls) {
    this.sockets = sockets;
    this.config = config;
    this.tls = tls;
  }

  @Override
  public InetSocketAddress listen(InetSocketAddress address, Accepted accepted) {
    var service =
        ServerServiceDefinition.builder(RawMessages.CARRY.getServiceName())
            .addMethod(
                RawMessages.CARRY,
                (call, _) ->
                    new GrpcIncoming(call, peer -> tls.permitsReverse(address, peer))
                        .begin(accepted))
            .addMethod(RawMessages.MEMBERS, (call, _) -> new GrpcPage(call).begin(accepted))
            .build();
    var secure = tls.accepting(address);
    var builder =
        NettyServerBuilder.forAddress(address, SecureGrpc.credentials(secure, accepted::refused))
            .channelFactory(accepted.listeners())
            .bossEventLoopGroup(sockets.group())
            .workerEventLoopGroup(sockets.group())
            .directExecutor()
            .flowControlWindow(WINDOW_BYTES)
            .maxInboundMessageSize(config.maxFrameBytes() + BATCH_BYTES)
            .maxInboundMetadataSize(MAX_HEADER_BYTES)
            .maxConcurrentCallsPerConnection(1)
            .maxConnectionIdle(config.timeout().toNanos(), TimeUnit.NANOSECONDS)
            .addStreamTracerFactory(HelloLimit.FACTORY)
            .addService(service);
    sockets.listenOptions(builder::withOption);
    sockets.acceptOptions(config.timeout(), builder::withChildOption);
    try {
      var server = builder.build().start();
      servers.add(server);
      return (InetSocketAddress) server.getListenSockets().getFirst();
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot listen for peers on " + address + ": " + e.getMessage(), e);
    }
  }

  @Override
  public Line dial(InetSocketAddress address, Handshake.Hello hello, Line.Events events) {
    @Nullable TlsContext secure;
    try {
      secure = tls.dialing(address);
    } catch (TlsException unusable) {
      sockets.thread().execute(() -> events.ended(false, String.valueOf(unusable.getMessage())));
      return new ClosedLine();
    }
    var builder =
        SecureGrpc.channel(address, secure)
            .channelType(sockets.dialing())
            .eventLoopGroup(sockets.group())
            .directExecutor()
            .disableRetry()
            .maxInboundMessageSize(config.maxFrameBytes() + BATCH_BYTES)
            .maxInboundMetadataSize(MAX_HEADER_BYTES)
            .flowControlWindow(WINDOW_BYTES);
    sockets.dialOptions(config.timeout(), builder::withOption);
    return GrpcLine.dial(builder.build(), sockets.thread(), hello, events);
  }

  /// The line of a dial that failed at once.
  private static final class ClosedLine implements Line {
    @Override
    public boolean writable() {
      return false;
    }

    @Override
    public void write(List<Frame> frames, int bytes, Runnable gone) {
      gone.run();
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }

  /// The address without its host name: gRPC refuses names with an underscore.
  static InetSocketAddress nameless(InetSocketAddress address) {
    var literal = InetAddress.ofLiteral(address.getAddress().getHostAddress());
    return new InetSocketAddress(literal, address.getPort());
  }

  @Override
  public void close() {
    for (var server : servers) {
      try {
        boolean _ = server.shutdownNow().awaitTermination(PATIENCE.toNanos(), TimeUnit.NANOSECONDS);
      } catch (InterruptedException _) {
        // The owner closes the sockets afterwards in any case.
      }
    }
  }
}
