package io.concordkv.transport.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.tls.context.TlsContext;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Lane;
import io.concordkv.transport.TestLoop;
import io.concordkv.transport.grpc.GrpcWire;
import io.concordkv.transport.tcp.TcpWire;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Both wires work with mutual TLS. `SecureTcpIT` and `SecureGrpcIT` check all guarantees, which
/// takes hundreds of handshakes.
final class SecureWiresIT {
  private static final int SEVERAL_TLS_RECORDS = 100_000;

  private final TestLoop loop = new TestLoop();

  @Test
  void frames_arrive_over_tcp() {
    sendOnEachLane((sockets, config) -> new TcpWire(sockets, config, TestTls.ALL, null));
  }

  @Test
  void frames_arrive_over_grpc() {
    sendOnEachLane((sockets, config) -> new GrpcWire(sockets, config, TestTls.ALL));
  }

  @Test
  void a_tls_handshake_may_outlast_the_timeout_of_a_dial() throws IOException {
    var checking = new CompletableFuture<Boolean>();
    var timedOut = new CompletableFuture<String>();
    try (var silent = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      var slow =
          new PeerTls() {
            @Override
            public @Nullable TlsContext accepting(InetSocketAddress listen) {
              return null;
            }

            @Override
            public @Nullable TlsContext dialing(InetSocketAddress peer) {
              var context = TestTls.ALL.dialing(peer);
              context.alsoTrust(_ -> checking.complete(true) && timedOut.join().isEmpty());
              return peer.getPort() == silent.getLocalPort() ? null : context;
            }
          };
      try (var sender = impatient(1, slow, timedOut::complete);
          var receiver = impatient(2, TestTls.ALL, _ -> {})) {
        var peers = new TreeMap<>(Map.of(2L, receiver.localAddress()));
        sender.roster(Roster.of(new TreeMap<>(peers)));
        loop.runUntil(() -> checking.isDone() || timedOut.isDone());
        peers.put(3L, (InetSocketAddress) silent.getLocalSocketAddress());
        sender.roster(Roster.of(peers));
        loop.runUntil(timedOut::isDone);

        // The later dial is the first to fail.
        assertThat(timedOut.join()).startsWith("peer=3").contains("no answer within");
        loop.runUntil(() -> sender.connected(2));
      } finally {
        timedOut.complete("ended");
      }
    }
  }

  private PeerTransport impatient(long node, PeerTls tls, Consumer<String> problems) {
    var listen = List.of(PeerTransportContract.anyPort());
    var usual = PeerConfig.of(node, 42, node, "", listen, new SplittableRandom(node), problems);
    var config =
        new PeerConfig(
            usual.self(),
            usual.cluster(),
            usual.directoryId(),
            usual.advertised(),
            usual.listen(),
            usual.peers(),
            usual.maxFrameBytes(),
            usual.queueFrames(),
            usual.queueBytes(),
            usual.firstBackoff(),
            usual.maxBackoff(),
            Duration.ofMillis(500),
            usual.random(),
            usual.problems());
    return PeerTransport.open(loop, config, (sockets, it) -> new TcpWire(sockets, it, tls, null));
  }

  private void sendOnEachLane(Wire.Maker wire) {
    var payload = new byte[SEVERAL_TLS_RECORDS];
    new SplittableRandom(1).nextBytes(payload);
    try (var sender = open(1, wire);
        var receiver = open(2, wire)) {
      var received = new ArrayList<Frame>();
      receiver.onFrame((_, frame) -> received.add(frame));
      sender.roster(Roster.of(new TreeMap<>(Map.of(2L, receiver.localAddress()))));
      for (var lane : Lane.values()) {
        // A lane may drop frames until it is connected.
        var probe = new Frame(lane, 1, 1, Bytes.EMPTY);
        loop.repeatUntil(() -> sender.send(2, probe), () -> received.contains(probe));
      }
      var large = new Frame(Lane.BULK, 1, 2, Bytes.wrap(payload));
      sender.send(2, large);
      loop.runUntil(() -> received.stream().anyMatch(frame -> frame.kind() == large.kind()));
      assertThat(received).containsOnlyOnce(large);
    }
  }

  private PeerTransport open(long node, Wire.Maker wire) {
    var listen = List.of(PeerTransportContract.anyPort());
    var config = PeerConfig.of(node, 42, node, "", listen, new SplittableRandom(node), _ -> {});
    return PeerTransport.open(loop, config, wire);
  }
}
