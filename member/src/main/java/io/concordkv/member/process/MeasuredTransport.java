package io.concordkv.member.process;

import io.concordkv.base.env.Clock;
import io.concordkv.edge.metrics.MemberMetrics;
import io.concordkv.replica.wire.MessageCodec;
import io.concordkv.transport.Frame;
import io.concordkv.transport.InboundPeer;
import io.concordkv.transport.Receiver;
import io.concordkv.transport.Transport;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Measures the traffic with other members. The round-trip time is that of heartbeats, which only
/// the leader sends. All calls are on the loop of the node.
final class MeasuredTransport implements Transport {
  private final Transport transport;
  private final Clock clock;
  private final MemberMetrics metrics;

  /// The times of unanswered heartbeats, by member.
  private final TreeMap<Long, Long> heartbeats = new TreeMap<>();

  MeasuredTransport(Transport transport, Clock clock, MemberMetrics metrics) {
    this.transport = transport;
    this.clock = clock;
    this.metrics = metrics;
  }

  @Override
  public void send(long toNode, Frame frame) {
    var peer = metrics.peer(toNode);
    peer.sent(frame.payload().length());
    if (!transport.connected(toNode)) {
      peer.failed();
    } else if (frame.kind() == MessageCodec.HEARTBEAT) {
      metrics.heartbeat(peer);
      heartbeats.putIfAbsent(toNode, clock.nanos());
    }
    transport.send(toNode, frame);
  }

  @Override
  public void onFrame(Receiver receiver) {
    transport.onFrame((from, frame) -> {
      var peer = metrics.peer(from);
      peer.received(frame.payload().length());
      if (frame.kind() == MessageCodec.HEARTBEAT_REPLY) {
        var sent = heartbeats.remove(from);
        if (sent != null) {
          peer.answered(clock.nanos() - sent);
        }
      }
      receiver.receive(from, frame);
    });
  }

  @Override
  public void onDisconnect(LongConsumer listener) {
    transport.onDisconnect(node -> {
      heartbeats.remove(node);
      metrics.peer(node).disconnected();
      listener.accept(node);
    });
  }

  @Override
  public boolean connected(long node) {
    return transport.connected(node);
  }

  @Override
  public @Nullable InboundPeer inboundOnly(long node) {
    return transport.inboundOnly(node);
  }

  @Override
  public void close() {
    transport.close();
  }
}
