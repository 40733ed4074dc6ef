package io.concordkv.replica;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/// Tracks the active groups of a loop, which tick, and the quiesced ones, which do not. A quiesced
/// group costs only its share of the heartbeats between nodes.
final class QuiescedGroups {
  /// Number of ticks in which every quiesced group is checked once, unless there are few.
  private static final int LOOK_TICKS = 64;

  private static final int FEW = 64;

  private final TreeMap<Long, Replica> up = new TreeMap<>();
  private final TreeMap<Long, Replica> asleep = new TreeMap<>();
  private final TreeSet<Long> companions = new TreeSet<>();
  private long lookedAt;
  private boolean looking;

  void add(Replica replica) {
    up.put(replica.group(), replica);
  }

  void remove(long group) {
    up.remove(group);
    asleep.remove(group);
  }

  /// The group has work to do.
  void wake(Replica replica) {
    asleep.remove(replica.group());
    up.put(replica.group(), replica);
  }

  /// Whether no active group needs the next tick in time. False if there are many of them.
  boolean calm() {
    return up.size() <= FEW && up.values().stream().allMatch(Replica::calm);
  }

  /// Counts ticks of the active groups. A group that quiesces then is removed from them.
  void tick(int count) {
    if (up.isEmpty()) {
      return;
    }
    var fallen = new ArrayList<Replica>();
    for (var replica : List.copyOf(up.values())) {
      replica.tick(count);
      if (replica.asleep()) {
        fallen.add(replica);
      }
    }
    fallen.forEach(this::laid);
  }

  /// The group has quiesced.
  void laid(Replica replica) {
    up.remove(replica.group());
    asleep.put(replica.group(), replica);
    companions.addAll(replica.members());
  }

  /// The nodes with a member of a currently or recently quiesced group.
  Set<Long> companions() {
    if (asleep.isEmpty()) {
      companions.clear();
    }
    return companions;
  }

  /// The quiesced groups that match `concerns`.
  List<Replica> sleepers(Predicate<Replica> concerns) {
    return asleep.values().stream().filter(concerns).toList();
  }

  /// Starts a check of all quiesced groups, a few per tick. False if one is in progress.
  boolean look() {
    boolean begins = !looking;
    if (begins) {
      looking = true;
      lookedAt = Long.MIN_VALUE;
    }
    return begins;
  }

  /// The quiesced groups to check in this tick.
  List<Replica> looked() {
    if (!looking) {
      return List.of();
    }
    int most = Math.max(FEW, asleep.size() / LOOK_TICKS);
    var some = new ArrayList<Replica>(Math.min(most, asleep.size()));
    for (var each : asleep.tailMap(lookedAt, false).values()) {
      if (some.size() == most) {
        return some;
      }
      lookedAt = each.group();
      some.add(each);
    }
    looking = false;
    return some;
  }
}
