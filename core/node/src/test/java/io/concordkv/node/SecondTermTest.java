package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.backup.store.DirectoryStore;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.BackgroundLimits;
import io.concordkv.node.api.ComparisonRules;
import io.concordkv.node.api.HistoryRetention;
import io.concordkv.node.api.LeaseState;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.node.cluster.ShardedLeaseIds;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.table.Member;
import io.concordkv.node.transaction.LockKeysRequest;
import io.concordkv.txn.Priority;
import io.concordkv.txn.TransactionRank;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Interrupts each duty of a leader at each of its first log entries, and lets the same process
/// lead again. The duty must then work as before: no flag, counter or queue of the failed attempt
/// may block it. A restart would hide such state, so no process ends here.
final class SecondTermTest {
  private static final List<String> MEMBERS = List.of("n0", "n1", "n2");
  private static final Bytes KEY = Bytes.of("k");

  /// Longer than the request timeout.
  private static final Duration OUTAGE = Duration.ofSeconds(8);

  enum Interruption {
    /// No member has a quorum, so the leader's last entries may survive.
    NO_QUORUM,
    /// The others elect a leader, which overwrites these entries.
    ISOLATION,
    PAUSE,
    TRANSFER
  }

  enum Duty {
    READ(0),
    WRITE(1),
    RENEWAL(0),
    FORWARDED_RENEWAL(0),
    CANCELLED_RENEWAL(0),
    LEASE_EXPIRY(2),
    SHARDED_LEASE_EXPIRY(2),
    COMPACTION(3),
    USER_CHANGE(1),
    MEMBER_REMOVAL(2),
    KEYSPACE_DROP(2),
    DRAIN(3),
    COMMIT(3),
    LOCK(0),
    SPLIT(5),
    BACKUP(2);

    /// The number of log entries at which the duty is interrupted, in addition to its start.
    final int entries;

    Duty(int entries) {
      this.entries = entries;
    }
  }

  private final TestNodes nodes = TestNodes.of(3, NodeConfig.DEFAULT);
  private final List<ConcordException> errors = new ArrayList<>();
  private final Map<Long, Long> logLengths = new TreeMap<>();
  private int openRequests;
  private int attempts;

  private void start(BackgroundLimits.Builder background) {
    // The balancer would move the leaders away.
    var rules = new MemberRules(true, 100, 0, Duration.ofSeconds(30), null, 0, true);
    for (var name : MEMBERS) {
      nodes.configs.put(
          name, NodeConfig.builder().members(rules).background(background.build()).build());
      nodes.start(name);
    }
    nodes.settle();
    lead("n0");
  }

  private Node node(String name) {
    return nodes.one(name).node();
  }

  private NodeCalls leader() {
    return NodeCalls.to(nodes, "n0");
  }

  private List<HostedShard> replicas(String name) {
    return leader().map().shards().stream()
        .flatMap(shard -> Stream.ofNullable(node(name).hosted(shard.id())))
        .toList();
  }

  /// Makes a member the leader of all its shards.
  private void lead(String target) {
    for (int round = 0; ; round++) {
      assertThat(round).as("attempts to let %s lead", target).isLessThan(200);
      MEMBERS.stream()
          .flatMap(name -> replicas(name).stream())
          .filter(NodeCalls::leads)
          .forEach(shard -> shard.moveLeader(node(target).id(), NodeCalls.ignored()));
      nodes.simulation.runFor(Duration.ofMillis(400));
      if (replicas(target).stream().allMatch(NodeCalls::leads)) {
        return;
      }
    }
  }

  private void disconnect(List<String> members, Duration duration) {
    members.forEach(name -> nodes.one(name).mute = true);
    nodes.simulation.runFor(duration);
    members.forEach(name -> nodes.one(name).mute = false);
  }

  private void interrupt(Interruption interruption) {
    long term = node("n0").defaultShard().term();
    switch (interruption) {
      case NO_QUORUM -> disconnect(MEMBERS, OUTAGE);
      case ISOLATION -> disconnect(List.of("n0"), OUTAGE.dividedBy(2));
      case PAUSE -> {
        nodes.pause("n0", OUTAGE);
        nodes.simulation.runFor(OUTAGE);
      }
      case TRANSFER -> lead("n1");
    }
    lead("n0");
    assertThat(node("n0").defaultShard().term()).isGreaterThan(term);
  }

  /// The length of all logs of the leader, including those of dropped shards.
  private long logEntries() {
    replicas("n0")
        .forEach(shard -> logLengths.put(shard.id(), shard.replica().status().last().index()));
    return logLengths.values().stream().mapToLong(Long::longValue).sum();
  }

  @ParameterizedTest
  @EnumSource
  void an_interrupted_duty_works_in_the_next_term(Duty duty) {
    start(
        BackgroundLimits.builder()
            .retention(
                duty == Duty.COMPACTION
                    ? new HistoryRetention.Revisions(1, Duration.ofSeconds(1))
                    : new HistoryRetention.All()));
    for (var interruption : Interruption.values()) {
      for (int entry = 0; entry <= duty.entries; entry++) {
        var where = "%s at entry %d".formatted(interruption, entry);
        var _ = begin(duty);
        long cut = logEntries() + entry;
        nodes.until("the duty reaches " + where, () -> logEntries() >= cut);
        interrupt(interruption);
        nodes.until("each request has one response after " + where, () -> openRequests == 0);
        errors.clear();

        var done = begin(duty);
        nodes.until(
            "the duty is done after " + where,
            () -> openRequests == 0 && (!errors.isEmpty() || done.getAsBoolean()));
        assertThat(errors).as(where).isEmpty();
      }
    }
  }

  private <T> Reply<T> counted() {
    openRequests++;
    return Reply.from(
        _ -> openRequests--,
        error -> {
          openRequests--;
          errors.add(error);
        });
  }

  /// Starts a duty. The result tells whether its background work is done.
  private BooleanSupplier begin(Duty duty) {
    var node = node("n0");
    var shard = node.defaultShard();
    var store = shard.stateMachine().store();
    var name = "attempt" + ++attempts;
    return switch (duty) {
      case READ -> {
        MEMBERS.forEach(
            each -> node(each).defaultShard().range(RangeQuery.of(Span.of(KEY)), false, counted()));
        yield () -> true;
      }
      case WRITE -> {
        MEMBERS.forEach(each -> node(each).defaultShard().write(NodeCalls.put(KEY, 0), counted()));
        yield () -> true;
      }
      case RENEWAL, FORWARDED_RENEWAL, CANCELLED_RENEWAL -> {
        nodes.<Result>ask(reply -> shard.grantLease(attempts, 2, reply));
        var asked = node(duty == Duty.FORWARDED_RENEWAL ? "n2" : "n0").defaultShard();
        asked.keepAlive(attempts, duty == Duty.CANCELLED_RENEWAL ? cancelledSoon() : counted());
        asked.timeToLive(attempts, true, counted());
        yield () -> !store.hasLeases();
      }
      case LEASE_EXPIRY -> {
        shard.grantLease(attempts, 2, counted());
        yield () -> !store.hasLeases();
      }
      case SHARDED_LEASE_EXPIRY -> beginShardedLease();
      case COMPACTION -> {
        shard.write(NodeCalls.put(KEY, 0), counted());
        yield () -> store.compactRevision() == store.revision() - 1 && store.purgeStep() == null;
      }
      case USER_CHANGE -> {
        shard.accounts().change(new AuthChange.AddRole(name), counted());
        yield () -> shard.stateMachine().auth().role(name) != null;
      }
      case MEMBER_REMOVAL -> {
        nodes.add(nodes.one("n0"), name, true);
        long id =
            shard.stateMachine().members().stream()
                .filter(Member::learner)
                .findFirst()
                .orElseThrow()
                .id();
        shard.membership().remove(id, counted());
        yield () -> shard.stateMachine().releasedMembers().contains(id);
      }
      case KEYSPACE_DROP -> {
        ensureKeyspace(name, 0);
        node.keyspaces().drop(name, counted());
        yield () -> leader().map().keyspaces().stream().noneMatch(KeyspaceDescriptor::closing);
      }
      case DRAIN -> {
        ensureKeyspace("a", 0);
        var drained = node("n2");
        boolean leaves = !leader().map().node(drained.id()).draining();
        node.placement()
            .alter(
                drained.id(),
                each -> leaves ? each.drainedByForce() : each.drained(false),
                counted());
        yield () ->
            leader()
                        .replicas("a")
                        .getFirst()
                        .replica()
                        .status()
                        .configuration()
                        .voters()
                        .contains(drained.id())
                    != leaves
                && new NodeCalls(nodes, drained).replicas("a").isEmpty() == leaves;
      }
      case COMMIT, LOCK -> beginTransaction(duty == Duty.LOCK);
      case SPLIT -> beginSplit();
      case BACKUP -> beginBackup();
    };
  }

  /// The reply of a client that gives up while the leader waits for its quorum.
  private <T> Reply<T> cancelledSoon() {
    long deadline = nodes.simulation.nanos() + Duration.ofMillis(200).toNanos();
    return new Reply<>() {
      @Override
      public void done(T answer) {}

      @Override
      public void failed(ConcordException error) {}

      @Override
      public boolean cancelled() {
        return nodes.simulation.nanos() > deadline;
      }
    };
  }

  private void ensureKeyspace(String name, int shards) {
    if (leader().map().keyspace(name) == null) {
      leader().create(name, KeyspaceSettings.DEFAULT.withTransactions(true), shards);
    }
    lead("n0");
  }

  private long keys(String keyspace) {
    return leader().replicas(keyspace).stream()
        .mapToLong(shard -> shard.stateMachine().store().count(Span.prefix(Bytes.EMPTY)))
        .sum();
  }

  private ShardRouter router() {
    var keyspace = leader().keyspace("a");
    return new ShardRouter(keyspace, leader().map().shardsOf(keyspace.id()));
  }

  private void putKeys(long lease) {
    for (int i = 0; i < 4; i++) {
      var key = Bytes.of("k" + i);
      var shard = Objects.requireNonNull(node("n0").hosted(router().shard(key).id()));
      nodes.<Result>ask(reply -> shard.write(NodeCalls.put(key, lease), reply));
    }
  }

  private BooleanSupplier beginShardedLease() {
    ensureKeyspace("a", 2);
    long lease = ShardedLeaseIds.of((long) attempts << Integer.SIZE);
    var home = Objects.requireNonNull(node("n0").hosted(router().home(lease).id()));
    nodes.<Result>ask(reply -> home.grantLease(lease, 2, reply));
    putKeys(lease);
    return () ->
        leader().replicas("a").stream()
            .noneMatch(shard -> shard.stateMachine().store().hasLeases());
  }

  private BooleanSupplier beginTransaction(boolean locksFirst) {
    ensureKeyspace("a", 0);
    ensureKeyspace("b", 0);
    var transactions = node("n0").transactions();
    var commit = leader().commit("a", "b");
    if (locksFirst) {
      // Nobody releases these locks, so the commit has to wait for their end.
      leader()
          .<TransactionRank>call(reply ->
              transactions.lock(
                  new LockKeysRequest(commit.parts(), Priority.NORMAL, null, 10_000), reply));
    }
    var a = leader().replicas("a").getFirst().stateMachine().store();
    var b = leader().replicas("b").getFirst().stateMachine().store();
    long before = a.revision();
    transactions.commit(commit, counted());
    return () -> a.revision() > before && a.revision() == b.revision();
  }

  /// Only this member has the target, so no other leader does its work.
  private BooleanSupplier beginBackup() {
    var backups = node("n0").backups();
    if (backups.targets().isEmpty()) {
      var env = nodes.one("n0").env();
      var target = nodes.simulation.env("target");
      var repository = new Repository(new DirectoryStore(target.files()), null, target::entropy);
      backups.connect(Map.of("t", new RepositoryWorker(env, env.workers(), repository)), null);
    }
    long now = backups.nowMillis();
    backups.schedule(
        "t", _ -> new BackupSchedule("t", 3_600_000, 0, 1000, now, 0, false), counted());
    return () ->
        backups.table().state("t").requestedMillis() == now
            && backups.table().state("t").error().isEmpty();
  }

  private BooleanSupplier beginSplit() {
    if (leader().map().keyspace("a") != null) {
      nodes.until(
          "the previous split ends", () -> leader().map().reserved().isEmpty() && keys("a") == 4);
      leader().<ShardMap>call(reply -> node("n0").keyspaces().drop("a", reply));
    }
    ensureKeyspace("a", 1);
    putKeys(0);
    long parent = leader().replicas("a").getFirst().id();
    node("n0").splits().begin(parent, counted());
    return () -> leader().map().wasDropped(parent) && keys("a") == 4;
  }

  @Test
  void a_lease_has_the_renewals_and_revocations_of_the_leader_in_between() {
    start(BackgroundLimits.builder());
    var shard = node("n0").defaultShard();
    nodes.<Result>ask(reply -> shard.grantLease(1, 10, reply));
    nodes.<Result>ask(reply -> shard.grantLease(2, 10, reply));
    lead("n1");
    nodes.simulation.runFor(Duration.ofSeconds(8));
    nodes.<Long>ask(reply -> shard.keepAlive(1, reply));
    nodes.<Result>ask(reply -> shard.write(new Mutation.RevokeLease(2), reply));
    nodes.<Result>ask(reply -> shard.grantLease(2, 100, reply));
    nodes.<Result>ask(reply -> shard.grantLease(3, 10, reply));
    lead("n0");

    nodes.simulation.runFor(Duration.ofSeconds(9));
    assertThat(nodes.<List<Long>>ask(shard::leases)).containsExactly(1L, 2L, 3L);
    nodes.simulation.runFor(Duration.ofSeconds(4));
    assertThat(nodes.<List<Long>>ask(shard::leases)).containsExactly(2L);
  }

  @Test
  void a_lease_keeps_its_checkpoint_and_can_be_renewed_after_a_failed_renewal() {
    start(BackgroundLimits.builder());
    var shard = node("n0").defaultShard();
    nodes.<Result>ask(reply -> shard.grantLease(1, 1000, reply));
    nodes.<Result>ask(reply -> shard.grantLease(2, 1000, reply));
    nodes.simulation.runFor(Duration.ofMinutes(6));
    long before = logEntries();
    shard.keepAlive(1, NodeCalls.ignored());
    nodes.until("the renewal removes its checkpoint", () -> logEntries() > before);

    interrupt(Interruption.ISOLATION);

    assertThat(nodes.<LeaseState>ask(reply -> shard.timeToLive(2, false, reply)).ttlSeconds())
        .isBetween(600L, 740L);
    assertThat(nodes.<Long>ask(reply -> shard.keepAlive(2, reply))).isEqualTo(1000);
    assertThat(nodes.<Long>ask(reply -> shard.keepAlive(1, reply))).isEqualTo(1000);
  }

  @Test
  void members_are_compared_again_after_a_comparison_without_responses() {
    start(
        BackgroundLimits.builder()
            .comparison(new ComparisonRules(false, Duration.ofMillis(500), Duration.ZERO)));
    nodes.put(nodes.one("n0"), "k");
    interrupt(Interruption.ISOLATION);

    MemberComparisonTest.spoil(nodes.one("n2"));

    var notices = node("n0").defaultShard().stateMachine().notices();
    var alarm = new Alarm(node("n2").id(), Alarm.CORRUPT);
    assertThat(nodes.simulation.runUntil(() -> notices.contains(alarm), Duration.ofMinutes(6)))
        .isTrue();
  }
}
