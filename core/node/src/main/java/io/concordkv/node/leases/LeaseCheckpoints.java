package io.concordkv.node.leases;

import io.concordkv.base.env.Clock;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.lease.Lessor;
import io.concordkv.mvcc.lease.StoredLease;
import io.concordkv.node.api.KnownLeader;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.Command.LeaseTime;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.node.requests.ShardContext;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.raft.Entry;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Records the remaining time of leases in the log, so that a new leader does not restart them.
///
/// 1. The leader examines all leases in passes. It records a lease that it has never renewed after
///    a few seconds, and then at growing intervals of up to five minutes. So most of each term
///    counts, however often leaders fail.
/// 2. It records a renewed lease only after five minutes without a renewal. Leases with an active
///    client and a TTL of up to 15 minutes thus cost at most a few records in each term.
/// 3. Before a stop or a leadership transfer, it records all leases without an active client.
/// 4. A renewal makes the recorded time wrong. Its response waits until the log has removed that
///    time. Removals share an entry.
/// 5. A new leader gives every lease its full time. When it has applied all entries of its
///    predecessors, it shortens the times to the recorded ones.
///
/// Invariant: a recorded time ends no earlier than the time that any client was told.
final class LeaseCheckpoints implements ShardComponent {
  /// The bounds of the time that a lease may lose before its next record.
  private static final long MIN_INTERVAL_SECONDS = 3;

  private static final long MAX_INTERVAL_SECONDS = 300;

  /// At a departure, a client that has renewed within this time, and half the TTL, is active.
  private static final long ACTIVE_SECONDS = 30;

  /// The time between two passes grows with the number of leases, to bound their cost.
  private static final Duration PASS_PER_LEASE = Duration.ofMillis(1);

  private static final Duration MIN_PASS = Duration.ofSeconds(1);
  private static final Duration MAX_PASS = Duration.ofMinutes(1);

  /// The longest time by which records delay a stop or a leadership transfer.
  private static final Duration MAX_DEPARTURE = Duration.ofSeconds(2);

  /// Limit of the leases of one entry, and of those examined in one sweep.
  private static final int MAX_LEASES = 1000;

  private final ShardContext context;
  private final Clock clock;
  private final ShardStateMachine shard;
  private final Lessor lessor;

  /// The last known leader and term.
  private KnownLeader leadership = KnownLeader.UNKNOWN;

  /// The term and the [Lessor#promotions] for which this leader has shortened the timers.
  private long trackedTerm;

  /// The lessor's number of promotions when the tracking started. A new one restarts it.
  private long trackedPromotions;

  /// When this leader has shortened the timers.
  private long trackedNanos;

  /// The highest applied position so far. A repaired state may be older, and have removed times.
  private long appliedIndex;

  /// Whether the shard refused clients at the last sweep. Its timers restart after that.
  private boolean refused;

  /// Leases whose time this leader may have put into the log, with the number of the command.
  private final TreeMap<Long, Long> proposed = new TreeMap<>();

  /// The renewals whose removal is not proposed yet.
  private final ArrayDeque<Renewal> renewals = new ArrayDeque<>();

  /// Whether an entry with removals, or with records, waits to be applied.
  private boolean removing;

  /// Whether a record is in the log. At most one is.
  private boolean recording;

  /// The number of the last command.
  private long commands;

  /// The leases that the current pass has not examined yet.
  private Iterator<StoredLease> pass = Collections.emptyIterator();

  /// The start of the next pass over the leases.
  private long nextPassNanos;

  /// The stops and transfers that wait for the end of the current pass, until `departureNanos`.
  private final List<Runnable> departures = new ArrayList<>();

  /// The time at which a leader stops recording before it transfers leadership.
  private long departureNanos;

  private record Renewal(long lease, Consumer<Boolean> removed) {}

  LeaseCheckpoints(ShardContext context) {
    this.context = context;
    clock = context.env().clock();
    shard = context.state();
    lessor = shard.lessor();
  }

  @Override
  public void lead(KnownLeader now) {
    leadership = now;
    if (!now.here()) {
      pass = Collections.emptyIterator();
    }
  }

  /// Whether the timers of this leader are final. Before, its responses about leases would be
  /// wrong.
  boolean tracks() {
    long term = leadership.term();
    var applied = shard.applied().last();
    appliedIndex = Math.max(appliedIndex, applied.index());
    if (!leadership.here()
        || !lessor.primary()
        || applied.term() != term
        || applied.index() < appliedIndex) {
      return false;
    }
    if (trackedTerm != term) {
      proposed.clear();
      removing = false;
      recording = false;
    }
    if (trackedTerm != term || trackedPromotions != lessor.promotions()) {
      trackedTerm = term;
      trackedPromotions = lessor.promotions();
      trackedNanos = clock.nanos();
      nextPassNanos = trackedNanos;
      var grace = context.config().electionTimeout();
      times().forEach((lease, seconds) -> lessor.shorten(lease, seconds, grace));
    }
    return true;
  }

  private SortedMap<Long, Long> times() {
    return shard.tables().leaseTimes().all();
  }

  /// Whether the log may have a time of `lease`. A renewal must not be confirmed then.
  boolean isRecorded(long lease) {
    return times().containsKey(lease) || proposed.containsKey(lease);
  }

  /// Removes the time of `lease`, and tells `removed` whether that has succeeded.
  void remove(long lease, Consumer<Boolean> removed) {
    if (renewals.size() >= context.config().maxPending()) {
      removed.accept(false);
      return;
    }
    renewals.add(new Renewal(lease, removed));
    removeTimes();
  }

  boolean isRemoving() {
    return removing;
  }

  /// One removal is under way at a time. Later renewals share the next one.
  private void removeTimes() {
    if (renewals.isEmpty() || (tracks() && removing)) {
      return;
    }
    var batch = new ArrayList<Renewal>();
    while (batch.size() < MAX_LEASES && !renewals.isEmpty()) {
      batch.add(renewals.remove());
    }
    var leases = batch.stream().map(Renewal::lease).distinct().toList();
    removing = true;
    long number = ++commands;
    long term = trackedTerm;
    context
        .writes()
        .submitAsLeader(
            new Command.CheckpointLeases(leases.stream().map(id -> new LeaseTime(id, 0)).toList()),
            () -> {
              if (term == trackedTerm) {
                removing = false;
                leases.forEach(
                    id -> proposed.computeIfPresent(id, (_, by) -> by < number ? null : by));
              }
              removeTimes();
              batch.forEach(each -> each.removed.accept(true));
            },
            _ -> {
              removing &= term != trackedTerm;
              batch.forEach(each -> each.removed.accept(false));
            });
  }

  /// Records the leases for the next leader, and then runs `then`: at once if none is due, and
  /// after [#MAX_DEPARTURE] at the latest.
  void beforeDeparture(Runnable then) {
    if (!mayRecord()) {
      then.run();
      return;
    }
    departures.add(then);
    if (departures.size() == 1) {
      departureNanos = clock.nanos() + MAX_DEPARTURE.toNanos();
      pass = shard.store().leases().iterator();
      continueDeparture();
    }
  }

  private void continueDeparture() {
    boolean advances = true;
    while (advances && !departures.isEmpty()) {
      if (!mayRecord() || (!recording && !pass.hasNext()) || departureNanos - clock.nanos() <= 0) {
        depart();
        return;
      }
      advances = !recording && recordPart();
    }
  }

  private void depart() {
    var waiting = List.copyOf(departures);
    departures.clear();
    waiting.forEach(Runnable::run);
  }

  /// An incomplete half of a split may have timers from before it knew the TTLs.
  private boolean mayRecord() {
    return !refused && shard.tables().split().serves() && shard.clientRefusal() == null && tracks();
  }

  @Override
  public boolean isAwaited() {
    return !departures.isEmpty() || !renewals.isEmpty();
  }

  @Override
  public void sweep() {
    boolean records = mayRecord();
    refused = shard.clientRefusal() != null;
    removeTimes();
    if (!departures.isEmpty()) {
      continueDeparture();
    } else if (records && !recording && shard.store().hasLeases()) {
      if (!pass.hasNext() && nextPassNanos - clock.nanos() <= 0) {
        startPass();
      }
      boolean _ = recordPart();
    }
  }

  private void startPass() {
    var leases = shard.store().leases();
    long now = clock.nanos();
    long pause = Math.min(PASS_PER_LEASE.toNanos() * leases.size(), (now - trackedNanos) / 2);
    nextPassNanos = now + Math.clamp(pause, MIN_PASS.toNanos(), MAX_PASS.toNanos());
    pass = leases.iterator();
  }

  /// Examines the next leases of the pass. Returns false if it must wait for the next sweep.
  private boolean recordPart() {
    var times = new ArrayList<LeaseTime>();
    for (int i = 0; i < MAX_LEASES && pass.hasNext(); i++) {
      var time = due(pass.next().id());
      if (time != null) {
        times.add(time);
      }
    }
    if (times.isEmpty()) {
      return true;
    }
    var ending = ending();
    if (ending == null) {
      return false;
    }
    times.removeIf(time -> ending.contains(time.lease()));
    if (!times.isEmpty()) {
      propose(times);
    }
    return true;
  }

  /// The time to record for a lease, or null if none is due.
  private @Nullable LeaseTime due(long id) {
    var lease = shard.store().lease(id);
    // Rounded up.
    long remaining = lessor.remainingSeconds(id) + 1;
    if (lease == null || remaining <= (departures.isEmpty() ? 1 : 0)) {
      return null;
    }
    long ttl = lease.ttlSeconds();
    long elapsed = times().getOrDefault(id, ttl) - remaining;
    return elapsed >= intervalSeconds(id, ttl, remaining) ? new LeaseTime(id, remaining) : null;
  }

  /// The time that a lease must have used since its last record, grant or renewal.
  private long intervalSeconds(long id, long ttl, long remaining) {
    boolean departs = !departures.isEmpty();
    if (lessor.wasRenewed(id) && !times().containsKey(id)) {
      return departs ? Math.clamp(ttl / 2, 1, ACTIVE_SECONDS) : MAX_INTERVAL_SECONDS;
    } else if (departs) {
      return 1;
    }
    long termSeconds = Duration.ofNanos(clock.nanos() - trackedNanos).toSeconds();
    long ageSeconds = Math.min(termSeconds, ttl - remaining);
    return Math.clamp(ageSeconds / 4, MIN_INTERVAL_SECONDS, MAX_INTERVAL_SECONDS);
  }

  /// The leases that unapplied entries revoke. Later entries may grant their ids again, and then
  /// their current times would be wrong. Returns null if the entries are not in memory.
  private @Nullable Set<Long> ending() {
    var ending = new TreeSet<Long>();
    var replica = context.replica();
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

  /// If the outcome is unknown, the leases stay in `proposed` until their next record or renewal.
  private void propose(List<LeaseTime> times) {
    long number = ++commands;
    long term = trackedTerm;
    times.forEach(time -> proposed.put(time.lease(), number));
    recording = true;
    context
        .writes()
        .submitAsLeader(
            new Command.CheckpointLeases(times),
            () -> {
              if (term == trackedTerm) {
                recording = false;
                times.forEach(time -> proposed.remove(time.lease(), number));
                if (!departures.isEmpty()) {
                  context.env().loop().post(this::continueDeparture);
                }
              }
            },
            _ -> recording &= term != trackedTerm);
  }

  @Override
  public void stop() {
    leadership = KnownLeader.UNKNOWN;
    renewals.forEach(each -> each.removed.accept(false));
    renewals.clear();
    depart();
  }
}
