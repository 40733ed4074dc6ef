package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.mvcc.watch.WatchRequest;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.LeaseState;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.WatchHandle;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.auth.RolePermission;
import io.concordkv.testkit.Gen;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/// Two stores that differ only in keys which a user may not read give that user equal responses to
/// every request.
///
/// Keys from `a` to `c` may be read, those from `c` to `e` read and written. Keys with `x` are
/// hidden: they have other names and values in each store, but change in the same revisions. Keys
/// with `w` may only be written: they exist in both stores, with other values.
final class NonInterferenceProperty {
  private static final Caller ROOT = AsUser.certificate("root");
  private static final Caller USER = AsUser.certificate("alice");
  private static final Bytes ZERO = Bytes.wrap(new byte[1]);
  private static final int REQUESTS = 150;

  private static Span span(String from, String to) {
    return new Span(Bytes.of(from), Bytes.of(to));
  }

  /// One of the two stores, with all responses that the user got.
  private static final class Store {
    final String name;
    final TestNodes nodes = TestNodes.found(1, NodeConfig.DEFAULT);
    final Node node = nodes.leader().node();
    final List<Object> answers = new ArrayList<>();
    final WatchHandle watch;
    private int settled;

    Store(String name, boolean enforced) {
      this.name = name;
      for (var change :
          List.of(
              new AuthChange.AddUser("root", PasswordHash.NONE, true),
              new AuthChange.GrantRole("root", "root"),
              new AuthChange.AddUser("alice", PasswordHash.NONE, true),
              new AuthChange.AddRole("r"),
              new AuthChange.GrantPermission(
                  "r", new RolePermission(RolePermission.READ, span("a", "c"))),
              new AuthChange.GrantPermission(
                  "r", new RolePermission(RolePermission.READ_WRITE, span("c", "e"))),
              new AuthChange.GrantPermission(
                  "r", new RolePermission(RolePermission.WRITE, span("w", "x"))),
              new AuthChange.GrantRole("alice", "r"),
              enforced ? new AuthChange.Enable() : new AuthChange.Disable())) {
        this.<Header>run(
            reply -> node.defaultShard().accounts().change(change, reply), ROOT, false);
      }
      watch =
          node.defaultShard()
              .watch(
                  new WatchSink() {
                    @Override
                    public boolean ready() {
                      return true;
                    }

                    @Override
                    public void send(WatchAnswer answer) {
                      answers.add(answer);
                    }
                  },
                  USER);
    }

    /// Runs a request until it gets a response. The responses to the user are kept.
    <T> void run(Consumer<Reply<T>> request, Caller caller, boolean keep) {
      int before = settled;
      request.accept(
          new AsUser<>(
              Reply.from(
                  answer -> settle(answer, keep),
                  error -> settle(error.code() + " " + error.getMessage(), keep)),
              caller));
      nodes.until("it is answered", () -> settled > before);
    }

    private void settle(Object answer, boolean keep) {
      settled++;
      if (keep) {
        answers.add(answer);
      }
    }

    void write(Mutation mutation) {
      this.<Answer<Result>>run(reply -> node.defaultShard().write(mutation, reply), ROOT, false);
    }
  }

  private static Operation.Put put(String key, String value) {
    return new Operation.Put(Bytes.of(key), Bytes.of(value), 0, false, false, false);
  }

  /// Changes both stores in the same revision: a hidden key, or a key that may only be written.
  private static void changeHidden(Gen gen, Store store, int number) {
    var own = store.name + gen.below(5);
    switch (gen.below(4)) {
      case 0, 1 -> store.write(put("x" + own, own + number));
      case 2 -> store.write(put("w" + gen.below(5), own + number));
      default ->
          // A key that exists is replaced, so that a revision is made in any case.
          store.write(
              new Operation.GuardedCommit(
                  List.of(),
                  List.of(
                      put("x" + number + store.name, own),
                      new Operation.DeleteRange(Span.of(Bytes.of("x" + own)), false)),
                  List.of()));
    }
  }

  private static Bytes key(Gen gen) {
    var letters = gen.oneIn(8) ? "wx" : "abcd";
    return Bytes.of(
        letters.charAt(gen.below(letters.length())) + (gen.flag() ? "" : "" + gen.below(3)));
  }

  private static Span span(Gen gen) {
    return switch (gen.below(7)) {
      case 0, 1 -> Span.of(key(gen));
      case 2 -> new Span(key(gen), key(gen));
      case 3 -> span("a", "e");
      case 4 -> span("c", "e");
      case 5 -> gen.oneIn(4) ? new Span(key(gen), ZERO) : span("a", "b");
      default -> Span.prefix(key(gen).slice(0, 1));
    };
  }

  private static RangeQuery query(Gen gen, long revision) {
    var orders = RangeQuery.SortOrder.values();
    var targets = RangeQuery.SortTarget.values();
    return new RangeQuery(
        span(gen),
        gen.oneIn(3) ? gen.below(4) : 0,
        gen.oneIn(4) ? revision - gen.below(10) : 0,
        orders[gen.below(orders.length)],
        targets[gen.below(targets.length)],
        gen.oneIn(5),
        gen.oneIn(5),
        gen.oneIn(6) ? revision - gen.below(20) : 0,
        gen.oneIn(6) ? revision - gen.below(5) : 0,
        0,
        0,
        0);
  }

  /// Draws operations that put no key twice and delete no key after its put: such commits are
  /// refused before they are proposed.
  private static List<Operation> operations(Gen gen, long revision, int depth, List<Bytes> puts) {
    var operations = new ArrayList<Operation>();
    for (int i = gen.below(3); i > 0; i--) {
      switch (gen.below(depth > 0 ? 6 : 5)) {
        case 0, 1 -> operations.add(new Operation.Range(query(gen, revision)));
        case 2, 3 -> {
          var put = putOf(gen);
          if (!puts.contains(put.key())) {
            puts.add(put.key());
            operations.add(put);
          }
        }
        case 4 -> {
          var delete = new Operation.DeleteRange(span(gen), gen.flag());
          if (puts.stream().noneMatch(delete.span()::contains)) {
            operations.add(delete);
          }
        }
        default -> operations.add(commit(gen, revision, depth - 1, puts));
      }
    }
    return operations;
  }

  private static Operation.Put putOf(Gen gen) {
    boolean ignoresValue = gen.oneIn(6);
    boolean ignoresLease = gen.oneIn(6);
    return new Operation.Put(
        key(gen),
        ignoresValue ? Bytes.EMPTY : Bytes.of("v" + gen.below(9)),
        ignoresLease ? 0 : gen.below(3),
        gen.flag(),
        ignoresValue,
        ignoresLease);
  }

  private static Operation.GuardedCommit commit(
      Gen gen, long revision, int depth, List<Bytes> puts) {
    var compares = new ArrayList<Compare>();
    for (int i = gen.below(3); i > 0; i--) {
      var targets =
          EnumSet.range(Compare.Target.VERSION, Compare.Target.COUNT)
              .toArray(Compare.Target[]::new);
      var results = Compare.Result.values();
      compares.add(
          new Compare(
              span(gen),
              targets[gen.below(targets.length)],
              results[gen.below(results.length)],
              gen.below(4),
              Bytes.of("v" + gen.below(9))));
    }
    return new Operation.GuardedCommit(
        compares, operations(gen, revision, depth, puts), operations(gen, revision, depth, puts));
  }

  /// Sends the request that `gen` draws.
  private static void ask(Gen gen, Store store) {
    var node = store.node;
    long revision = node.defaultShard().stateMachine().store().revision();
    switch (gen.below(12)) {
      case 0, 1, 2 -> {
        var query = query(gen, revision);
        boolean serializable = gen.flag();
        store.<Answer<Result.Ranged>>run(
            reply -> node.defaultShard().range(query, serializable, reply), USER, true);
      }
      case 3, 4 -> {
        var put = putOf(gen);
        store.<Answer<Result>>run(reply -> node.defaultShard().write(put, reply), USER, true);
      }
      case 5 -> {
        var delete = new Operation.DeleteRange(span(gen), gen.flag());
        store.<Answer<Result>>run(reply -> node.defaultShard().write(delete, reply), USER, true);
      }
      case 6, 7, 8 -> {
        var commit = commit(gen, revision, 2, new ArrayList<>());
        store.<Answer<Result>>run(reply -> node.defaultShard().write(commit, reply), USER, true);
      }
      case 9 -> {
        long id = 1L + gen.below(2);
        store.<Answer<Result>>run(
            reply -> node.defaultShard().grantLease(id, 1000, reply), USER, true);
      }
      case 10 -> {
        long id = 1L + gen.below(2);
        switch (gen.below(4)) {
          case 0 ->
              store.<Answer<LeaseState>>run(
                  reply -> node.defaultShard().timeToLive(id, true, reply), USER, true);
          case 1 ->
              store.<Answer<Long>>run(
                  reply -> node.defaultShard().keepAlive(id, reply), USER, true);
          case 2 ->
              store.<Answer<List<Long>>>run(reply -> node.defaultShard().leases(reply), USER, true);
          default ->
              store.<Answer<Result>>run(
                  reply -> node.defaultShard().write(new Mutation.RevokeLease(id), reply),
                  USER,
                  true);
        }
      }
      default -> {
        var request =
            new WatchRequest(
                span(gen),
                gen.flag() ? 0 : revision - gen.below(20),
                0,
                gen.flag(),
                false,
                false,
                gen.oneIn(5),
                gen.oneIn(5));
        int before = store.answers.size();
        store.watch.create(request);
        store.nodes.until("the watch is answered", () -> store.answers.size() > before);
      }
    }
  }

  /// The responses of both stores to the same requests.
  private static List<List<Object>> answers(long seed, boolean enforced) {
    var answers = new ArrayList<List<Object>>();
    for (var name : List.of("one", "other")) {
      var gen = new Gen(seed);
      var store = new Store(name, enforced);
      for (int i = 0; i < REQUESTS; i++) {
        if (gen.oneIn(3)) {
          changeHidden(gen, store, i);
        } else {
          ask(gen, store);
        }
      }
      store.nodes.simulation.runFor(java.time.Duration.ofSeconds(5));
      answers.add(store.answers);
    }
    return answers;
  }

  @Test
  void a_user_learns_nothing_about_hidden_keys() {
    Gen.check(
        15,
        gen -> {
          var answers = answers(gen.seed(), true);
          assertThat(answers.getFirst()).hasSizeGreaterThan(REQUESTS / 3);
          assertThat(answers.getLast()).containsExactlyElementsOf(answers.getFirst());
        });
  }

  @Test
  void the_same_requests_show_the_difference_without_permissions() {
    var answers = answers(1, false);
    assertThat(answers.getLast()).isNotEqualTo(answers.getFirst());
  }
}
