package io.concordkv.sim.net;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/// A set of links. Each direction of a link is separate.
public interface LinkSet {
  boolean covers(long from, long to);

  LinkSet ALL = (_, _) -> true;

  static LinkSet link(long from, long to) {
    return (a, b) -> a == from && b == to;
  }

  /// All links to and from `node`.
  static LinkSet of(long node) {
    return (a, b) -> (a == node) != (b == node);
  }

  /// All links between the group and the other nodes.
  static LinkSet around(Set<Long> group) {
    return (a, b) -> group.contains(a) != group.contains(b);
  }

  static LinkSet from(long node) {
    return (a, b) -> a == node && b != node;
  }

  static LinkSet to(long node) {
    return (a, b) -> b == node && a != node;
  }

  /// One direction of each link. `seed` chooses it.
  static LinkSet oneDirection(long seed) {
    return (a, b) -> new SplittableRandom(seed + (a ^ b)).nextBoolean() == (a < b);
  }

  /// Links between nodes without a common group. Links between two nodes outside all groups are not
  /// included.
  static LinkSet between(List<? extends Collection<Long>> groups) {
    return (a, b) -> {
      boolean known = false;
      for (var group : groups) {
        boolean first = group.contains(a);
        boolean second = group.contains(b);
        if (first && second) {
          return false;
        }
        known |= first || second;
      }
      return known;
    };
  }
}
