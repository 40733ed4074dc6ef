package io.concordkv.edge.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.text.NetworkUrl;
import io.concordkv.proto.health.HealthCheckRequest;
import io.concordkv.proto.health.HealthGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Connections to nodes that fail and return.
final class NodeChannelsIT {
  /// After this number of failures, gRPC waits 2 minutes before it dials again.
  private static final int FAILURES = 15;

  private static final int PATIENCE_SECONDS = 30;

  private final List<ManagedChannel> dialled = new ArrayList<>();
  private final List<Server> servers = new ArrayList<>();

  /// The ports of the nodes. Nothing listens there, and no other program gets them.
  private final List<Socket> ports = List.of(reserved(), reserved());

  private final NodeChannels channels =
      new NodeChannels(
          node -> NetworkUrl.parse("http://127.0.0.1:" + ports.get((int) node).getLocalPort()),
          this::dial);

  private ManagedChannel dial(NetworkUrl url) {
    var channel = NettyChannelBuilder.forAddress(url.host(), url.port()).usePlaintext().build();
    dialled.add(channel);
    return channel;
  }

  private static Socket reserved() {
    try {
      var socket = new Socket();
      socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      return socket;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /// Starts a node without services.
  private void start(int node) throws IOException {
    var address = ports.get(node).getLocalSocketAddress();
    ports.get(node).close();
    servers.add(NettyServerBuilder.forAddress(address).build().start());
  }

  @AfterEach
  void stop() throws IOException {
    channels.close();
    servers.forEach(Server::shutdownNow);
    for (var port : ports) {
      port.close();
    }
  }

  /// Calls an unknown method: a node that responds says so.
  private Status.Code call(List<Long> nodes) {
    Channel channel = Objects.requireNonNull(channels.to(nodes));
    var options = CallOptions.DEFAULT.withDeadlineAfter(PATIENCE_SECONDS, TimeUnit.SECONDS);
    try {
      ClientCalls.blockingUnaryCall(
          channel, HealthGrpc.getCheckMethod(), options, HealthCheckRequest.getDefaultInstance());
      return Status.Code.OK;
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode();
    }
  }

  /// Lets all connections fail as often as in an outage of many minutes.
  private void outage(List<Long> nodes) throws InterruptedException {
    for (int i = 0; i < nodes.size(); i++) {
      assertThat(call(nodes)).isEqualTo(Status.Code.UNAVAILABLE);
    }
    dialled.removeIf(ManagedChannel::isShutdown);
    for (var channel : dialled) {
      for (int i = 0; i < FAILURES; i++) {
        await(channel, ConnectivityState.TRANSIENT_FAILURE);
        channel.resetConnectBackoff();
      }
      await(channel, ConnectivityState.TRANSIENT_FAILURE);
    }
  }

  private static void await(ManagedChannel channel, ConnectivityState wanted)
      throws InterruptedException {
    for (var state = channel.getState(true); state != wanted; state = channel.getState(true)) {
      var changed = new CountDownLatch(1);
      channel.notifyWhenStateChanged(state, changed::countDown);
      assertThat(changed.await(PATIENCE_SECONDS, TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void the_channel_to_a_removed_node_is_closed() {
    var _ = channels.to(List.of(0L, 1L));

    channels.retain(List.of(1L));

    assertThat(dialled).map(ManagedChannel::isShutdown).containsExactly(true, false);
  }

  @Test
  void a_node_gets_calls_as_soon_as_it_returns_from_a_long_outage()
      throws IOException, InterruptedException {
    outage(List.of(0L));
    start(0);
    assertThat(call(List.of(0L))).isEqualTo(Status.Code.UNIMPLEMENTED);
  }

  @Test
  void the_first_node_that_returns_gets_the_calls() throws IOException, InterruptedException {
    var nodes = List.of(0L, 1L);
    outage(nodes);
    start(1);
    assertThat(List.of(call(nodes), call(nodes))).contains(Status.Code.UNIMPLEMENTED);
    assertThat(call(nodes)).isEqualTo(Status.Code.UNIMPLEMENTED);
  }
}
