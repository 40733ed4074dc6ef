package io.concordkv.node.health;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.Clock;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;

/// Reads the clocks of the other members (Cristian, 1989). On the loop.
final class PeerClocks {
  private static final long PERIOD_NANOS = Duration.ofSeconds(5).toNanos();
  private static final long EXPIRY_NANOS = 3 * PERIOD_NANOS;

  /// A slower response is too inexact.
  private static final long MAX_ROUND_TRIP_NANOS = Duration.ofSeconds(2).toNanos();

  private final Clock clock;
  private final Transport transport;
  private final TreeMap<Long, Reading> readings = new TreeMap<>();

  /// The time of the next questions.
  private long dueNanos;

  /// The two times of a member at a moment of the local monotonic clock.
  record Reading(long nanos, long wallMillis, long steadyMillis) {
    private Reading at(long nowNanos) {
      long elapsed = Duration.ofNanos(nowNanos - nanos).toMillis();
      return new Reading(nowNanos, wallMillis + elapsed, steadyMillis + elapsed);
    }
  }

  PeerClocks(Clock clock, Transport transport) {
    this.clock = clock;
    this.transport = transport;
    dueNanos = clock.nanos();
  }

  void sweep(List<Long> peers) {
    long now = clock.nanos();
    readings.keySet().retainAll(peers);
    readings.values().removeIf(each -> now - each.nanos > EXPIRY_NANOS);
    if (now - dueNanos >= 0) {
      dueNanos = now + PERIOD_NANOS;
      peers.stream()
          .filter(transport::connected)
          .forEach(peer -> send(peer, new ByteWriter().flag(false).u64(now)));
    }
  }

  void receive(long from, Frame frame, long steadyMillis) {
    var in = new ByteReader(frame.payload());
    boolean reply = in.flag();
    long askedNanos = in.u64();
    long roundTrip = clock.nanos() - askedNanos;
    if (!reply) {
      send(
          from,
          new ByteWriter()
              .flag(true)
              .u64(askedNanos)
              .u64(clock.wall().toEpochMilli())
              .u64(steadyMillis));
    } else if (roundTrip >= 0 && roundTrip <= MAX_ROUND_TRIP_NANOS) {
      readings.put(from, new Reading(askedNanos + roundTrip / 2, in.u64(), in.u64()));
    }
  }

  private void send(long to, ByteWriter payload) {
    transport.send(to, FrameKind.CLOCK.frame(ShardMap.DEFAULT_SHARD, payload.finish()));
  }

  /// The current times of the members that have responded recently.
  List<Reading> now() {
    long now = clock.nanos();
    return readings.values().stream().map(each -> each.at(now)).toList();
  }
}
