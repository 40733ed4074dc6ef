package io.concordkv.transport.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Lane;
import io.concordkv.transport.TestLoop;
import io.concordkv.transport.grpc.GrpcWire;
import io.concordkv.transport.tcp.TcpWire;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// Both wires work with mutual TLS. `SecureTcpIT` and `SecureGrpcIT` check all guarantees, which
/// takes hundreds of handshakes.
final class SecureWiresIT {
  private static final int SEVERAL_TLS_RECORDS = 100_000;

  private final TestLoop loop = new TestLoop();

  @Test
  void frames_arrive_over_tcp() {
    sendOnEachLane((sockets, config) -> new TcpWire(sockets, config, TestTls.ALL));
  }

  @Test
  void frames_arrive_over_grpc() {
    sendOnEachLane((sockets, config) -> new GrpcWire(sockets, config, TestTls.ALL));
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
        loop.runUntil(() -> {
          sender.send(2, probe);
          return received.contains(probe);
        });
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
