package io.concordkv.sim.oracle;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.node.HostedShard;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.sim.model.ModelReplay;
import io.concordkv.sim.model.ReplayStep;
import io.concordkv.sim.violation.Violation;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Checks I13 and I14: the state of a member equals the replay of the log up to its last applied
/// entry. This holds for a state from entries and for a state from a snapshot. So members at the
/// same entry are equal.
///
/// After each entry, the check reads the changed data. After a change of many keys it looks up
/// every key by itself: a scan also finds keys that a lookup misses. It reads all data when a
/// member starts, after a snapshot, and every `FULL_EVERY` entries.
public final class StateCheck {
  public static final String SNAPSHOT = "I13 snapshot-equals-replay";
  public static final String RESTART = "I13 restart-equals-replay";
  public static final String REPLICAS = "I14 replicas-equal";
  public static final String ONE_REVISION = "lease.one-revision";

  /// Number of entries between two reads of the complete state.
  private static final int FULL_EVERY = 500;

  /// Number of keys in one change from which on pages of the index may have merged.
  private static final int MANY_KEYS = 5;

  /// Number of revisions of the history in such a read. After a snapshot, all revisions are read.
  private static final int RECENT = 50;

  private final ModelReplay replay;
  private final Predicate<String> damaged;
  private final boolean alarms;
  private final TreeMap<String, Seen> seen = new TreeMap<>();

  private static final class Seen {
    @Nullable HostedShard life;
    long era;
    long index;
    long fullAt;
  }

  /// @param damaged whether the disk of the named member was ever damaged; its reads may then fail,
  ///   but never return wrong data
  public StateCheck(ModelReplay replay, Predicate<String> damaged) {
    this(replay, damaged, true);
  }

  /// @param alarms whether the members have the alarms of the log; a restore from a snapshot ends
  ///   them
  public StateCheck(ModelReplay replay, Predicate<String> damaged, boolean alarms) {
    this.replay = replay;
    this.damaged = damaged;
    this.alarms = alarms;
  }

  /// Checks a member. Call this after every event of its loop.
  public void look(String name, HostedShard node, Env env) {
    var shard = node.stateMachine();
    var known = seen.computeIfAbsent(name, _ -> new Seen());
    var applied = shard.applied();
    boolean same = known.life == node && known.era == shard.store().era();
    if (shard.store().reloading() || (same && known.index == applied.last().index())) {
      return;
    }
    long index = applied.last().index();
    Violation.unless(
        index <= replay.size(),
        same || known.life != node ? REPLICAS : SNAPSHOT,
        () -> name + " has applied " + applied.last() + " of " + replay.size());
    if (same) {
      applied(name, shard, known.index, index);
    } else {
      compare(known.life == node ? SNAPSHOT : RESTART, name, shard, index);
    }
    if (!same || index - known.fullAt >= FULL_EVERY) {
      known.fullAt = index;
      var check = same ? REPLICAS : known.life == node ? SNAPSHOT : RESTART;
      read(check, name, node, env, check.equals(SNAPSHOT) ? Long.MAX_VALUE : RECENT, () -> {});
    }
    known.life = node;
    known.era = shard.store().era();
    known.index = index;
  }

  /// Compares the complete current state of a member with the replay. Runs `done` afterwards, if
  /// the member is still alive.
  public void read(String check, String name, HostedShard node, Env env, Runnable done) {
    read(check, name, node, env, Long.MAX_VALUE, done);
  }

  private void read(
      String check, String name, HostedShard node, Env env, long back, Runnable done) {
    if (node.stateMachine().store().reloading()) {
      return;
    }
    long index = node.stateMachine().applied().last().index();
    compare(check, name, node.stateMachine(), index);
    var contents = new KeyspaceContents(node.stateMachine().store(), back);
    env.workers()
        .run(
            Lane.BACKGROUND,
            () -> readable(name, contents),
            env.loop(),
            read -> {
              var difference =
                  read.map(found -> contents.difference(found, replay.model())).orElse(null);
              Violation.unless(
                  difference == null, check, () -> name + " at entry " + index + " " + difference);
              done.run();
            });
  }

  private Optional<KeyspaceContents.Read> readable(String name, KeyspaceContents contents) {
    try {
      return Optional.of(contents.get());
    } catch (CorruptionError e) {
      if (damaged.test(name)) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /// Compares the data in memory other than pairs: revisions, leases and members.
  private void compare(String check, String name, ShardStateMachine shard, long index) {
    if (index == 0) {
      return;
    }
    var step = replay.step(index);
    var store = shard.store();
    numbers(check, name, shard, step);
    transactions(check, name, shard, step);
    leases(check, name, store, step, step.leases().keySet());
    members(check, name, shard, step);
    users(check, name, shard, step);
  }

  private void applied(String name, ShardStateMachine shard, long from, long to) {
    if (to == from) {
      return;
    }
    var step = replay.step(to);
    var keys = new TreeSet<Bytes>();
    var leases = new TreeSet<Long>();
    boolean grants = false;
    boolean revokes = false;
    boolean publishes = false;
    long before = from == 0 ? 1 : replay.step(from).revision();
    for (long index = from + 1; index <= to; index++) {
      var entry = replay.step(index);
      var mutation = entry.mutation();
      publishes |= mutation == null && entry.envelope() != null;
      if (mutation instanceof Mutation.RevokeLease(var id)) {
        revokes = true;
        leases.add(id);
      } else if (mutation instanceof Mutation.GrantLease(var id, _)) {
        grants = true;
        leases.add(id);
      }
      if (entry.revision() != before) {
        before = entry.revision();
        for (var event : replay.model().events(before)) {
          touched(event, keys, leases);
        }
      }
    }
    Violation.unless(
        !revokes || shard.store().revision() == step.revision(),
        ONE_REVISION,
        () ->
            name
                + " is at revision "
                + shard.store().revision()
                + " after revoking, not at "
                + step);
    numbers(REPLICAS, name, shard, step);
    transactions(REPLICAS, name, shard, step);
    if (keys.size() >= MANY_KEYS) {
      replay.model().all(step.revision()).forEach(pair -> keys.add(pair.key()));
    }
    for (var key : keys) {
      pair(name, shard.store(), key, step);
    }
    if (grants || !leases.isEmpty()) {
      leases(REPLICAS, name, shard.store(), step, leases);
    }
    if (publishes) {
      members(REPLICAS, name, shard, step);
      users(REPLICAS, name, shard, step);
    }
  }

  private static void touched(Event event, Set<Bytes> keys, Set<Long> leases) {
    keys.add(event.pair().key());
    if (event.pair().lease() != 0) {
      leases.add(event.pair().lease());
    }
    var previous = event.previous();
    if (previous != null && previous.lease() != 0) {
      leases.add(previous.lease());
    }
  }

  private static void numbers(String check, String name, ShardStateMachine shard, ReplayStep step) {
    var store = shard.store();
    Violation.unless(
        shard.applied().last().term() == step.term()
            && store.revision() == step.revision()
            && store.compactRevision() == step.compactRevision(),
        check,
        () ->
            "%s is at revision %d, compacted to %d, after %s; it should be at %d, compacted to %d: %s"
                .formatted(
                    name,
                    store.revision(),
                    store.compactRevision(),
                    shard.applied().last(),
                    step.revision(),
                    step.compactRevision(),
                    step));
  }

  private static void transactions(
      String check, String name, ShardStateMachine shard, ReplayStep step) {
    var intents = shard.transactions().intents();
    var records =
        Stream.concat(
                shard.transactions().records().stream(), shard.transactions().copies().stream())
            .toList();
    Violation.unless(
        step.intents().equals(Set.copyOf(intents)) && step.records().equals(Set.copyOf(records)),
        check,
        () -> name + " has the intents " + intents + " and records " + records + " after " + step);
  }

  /// Compares a pair if it is in memory. The reads of the complete state cover all other pairs.
  private void pair(String name, MvccStore store, Bytes key, ReplayStep step) {
    var reading = store.range(RangeQuery.of(Span.of(key)));
    if (!reading.resident()) {
      reading.close();
      return;
    }
    var expected = replay.model().at(key, step.revision());
    var pairs = reading.run().pairs();
    boolean equal =
        expected == null ? pairs.isEmpty() : pairs.size() == 1 && pairs.getFirst().equals(expected);
    Violation.unless(
        equal,
        REPLICAS,
        () -> name + " has " + pairs + " after entry " + step.index() + ": " + expected);
  }

  private void leases(
      String check, String name, MvccStore store, ReplayStep step, Collection<Long> looked) {
    boolean equal = store.leases().size() == step.leases().size();
    for (var lease : store.leases()) {
      Long ttl = step.leases().get(lease.id());
      equal &= ttl != null && ttl == lease.ttlSeconds();
    }
    Violation.unless(
        equal, check, () -> name + " has " + store.leases() + ", granted are " + step.leases());
    for (long lease : looked) {
      var expected = replay.model().leaseKeys(lease, step.revision());
      Violation.unless(
          store.leaseKeys(lease).equals(expected),
          check,
          () ->
              name
                  + " hangs "
                  + store.leaseKeys(lease)
                  + " on lease "
                  + lease
                  + ", not "
                  + expected);
    }
  }

  /// Compares the users, roles and alarms, and the decisions that follow from them: a member may
  /// keep those.
  private void users(String check, String name, ShardStateMachine shard, ReplayStep step) {
    var expected = step.auth();
    var auth = shard.auth();
    Violation.unless(
        auth.copy().equals(expected.copy()),
        check,
        () -> name + " has " + auth.copy() + ", not " + expected.copy() + " after " + step.index());
    Violation.unless(
        !alarms || Set.copyOf(shard.notices().alarms()).equals(step.alarms()),
        check,
        () -> name + " has " + shard.notices().alarms() + ", active are " + step.alarms());
    for (var user : expected.users().keySet()) {
      var by = new Principal(user, expected.revision());
      for (var role : expected.roles().values()) {
        for (var permission : role.permissions()) {
          var span = permission.span();
          Violation.unless(
              auth.readRefusal(by, span) == expected.refusal(by, span, false)
                  && auth.writeRefusal(by, span) == expected.refusal(by, span, true),
              check,
              () -> name + " decides wrongly about " + span + " for " + user + ": " + expected);
        }
      }
    }
  }

  private static void members(String check, String name, ShardStateMachine shard, ReplayStep step) {
    for (var member : shard.members()) {
      var published = step.published().get(member.id());
      if (published != null) {
        Violation.unless(
            published.name().equals(member.name())
                && published.clientUrls().equals(member.clientUrls()),
            check,
            () -> name + " knows " + member + ", which published " + published);
      }
    }
  }
}
