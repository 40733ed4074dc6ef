package io.concordkv.replica.peer;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/// Tracks which other nodes are alive, by their frames, once for all groups (store liveness, as in
/// CockroachDB). It is only a hint: a group that wakes checks its peers itself.
public final class StoreLiveness {
  /// A node is forgotten after this multiple of `silentTicks`, since it may have been removed.
  private static final long FORGET_FACTOR = 100;

  private static final class PeerState {
    /// The tick of the last frame from the node.
    long heardAt;

    /// The random number of the node's current process, or 0 if it has sent none.
    long life;

    /// Whether the node counts as running.
    boolean lives;

    /// Whether it was connected at the last tick.
    boolean connected;
  }

  private final int silentTicks;
  private final TreeMap<Long, PeerState> known = new TreeMap<>();

  /// The number of ticks so far.
  private long now;

  /// @param silentTicks ticks without a frame after which a node counts as dead
  public StoreLiveness(int silentTicks) {
    this.silentTicks = silentTicks;
  }

  public boolean lives(long node) {
    var peer = known.get(node);
    return peer != null && peer.lives;
  }

  /// Records a frame. Returns whether the node was dead or unknown until now.
  public boolean heard(long node) {
    var peer = known.get(node);
    if (peer == null) {
      peer = new PeerState();
      known.put(node, peer);
    }
    peer.heardAt = now;
    boolean back = !peer.lives;
    peer.lives = true;
    return back;
  }

  /// Records a heartbeat of a node. Returns whether the node has restarted since the last one.
  public boolean beat(long node, long life) {
    var peer = known.get(node);
    if (peer == null || peer.life == life) {
      return false;
    }
    boolean restarted = peer.life != 0;
    peer.life = life;
    return restarted;
  }

  /// The live nodes that have sent heartbeats. They have or had a quiesced group with this node.
  public List<Long> beating() {
    return known.entrySet().stream()
        .filter(each -> each.getValue().lives && each.getValue().life != 0)
        .map(Map.Entry::getKey)
        .toList();
  }

  /// Counts ticks. Returns the nodes that have just died: silent for too long, or disconnected and
  /// silent since.
  public List<Long> tick(int count, LongPredicate connected) {
    now += count;
    var died = new ArrayList<Long>();
    known.forEach((node, peer) -> {
      boolean was = peer.connected;
      peer.connected = connected.test(node);
      boolean closed = was && !peer.connected;
      if (peer.lives && (closed || now - peer.heardAt > silentTicks)) {
        peer.lives = false;
        died.add(node);
      }
    });
    known.values().removeIf(peer -> now - peer.heardAt > FORGET_FACTOR * silentTicks);
    return died;
  }
}
