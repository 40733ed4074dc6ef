package io.concordkv.sim.net;

import io.concordkv.base.Bytes;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/// One direction of one link.
final class LinkDirection {
  private static final int MAX_HELD = 10_000;

  final long from;
  final long to;
  final SplittableRandom chance;

  /// Frames that a clog holds back, at most `MAX_HELD`.
  private final List<Bytes> held = new ArrayList<>();

  /// Number of the current connection. Frames of earlier connections are lost.
  int connection;

  long lastArrival;

  /// Time in nanoseconds until which earlier frames occupy a link with limited bandwidth.
  long busyUntil;

  Bytes lastSent = Bytes.EMPTY;

  LinkDirection(long from, long to, SplittableRandom chance) {
    this.from = from;
    this.to = to;
    this.chance = chance;
  }

  void hold(Bytes encoded) {
    if (held.size() < MAX_HELD) {
      held.add(encoded);
    }
  }

  List<Bytes> release() {
    var released = List.copyOf(held);
    held.clear();
    return released;
  }

  boolean strikes(int thousandths) {
    return thousandths > 0 && chance.nextInt(1000) < thousandths;
  }
}
