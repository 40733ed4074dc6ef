package io.concordkv.edge.forward;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Chooses the member that gets the forwarded calls of one shard. Internal. Any thread may call it.
///
/// The order of preference is:
/// 1. replicas in this member's datacenter, the leader first;
/// 2. the leader, as the latest response has named it;
/// 3. the rest of the placement, rotated by the shard id to spread the load;
/// 4. members of earlier placements, which serve until a move is complete.
///
/// The choice skips members that are [suspect][MemberLiveness], know no leader or do not serve the
/// shard, and probes them until they recover. A call that cannot be repeated goes to a member that
/// has responded for this shard within the last second; otherwise it waits for a probe.
///
/// Invariant: a wrong choice costs a hop or a delay, never correctness.
public final class ReplicaChoice {
  /// The time for which a response shows that its member serves the shard.
  static final long FRESH_NANOS = 1_000_000_000;

  /// The deadline of a probe, and the longest time that a call waits for probes.
  static final long MAX_WAIT_NANOS = 5_000_000_000L;

  /// Stands for no member.
  static final long NOBODY = 0;

  /// Limit of the remembered members of earlier placements.
  private static final int MAX_FORMER = 7;

  /// The state of a shard at a member, from best to worst.
  enum Service {
    SERVING,
    LEADERLESS,
    ABSENT
  }

  /// The next step of a call.
  ///
  /// @param member the member that gets the call. If it is empty, ask again after a probe has
  ///   ended, or a moment later
  /// @param probes the members to probe. Report the end of each probe with [#probeEnded]
  record Step(OptionalLong member, List<Long> probes) {}

  private static final class Candidate {
    Service service = Service.SERVING;
    boolean responded;
    long respondedNanos;

    boolean probing;
    long probedNanos;

    boolean isFresh(long nowNanos) {
      return responded && nowNanos - respondedNanos < FRESH_NANOS;
    }

    boolean isOverdue(long nowNanos) {
      return probing
          && !isFresh(nowNanos)
          && nowNanos - probedNanos >= MemberLiveness.PATIENCE_NANOS;
    }
  }

  private final long shard;
  private final long self;

  /// The members that should have a replica.
  private List<Long> placement = List.of();

  /// The members in this member's datacenter.
  private List<Long> near = List.of();

  /// The members that have left the placement, and may still have a replica.
  private List<Long> former = List.of();

  /// The last reported leader, or `NOBODY`.
  private long leader;

  /// In the order of preference.
  private Map<Long, Candidate> candidates = Map.of();

  /// @param self the id of this member, which is never chosen
  public ReplicaChoice(long shard, long self) {
    this.shard = shard;
    this.self = self;
  }

  /// Returns a choice among `members` for calls that the shard map does not direct.
  public static ReplicaChoice among(List<Long> members) {
    var choice = new ReplicaChoice(0, NOBODY);
    choice.place(members, members);
    return choice;
  }

  public long shard() {
    return shard;
  }

  /// Follows the shard map.
  ///
  /// @param nearby the members of the placement in this member's datacenter
  public synchronized void place(List<Long> members, List<Long> nearby) {
    if (!members.equals(placement) || !nearby.equals(near)) {
      former =
          Stream.concat(placement.stream(), former.stream())
              .filter(member -> !members.contains(member))
              .limit(MAX_FORMER)
              .toList();
      placement = members;
      near = nearby;
      reorder();
    }
  }

  /// Takes a hint about the leader; 0 is ignored.
  public synchronized void follow(long hint) {
    if (hint != NOBODY && hint != leader) {
      leader = hint;
      reorder();
      var named = candidates.get(hint);
      if (named != null && named.service != Service.SERVING) {
        named.service = Service.SERVING;
        named.responded = false;
      }
    }
  }

  /// The last known leader, or 0 if there is none.
  public synchronized long leader() {
    return leader;
  }

  /// The other members that may serve the shard, the preferred one first.
  public synchronized List<Long> members() {
    return List.copyOf(candidates.keySet());
  }

  private void reorder() {
    var order = new ArrayList<>(placement);
    Collections.rotate(order, Long.hashCode(shard));
    order.addAll(former);
    if (leader != NOBODY) {
      order.addFirst(leader);
    }
    order.sort(Comparator.comparing(member -> !near.contains(member)));
    var next = new LinkedHashMap<Long, Candidate>();
    for (long member : order) {
      if (self == NOBODY || member != self) {
        next.put(member, Objects.requireNonNullElseGet(candidates.get(member), Candidate::new));
      }
    }
    candidates = next;
  }

  /// Notes the response to a call or a probe.
  ///
  /// @param hint the leader that it names, or 0 if it names none
  synchronized void responded(long member, Service service, long hint, long nowNanos) {
    follow(hint);
    var candidate = candidates.get(member);
    if (candidate == null) {
      return;
    }
    candidate.service = service;
    candidate.responded = true;
    candidate.respondedNanos = nowNanos;
    if (service == Service.ABSENT && !placement.contains(member)) {
      former = former.stream().filter(each -> each != member).toList();
      leader = leader == member ? NOBODY : leader;
      reorder();
    }
  }

  synchronized void probeEnded(long member) {
    var candidate = candidates.get(member);
    if (candidate != null) {
      candidate.probing = false;
    }
  }

  /// Chooses the member for a call that no member has.
  ///
  /// @param failed the members that have already failed this call
  /// @param sinceNanos the start of the call
  /// @return the next step, or null if no member is left
  synchronized @Nullable Step next(
      MemberLiveness liveness,
      boolean repeatable,
      Collection<Long> failed,
      long sinceNanos,
      long nowNanos) {
    var left = new LinkedHashMap<>(candidates);
    failed.forEach(left::remove);
    if (left.size() <= 1) {
      return left.isEmpty()
          ? null
          : new Step(OptionalLong.of(left.firstEntry().getKey()), List.of());
    }
    boolean mayWait = nowNanos - sinceNanos < MAX_WAIT_NANOS;
    var probes = new ArrayList<Long>();
    var step = search(left, liveness, !repeatable && mayWait, probes, nowNanos);
    if (step != null) {
      return step;
    }
    // No member is known to serve. One without a leader can wait for the election itself.
    var best =
        Collections.min(
            left.entrySet(),
            Comparator.comparing(
                    (Map.Entry<Long, Candidate> each) -> each.getValue().service == Service.ABSENT)
                .thenComparing(each -> liveness.isUnreachable(each.getKey()))
                .thenComparing(
                    each -> !responds(each.getKey(), each.getValue(), liveness, nowNanos)));
    boolean electing =
        best.getValue().service == Service.LEADERLESS
            && responds(best.getKey(), best.getValue(), liveness, nowNanos);
    boolean undecided =
        left.entrySet().stream()
            .anyMatch(each ->
                !liveness.isUnreachable(each.getKey())
                    && (each.getValue().probing || liveness.isSuspect(each.getKey(), nowNanos)));
    return new Step(
        mayWait && undecided && !electing ? OptionalLong.empty() : OptionalLong.of(best.getKey()),
        probes);
  }

  /// Watches the member that has an open call. The step names a replacement if that member has left
  /// a probe unanswered for `patienceNanos`, and another one responds.
  synchronized Step watch(
      MemberLiveness liveness,
      long member,
      Collection<Long> failed,
      long patienceNanos,
      long nowNanos) {
    var probes = new ArrayList<Long>();
    var others = new LinkedHashMap<>(candidates);
    var current = others.remove(member);
    failed.forEach(others::remove);
    if (!others.isEmpty() && liveness.isProbeDue(member, nowNanos)) {
      probe(
          member,
          Objects.requireNonNullElseGet(current, Candidate::new),
          liveness,
          probes,
          nowNanos);
    }
    if (liveness.silenceNanos(member, nowNanos) < patienceNanos) {
      return new Step(OptionalLong.empty(), probes);
    }
    var step = search(others, liveness, true, probes, nowNanos);
    if (step != null) {
      return step;
    }
    // A serializable read needs no leader.
    return new Step(
        others.entrySet().stream()
            .filter(each ->
                each.getValue().service == Service.LEADERLESS && each.getValue().isFresh(nowNanos))
            .mapToLong(Map.Entry::getKey)
            .findFirst(),
        probes);
  }

  /// Finds the first member that serves, and probes the skipped ones. Returns null if none serves.
  private static @Nullable Step search(
      Map<Long, Candidate> order,
      MemberLiveness liveness,
      boolean needsProof,
      List<Long> probes,
      long nowNanos) {
    for (var each : order.entrySet()) {
      long member = each.getKey();
      var candidate = each.getValue();
      boolean usable =
          candidate.service == Service.SERVING && responds(member, candidate, liveness, nowNanos);
      if (usable && (!needsProof || candidate.isFresh(nowNanos))) {
        liveness.track(member, nowNanos);
        return new Step(OptionalLong.of(member), probes);
      }
      probeIfDue(member, candidate, liveness, probes, nowNanos);
      if (usable) {
        return new Step(OptionalLong.empty(), probes);
      }
    }
    return null;
  }

  private static boolean responds(
      long member, Candidate candidate, MemberLiveness liveness, long nowNanos) {
    return !liveness.isSuspect(member, nowNanos) && !candidate.isOverdue(nowNanos);
  }

  /// All shards share the probes of a suspect member.
  private static void probeIfDue(
      long member, Candidate candidate, MemberLiveness liveness, List<Long> probes, long nowNanos) {
    if (liveness.isSuspect(member, nowNanos)
        ? liveness.isProbeDue(member, nowNanos)
        : !candidate.isFresh(nowNanos)) {
      probe(member, candidate, liveness, probes, nowNanos);
    }
  }

  private static void probe(
      long member, Candidate candidate, MemberLiveness liveness, List<Long> probes, long nowNanos) {
    if (!candidate.probing) {
      candidate.probing = true;
      candidate.probedNanos = nowNanos;
      liveness.probed(member, nowNanos);
      probes.add(member);
    }
  }
}
