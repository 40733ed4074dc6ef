package io.concordkv.node.leases;

import io.concordkv.base.env.Clock;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.lease.StoredLease;
import io.concordkv.node.api.KnownLeader;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.Command.LeaseTime;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.requests.PendingWrites;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.raft.Entry;
import io.concordkv.replica.Replica;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Records the remaining time of leases in the log, so that a new leader does not start them anew.
///
/// 1. The leader records leases that were not renewed for five minutes, and then every five minutes
///    again. Leases with an active client and a TTL of up to 15 minutes thus cost nothing.
/// 2. A renewal makes the recorded time wrong. It waits until the log has removed that time.
///    Removals share an entry.
/// 3. A new leader gives every lease its full time. When it has applied all entries of its
///    predecessors, it shortens the times to the recorded ones.
///
/// Invariant: a recorded time ends no earlier than the time that any client was told.
final class LeaseCheckpoints {
  private static final long INTERVAL_SECONDS = 300;

  /// Interval between two searches for leases to record.
  private static final Duration PASS = Duration.ofMinutes(1);

  /// Limit of the leases of one entry, and of those examined in one sweep.
  private static final int MAX_LEASES = 1000;

  /// Whether to record times; otherwise recorded ones are removed.
  private final boolean enabled;

  private final Clock clock;

  /// Time that a new leader adds to every lease.
  private final Duration grace;

  private final ShardStateMachine shard;
  private final Replica replica;
  private final PendingWrites writes;
  private final LeaseTimeReaders readers;
  private KnownLeader leadership = KnownLeader.UNKNOWN;

  /// The term in which this leader has shortened the times.
  private long trackedTerm;

  /// Leases whose time this leader may have put into the log, with the number of the command.
  private final TreeMap<Long, Long> proposed = new TreeMap<>();

  /// Leases whose renewals wait.
  private final TreeSet<Long> renewing = new TreeSet<>();

  private boolean removing;
  private long commands;
  private List<StoredLease> pass = List.of();
  private int examined;
  private long passNanos;

  LeaseCheckpoints(
      NodeConfig config,
      Clock clock,
      ShardStateMachine shard,
      Replica replica,
      PendingWrites writes,
      LeaseTimeReaders readers) {
    this.enabled = config.background().leaseCheckpoints();
    this.clock = clock;
    this.grace = config.electionTimeout();
    this.shard = shard;
    this.replica = replica;
    this.writes = writes;
    this.readers = readers;
    passNanos = clock.nanos();
  }

  void lead(KnownLeader now) {
    leadership = now;
  }

  /// Whether the timers of this leader are final. Before, its answers about leases would be wrong.
  boolean tracks() {
    long term = leadership.term();
    if (!leadership.here() || !shard.lessor().primary() || shard.applied().last().term() != term) {
      return false;
    }
    if (trackedTerm != term) {
      trackedTerm = term;
      proposed.clear();
      renewing.clear();
      removing = false;
      pass = List.of();
      examined = 0;
      times().forEach((lease, seconds) -> shard.lessor().shorten(lease, seconds, grace));
    }
    return true;
  }

  private SortedMap<Long, Long> times() {
    return shard.tables().leaseTimes().all();
  }

  /// Whether `lease` can be renewed now. If not, ask again soon.
  boolean mayRenew(long lease) {
    if (!times().containsKey(lease) && !proposed.containsKey(lease)) {
      return true;
    }
    renewing.add(lease);
    removeTimes();
    return false;
  }

  boolean isRemoving() {
    return removing;
  }

  /// One removal is under way at a time. Later renewals share the next one.
  private void removeTimes() {
    if (removing || renewing.isEmpty()) {
      return;
    }
    var leases = renewing.stream().limit(MAX_LEASES).toList();
    leases.forEach(renewing::remove);
    removing = true;
    long number = ++commands;
    long term = trackedTerm;
    writes.submitAsLeader(
        new Command.CheckpointLeases(leases.stream().map(id -> new LeaseTime(id, 0)).toList()),
        () -> {
          if (term == trackedTerm) {
            removing = false;
            leases.forEach(id -> proposed.computeIfPresent(id, (_, by) -> by < number ? null : by));
            removeTimes();
          }
        },
        _ -> removing &= term != trackedTerm);
  }

  void sweep() {
    if (shard.clientRefusal() != null || !tracks()) {
      return;
    }
    if (!enabled) {
      // Without times, older releases can read the state.
      times().keySet().stream().limit(MAX_LEASES).forEach(renewing::add);
    }
    removeTimes();
    if (!enabled) {
      return;
    }
    if (examined == pass.size()) {
      long now = clock.nanos();
      if (now - passNanos < PASS.toNanos()) {
        return;
      }
      passNanos = now;
      // Entries with times are in the log already: every member has to know them.
      boolean known = !times().isEmpty() || readers.complete();
      pass = known ? shard.store().leases() : List.of();
      examined = 0;
    }
    record();
  }

  private void record() {
    var part = pass.subList(examined, Math.min(pass.size(), examined + MAX_LEASES));
    var times = new ArrayList<LeaseTime>();
    for (var lease : part) {
      var time = due(lease);
      if (time != null) {
        times.add(time);
      }
    }
    if (!times.isEmpty()) {
      var ending = ending();
      if (ending == null) {
        return;
      }
      times.removeIf(time -> ending.contains(time.lease()));
    }
    examined += part.size();
    if (!times.isEmpty()) {
      propose(times);
    }
  }

  /// The time to record for `lease`; null: none.
  private @Nullable LeaseTime due(StoredLease lease) {
    long id = lease.id();
    // Rounded up.
    long remaining = shard.lessor().remainingSeconds(id) + 1;
    if (remaining <= 1 || proposed.containsKey(id) || renewing.contains(id)) {
      return null;
    }
    var recorded = times().get(id);
    long known = recorded == null ? lease.ttlSeconds() : recorded;
    boolean tooShort = recorded != null && remaining > recorded;
    return tooShort || known - remaining >= INTERVAL_SECONDS - 1
        ? new LeaseTime(id, remaining)
        : null;
  }

  /// The leases that unapplied entries revoke. Later entries may grant their ids again, and then a
  /// time of now would be wrong. Null: the entries are not in memory.
  private @Nullable Set<Long> ending() {
    var ending = new TreeSet<Long>();
    long last = replica.status().last().index();
    for (long index = shard.applied().last().index() + 1; index <= last; index++) {
      var entry = replica.entry(index);
      if (entry == null) {
        return null;
      }
      if (entry.kind() == Entry.Kind.COMMAND
          && EnvelopeCodec.decode(entry.payload()).command()
              instanceof Command.Change(Mutation.RevokeLease(var lease))) {
        ending.add(lease);
      }
    }
    return ending;
  }

  /// If the outcome is unknown, the leases stay in `proposed` until they are renewed.
  private void propose(List<LeaseTime> times) {
    long number = ++commands;
    long term = trackedTerm;
    times.forEach(time -> proposed.put(time.lease(), number));
    writes.submitAsLeader(
        new Command.CheckpointLeases(times),
        () -> {
          if (term == trackedTerm) {
            times.forEach(time -> proposed.remove(time.lease(), number));
          }
        },
        _ -> {});
  }
}
