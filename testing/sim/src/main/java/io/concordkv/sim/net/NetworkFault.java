package io.concordkv.sim.net;

import java.util.List;

/// A network fault that lasts until its removal. Several faults can be active at once.
public sealed interface NetworkFault {
  LinkSet route();

  /// All frames are lost.
  record Cut(LinkSet route) implements NetworkFault {}

  /// Dials to some network interfaces fail, and their connections die without a reset. Connections
  /// that were dialed in the other direction still carry frames both ways. Has an effect only after
  /// [SimNetwork#useConnections].
  ///
  /// @param usable the one interface that still works, modulo their number; negative: none
  /// @param silent whether a dial gets no response, instead of a refusal
  record Undialable(LinkSet route, int usable, boolean silent) implements NetworkFault {
    boolean blocks(long from, long to, int toInterface) {
      return route.covers(from, to)
          && (usable < 0 || usable % SimAddress.INTERFACES != toInterface);
    }
  }

  /// Frames of these kinds are lost, all others arrive.
  record Deaf(LinkSet route, List<Integer> kinds) implements NetworkFault {
    public Deaf {
      kinds = List.copyOf(kinds);
    }
  }

  record Foul(LinkSet route, NetworkQuality weather) implements NetworkFault {}

  /// Frames of these kinds, or all frames if the list is empty, get a random extra delay. It is at
  /// most `maxMicros`, so that frames overtake one another.
  record Late(LinkSet route, List<Integer> kinds, int maxMicros) implements NetworkFault {
    public Late {
      kinds = List.copyOf(kinds);
    }

    boolean delays(int kind) {
      return kinds.isEmpty() || kinds.contains(kind);
    }
  }

  /// Frames wait until the fault ends, then all arrive at once.
  record Clog(LinkSet route) implements NetworkFault {}

  /// Before each frame of replication, an older frame like it arrives at the same node, from its
  /// original sender. Random repetitions hardly ever arrive when a node could mistake them for the
  /// newer frame.
  record Echo(LinkSet route) implements NetworkFault {}

  /// The bandwidth of each link is limited.
  record Narrow(LinkSet route, long bytesPerSecond) implements NetworkFault {}
}
