package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.TestNodes.One;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.node.transaction.CommitOutcome;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.node.transaction.ReadVersion;
import io.concordkv.txn.Priority;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Commits over several keyspaces on three members.
final class TransactionsTest {
  private static final List<String> NAMES = List.of("n0", "n1", "n2");
  private static final long TIMEOUT_MILLIS = 10_000;

  private final TestNodes nodes = TestNodes.found(3, NodeConfig.DEFAULT);
  private byte requests;

  private ShardMap change(Consumer<Reply<ShardMap>> request) {
    var maps = new ArrayList<ShardMap>();
    var failures = new ArrayList<ConcordException>();
    request.accept(Reply.from(maps::add, failures::add));
    nodes.until("the change ends", () -> !maps.isEmpty() || !failures.isEmpty());
    assertThat(failures).isEmpty();
    return maps.getFirst();
  }

  /// A keyspace and its shard.
  private record Store(int keyspace, long shard) {}

  private Store create(String name) {
    var settings = KeyspaceSettings.DEFAULT.withTransactions(true);
    var map = change(reply -> any().node().keyspaces().create(name, settings, reply));
    var keyspace = Objects.requireNonNull(map.keyspace(name));
    long shard = map.shardsOf(keyspace.id()).getFirst().id();
    nodes.until("somebody leads it", () -> running().anyMatch(each -> leads(each, shard)));
    return new Store(keyspace.id(), shard);
  }

  private Stream<One> running() {
    return NAMES.stream().filter(nodes::runs).map(nodes::one);
  }

  private One any() {
    return running().findFirst().orElseThrow();
  }

  private static boolean leads(One one, long shard) {
    var hosted = one.node().hosted(shard);
    return hosted != null && hosted.steps().leadership().here();
  }

  private One leader(Store store) {
    nodes.until("somebody leads it", () -> running().anyMatch(each -> leads(each, store.shard)));
    return running().filter(each -> leads(each, store.shard)).findFirst().orElseThrow();
  }

  private static Operation put(String key, String value) {
    return new Operation.Put(Bytes.of(key), Bytes.of(value), 0, false, false, false);
  }

  private static CommitRequest.Part part(Store store, String key, String value) {
    return new CommitRequest.Part(
        store.keyspace, Principal.NOBODY, List.of(), List.of(), List.of(put(key, value)));
  }

  private CommitRequest request(CommitRequest.Part... parts) {
    var key =
        Bytes.copyOf(new byte[CommitRequest.KEY_BYTES - 1])
            .plus(Bytes.wrap(new byte[] {++requests}));
    return CommitRequest.withoutAge(
        List.of(parts), Priority.NORMAL, null, key, false, TIMEOUT_MILLIS);
  }

  /// The outcome of a commit that a client sends again while it is unknown.
  private final class Committing {
    private final CommitRequest request;
    private final List<CommitOutcome> outcomes = new ArrayList<>();
    private final List<ConcordException> failures = new ArrayList<>();

    Committing(One at, CommitRequest request) {
      this.request = request;
      at.node().transactions().commit(request, Reply.from(outcomes::add, failures::add));
    }

    boolean ended() {
      return !outcomes.isEmpty() || !failures.isEmpty();
    }

    CommitOutcome outcome() {
      nodes.until("the commit ends", this::ended);
      if (!failures.isEmpty()) {
        throw failures.getFirst();
      }
      return outcomes.getFirst();
    }

    /// Sends the commit again until its outcome is known.
    CommitOutcome known() {
      var current = this;
      while (true) {
        nodes.until("the commit ends", current::ended);
        if (current.failures.isEmpty()) {
          return current.outcomes.getFirst();
        }
        current = new Committing(any(), current.request.sentAgain());
      }
    }
  }

  private CommitOutcome commit(One at, CommitRequest.Part... parts) {
    return new Committing(at, request(parts)).outcome();
  }

  private String value(One at, Store store, String key) {
    nodes.until("it has the shard", () -> at.node().hosted(store.shard) != null);
    var hosted = Objects.requireNonNull(at.node().hosted(store.shard));
    var query = RangeQuery.of(Span.of(Bytes.of(key)));
    var pairs = nodes.<Result.Ranged>ask(reply -> hosted.range(query, false, reply)).pairs();
    return pairs.isEmpty() ? "" : pairs.getFirst().value().toUtf8();
  }

  private void awaitNoTransactions() {
    nodes.until(
        "no intent and no record is left",
        () ->
            running()
                .flatMap(each -> each.node().hosted().stream())
                .map(each -> each.stateMachine().transactions())
                .allMatch(state -> state.intents().isEmpty() && state.records().isEmpty()));
  }

  @Test
  void a_commit_writes_in_all_keyspaces() {
    var a = create("a");
    var b = create("b");
    var c = create("c");
    for (var name : NAMES) {
      var outcome =
          commit(nodes.one(name), part(c, name, "1"), part(a, name, "2"), part(b, name, "3"));
      assertThat(outcome).isInstanceOf(CommitOutcome.Committed.class);
    }
    awaitNoTransactions();
    for (var name : NAMES) {
      assertThat(value(nodes.one(name), a, "n0")).isEqualTo("2");
      assertThat(value(nodes.one(name), b, "n1")).isEqualTo("3");
      assertThat(value(nodes.one(name), c, "n2")).isEqualTo("1");
    }
  }

  @Test
  void a_commit_covers_all_shards_of_its_keys() {
    var plain = create("a");
    var map =
        change(reply ->
            any()
                .node()
                .keyspaces()
                .create(
                    "sharded",
                    KeyspaceSettings.DEFAULT.withTransactions(true),
                    Partitioning.hashed(HashInput.KEY, 0),
                    4,
                    reply));
    var keyspace = Objects.requireNonNull(map.keyspace("sharded"));
    var router = new ShardRouter(keyspace, map.shardsOf(keyspace.id()));
    var keys = IntStream.range(0, 12).mapToObj(i -> "k" + i).toList();
    var writes = keys.stream().map(key -> put(key, "1")).toList();
    var sharded =
        new CommitRequest.Part(keyspace.id(), Principal.NOBODY, List.of(), List.of(), writes);

    assertThat(commit(any(), part(plain, "x", "1"), sharded))
        .isInstanceOf(CommitOutcome.Committed.class);
    awaitNoTransactions();
    var shards = new TreeSet<Long>();
    for (var key : keys) {
      var store = new Store(keyspace.id(), router.shard(Bytes.of(key)).id());
      assertThat(value(any(), store, key)).isEqualTo("1");
      shards.add(store.shard);
    }
    assertThat(shards).hasSize(4);
    assertThat(value(any(), plain, "x")).isEqualTo("1");
  }

  @Test
  void a_false_condition_prevents_all_writes() {
    var a = create("a");
    var b = create("b");
    commit(any(), part(a, "x", "1"));
    var absent =
        new Compare(
            Span.of(Bytes.of("x")), Compare.Target.VERSION, Compare.Result.EQUAL, 0, Bytes.EMPTY);
    var unchanged = ReadVersion.inOneShard(Span.of(Bytes.of("y")), 0, 0);
    for (var guarded : List.of(a, b)) {
      var condition =
          new CommitRequest.Part(
              a.keyspace,
              Principal.NOBODY,
              List.of(unchanged),
              List.of(absent),
              List.of(put("x", "2")));
      var outcome = commit(any(), condition, part(b, "z", "2"));
      assertThat(outcome)
          .isInstanceOfSatisfying(
              CommitOutcome.Failed.class,
              failed -> {
                assertThat(failed.keyspace()).isEqualTo(a.keyspace);
                assertThat(failed.condition()).isEqualTo(1);
              });
      assertThat(guarded).isNotNull();
    }
    assertThat(value(any(), a, "x")).isEqualTo("1");
    assertThat(value(any(), b, "z")).isEmpty();
  }

  @Test
  void a_keyspace_must_permit_transactions_unless_it_is_the_only_one() {
    var a = create("a");
    var map =
        change(reply -> any().node().keyspaces().create("b", KeyspaceSettings.DEFAULT, reply));
    var b = new Store(Objects.requireNonNull(map.keyspace("b")).id(), 0);
    assertThatThrownBy(() -> commit(any(), part(a, "x", "1"), part(b, "x", "1")))
        .isInstanceOfSatisfying(
            ConcordException.class,
            refusal ->
                assertThat(refusal.code()).isEqualTo(ErrorCode.KEYSPACE_WITHOUT_TRANSACTIONS));
    assertThat(commit(any(), part(b, "x", "1"))).isInstanceOf(CommitOutcome.Committed.class);
  }

  @Test
  void concurrent_commits_on_the_same_keys_all_take_effect() {
    var a = create("a");
    var b = create("b");
    var all = new ArrayList<Committing>();
    for (int i = 0; i < 30; i++) {
      all.add(
          new Committing(
              nodes.one(NAMES.get(i % 3)), request(part(a, "x", "" + i), part(b, "x", "" + i))));
    }
    all.forEach(each -> assertThat(each.known()).isInstanceOf(CommitOutcome.Committed.class));
    awaitNoTransactions();
    assertThat(value(any(), a, "x")).isEqualTo(value(any(), b, "x"));
    for (var store : List.of(a, b)) {
      var hosted = Objects.requireNonNull(any().node().hosted(store.shard));
      assertThat(hosted.stateMachine().store().revision()).isEqualTo(31);
    }
  }

  /// The points at which the coordinator can stop.
  enum CrashPoint {
    PREPARED,
    DECIDING,
    DECIDED,
    ANSWERED,
    RESOLVED
  }

  @ParameterizedTest
  @EnumSource
  void a_commit_is_atomic_if_the_coordinator_stops(CrashPoint point) {
    var a = create("a");
    var b = create("b");
    var coordinator = leader(b);
    var gateway = running().filter(each -> !each.equals(coordinator)).findFirst().orElseThrow();
    var commit = new Committing(gateway, request(part(a, "x", "1"), part(b, "x", "1")));
    nodes.until("the coordinator is at this point", reached(point, a, b, coordinator, commit));
    nodes.kill(nodes.name(coordinator));

    assertThat(commit.known()).isInstanceOf(CommitOutcome.Committed.class);
    awaitNoTransactions();
    assertThat(value(any(), a, "x")).isEqualTo("1");
    assertThat(value(any(), b, "x")).isEqualTo("1");
    for (var store : List.of(a, b)) {
      var hosted = Objects.requireNonNull(any().node().hosted(store.shard));
      assertThat(hosted.stateMachine().store().revision()).isEqualTo(2);
    }
  }

  /// The only replica of the other keyspace stops before it hears of the outcome.
  @Test
  void a_dropped_keyspace_tells_the_outcome_first() {
    var a = create("a");
    var b = create("b");
    var coordinator = leader(b);
    var others = running().filter(each -> !each.equals(coordinator)).toList();
    var lone = nodes.name(others.getFirst());
    var place = List.of(others.getFirst().node().id());
    var _ = change(reply -> any().node().keyspaces().place("a", place, reply));
    nodes.until(
        "it has the only replica",
        () -> running().filter(each -> each.node().hosted(a.shard) != null).count() == 1);
    var commit = new Committing(others.getLast(), request(part(a, "x", "1"), part(b, "x", "1")));
    var state =
        Objects.requireNonNull(coordinator.node().hosted(b.shard)).stateMachine().transactions();
    nodes.until("the transaction is decided", () -> !state.records().isEmpty());
    nodes.kill(lone);
    assertThat(commit.known()).isInstanceOf(CommitOutcome.Committed.class);

    var failures = new ArrayList<ErrorCode>();
    coordinator
        .node()
        .keyspaces()
        .drop("b", Reply.from(_ -> {}, failed -> failures.add(failed.code())));
    nodes.until("the removal gives up", () -> !failures.isEmpty());
    assertThat(failures).containsExactly(ErrorCode.KEYSPACE_HAS_COMMITS);
    nodes.start(lone);
    assertThat(value(nodes.one(lone), a, "x")).isEqualTo("1");
    nodes.until(
        "the leader completes the removal",
        () -> running().allMatch(each -> each.node().hosted(b.shard) == null));
  }

  private static BooleanSupplier reached(
      CrashPoint point, Store a, Store b, One coordinator, Committing commit) {
    var participant = Objects.requireNonNull(coordinator.node().hosted(a.shard));
    var here = Objects.requireNonNull(coordinator.node().hosted(b.shard));
    var state = here.stateMachine().transactions();
    long before = here.replica().status().last().index();
    return switch (point) {
      case PREPARED -> () -> participant.stateMachine().transactions().hasIntents();
      case DECIDING -> () -> here.replica().status().last().index() > before;
      case DECIDED -> () -> !state.records().isEmpty();
      case ANSWERED -> commit::ended;
      case RESOLVED ->
          () ->
              !state.records().isEmpty() && !participant.stateMachine().transactions().hasIntents();
    };
  }
}
