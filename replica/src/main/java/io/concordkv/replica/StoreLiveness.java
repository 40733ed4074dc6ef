package io.concordkv.replica;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/// Tracks which other nodes are alive, by their frames, once for all groups (store liveness, as in
/// CockroachDB). It is only a hint: a group that wakes checks its peers itself.
final class StoreLiveness {
  private static final class Neighbour {
    long heardAt;
    long life;
    boolean lives;
    boolean connected;
  }

  private final int silentTicks;
  private final TreeMap<Long, Neighbour> known = new TreeMap<>();
  private long now;

  /// @param silentTicks ticks without a frame after which a node counts as dead
  StoreLiveness(int silentTicks) {
    this.silentTicks = silentTicks;
  }

  boolean lives(long node) {
    var neighbour = known.get(node);
    return neighbour != null && neighbour.lives;
  }

  /// Records a frame. Returns whether the node was dead or unknown until now.
  boolean heard(long node) {
    var neighbour = known.get(node);
    if (neighbour == null) {
      neighbour = new Neighbour();
      known.put(node, neighbour);
    }
    neighbour.heardAt = now;
    boolean back = !neighbour.lives;
    neighbour.lives = true;
    return back;
  }

  /// Records a heartbeat of a node. Returns whether the node has restarted since the last one.
  boolean beat(long node, long life) {
    var neighbour = known.get(node);
    if (neighbour == null || neighbour.life == life) {
      return false;
    }
    boolean reborn = neighbour.life != 0;
    neighbour.life = life;
    return reborn;
  }

  /// Counts ticks. Returns the nodes that have just died: silent for too long, or disconnected and
  /// silent since.
  List<Long> tick(int count, LongPredicate connected) {
    now += count;
    var died = new ArrayList<Long>();
    known.forEach((node, neighbour) -> {
      boolean was = neighbour.connected;
      neighbour.connected = connected.test(node);
      boolean closed = was && !neighbour.connected;
      if (neighbour.lives && (closed || now - neighbour.heardAt > silentTicks)) {
        neighbour.lives = false;
        died.add(node);
      }
    });
    return died;
  }
}
