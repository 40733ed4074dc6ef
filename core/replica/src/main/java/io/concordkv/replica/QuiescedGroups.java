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
  private static final int SCAN_TICKS = 64;

  private static final int FEW = 64;

  private final TreeMap<Long, Replica> active = new TreeMap<>();
  private final TreeMap<Long, Replica> quiesced = new TreeMap<>();
  private final TreeSet<Long> peerNodes = new TreeSet<>();

  /// The id of the last group that the running scan has visited.
  private long lastScanned;

  /// Whether a scan of the quiesced groups is in progress. It spans several ticks.
  private boolean scanning;

  /// The start of the log's current segment when the last scan began.
  private long trimmedAt;

  /// Whether a group of the last scan still waits for a flush, so that another scan must follow.
  private boolean flushing;

  void add(Replica replica) {
    active.put(replica.group(), replica);
  }

  void remove(long group) {
    active.remove(group);
    quiesced.remove(group);
  }

  /// The group has work to do.
  void wake(Replica replica) {
    quiesced.remove(replica.group());
    active.put(replica.group(), replica);
  }

  /// Whether no active group needs the next tick in time. False if there are many of them.
  boolean calm() {
    return active.size() <= FEW && active.values().stream().allMatch(Replica::calm);
  }

  /// Counts ticks of the active groups. A group that quiesces then is removed from them.
  void tick(int count) {
    if (active.isEmpty()) {
      return;
    }
    var newlyQuiesced = new ArrayList<Replica>();
    for (var replica : List.copyOf(active.values())) {
      replica.tick(count);
      if (replica.quiesced()) {
        newlyQuiesced.add(replica);
      }
    }
    newlyQuiesced.forEach(this::markQuiesced);
  }

  /// The group has quiesced.
  void markQuiesced(Replica replica) {
    active.remove(replica.group());
    quiesced.put(replica.group(), replica);
    peerNodes.addAll(replica.members());
  }

  /// The nodes with a member of a currently or recently quiesced group.
  Set<Long> peerNodes() {
    if (quiesced.isEmpty()) {
      peerNodes.clear();
    }
    return peerNodes;
  }

  /// Whether an active member waits for a leader that may have quiesced without it.
  boolean missesLeader() {
    return active.values().stream().anyMatch(each -> each.contact().missesQuiescedLeader());
  }

  /// The quiesced groups that match `concerns`.
  List<Replica> matching(Predicate<Replica> concerns) {
    return quiesced.values().stream().filter(concerns).toList();
  }

  /// Starts a check of all quiesced groups, a few per tick. False if one is in progress.
  private boolean beginScan() {
    boolean begins = !scanning;
    if (begins) {
      scanning = true;
      lastScanned = Long.MIN_VALUE;
    }
    return begins;
  }

  /// The quiesced groups to check in this tick.
  private List<Replica> nextScanned() {
    if (!scanning) {
      return List.of();
    }
    int most = Math.max(FEW, quiesced.size() / SCAN_TICKS);
    var some = new ArrayList<Replica>(Math.min(most, quiesced.size()));
    for (var each : quiesced.tailMap(lastScanned, false).values()) {
      if (some.size() == most) {
        return some;
      }
      lastScanned = each.group();
      some.add(each);
    }
    scanning = false;
    return some;
  }

  /// Lets some groups trim their logs. After the log has begun a new `segment`, quiesced groups may
  /// be the only ones that need the oldest.
  void trimLogs(long segment, boolean urgent) {
    if ((segment != trimmedAt || flushing || urgent) && beginScan()) {
      trimmedAt = segment;
      flushing = false;
    }
    for (var replica : nextScanned()) {
      flushing |= replica.trimLog();
    }
  }
}
