package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.mvcc.watch.WatchRequest;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Requests with responses or changes that exceed the memory limits of the members.
final class LargeAnswerTest {
  private static final int ANSWER_BYTES = 1 << 20;
  private static final int VALUE_BYTES = 100_000;
  private static final int KEYS = 3;

  /// The smallest number of keys in a long deletion.
  private static final int MANY = 5000;

  private static final RangeQuery ALL = RangeQuery.of(Span.prefix(Bytes.of("key")));

  private final TestNodes nodes = TestNodes.found(3, config(), 2L << 30);
  private final TestNodes.One asked = nodes.follower();
  private final List<Answer<Result>> done = new ArrayList<>();
  private final List<ErrorCode> failed = new ArrayList<>();

  LargeAnswerTest() {
    for (int i = 0; i < KEYS; i++) {
      var put = put("key" + i, VALUE_BYTES);
      nodes.<Result>ask(reply -> asked.node().defaultShard().write(put, reply));
    }
  }

  private static NodeConfig config() {
    var usual = NodeConfig.DEFAULT;
    return NodeConfig.builder().mvcc(usual.mvcc().withMaxAnswerBytes(ANSWER_BYTES)).build();
  }

  private static Operation.Put put(String key, int bytes) {
    return new Operation.Put(Bytes.of(key), Bytes.wrap(new byte[bytes]), 0, false, false, false);
  }

  private static Operation.GuardedCommit commit(Operation write, int reads, RangeQuery query) {
    var operations = new ArrayList<Operation>(List.of(write));
    operations.addAll(Collections.nCopies(reads, new Operation.Range(query)));
    return new Operation.GuardedCommit(List.of(), operations, List.of());
  }

  private void write(Operation.GuardedCommit commit) {
    asked
        .node()
        .defaultShard()
        .write(commit, Reply.from(done::add, error -> failed.add(error.code())));
  }

  private long revision() {
    return asked.node().defaultShard().stateMachine().store().revision();
  }

  @Test
  void a_transaction_that_reads_too_much_is_refused_before_it_changes_anything() {
    long before = revision();
    write(commit(put("new", 1), 4, ALL));
    nodes.until("it is refused", () -> !failed.isEmpty());
    assertThat(failed).containsExactly(ErrorCode.ANSWER_TOO_LARGE);
    write(commit(put("new", 1), 3, ALL));
    nodes.until("it is done", () -> !done.isEmpty());
    assertThat(revision()).isEqualTo(before + 1);
  }

  @Test
  void nested_transactions_count_as_one() {
    var inner = commit(put("new", 1), 2, ALL);
    write(
        new Operation.GuardedCommit(
            List.of(), List.of(inner, commit(put("other", 1), 2, ALL)), List.of()));
    nodes.until("it is refused", () -> !failed.isEmpty());
    assertThat(failed).containsExactly(ErrorCode.ANSWER_TOO_LARGE);
  }

  @Test
  void an_answer_that_has_become_too_large_is_left_out_of_a_change_that_is_done() {
    long before = revision();
    asked.node().defaultShard().write(put("key", ANSWER_BYTES / 3), Reply.from(done::add, _ -> {}));
    write(commit(put("new", 1), 4, RangeQuery.of(Span.of(Bytes.of("key")))));
    nodes.until("both are answered", () -> done.size() == 1 && failed.size() == 1);
    assertThat(failed).containsExactly(ErrorCode.ANSWER_LEFT_OUT);
    assertThat(revision()).isEqualTo(before + 2);
    for (var name : List.of("n0", "n1", "n2")) {
      nodes.until("all have it", () -> nodes.keys(nodes.one(name)) == KEYS + 2);
    }
  }

  @Test
  void large_answers_wait_until_others_have_left() {
    var others =
        asked.env.memory().account(MemoryUse.ANSWERS, "#" + KeyspaceDescriptor.DEFAULT.id());
    others.open().charge(others.freeBytes() - ANSWER_BYTES);
    var sent = new ArrayList<Runnable>();
    var read = new ArrayList<Answer<Result.Ranged>>();
    for (int i = 0; i < 5; i++) {
      asked.node().defaultShard().range(ALL, true, new Slow(read, sent));
    }
    nodes.until("three are answered", () -> read.size() == 3);
    nodes.simulation.runFor(Duration.ofSeconds(1));
    assertThat(read).hasSize(3);
    sent.getFirst().run();
    nodes.until("the next one is answered", () -> read.size() == 4);
    nodes.until("the last one is refused", () -> !failed.isEmpty());
    assertThat(failed).containsExactly(ErrorCode.TOO_MANY_REQUESTS);
    nodes.put(asked, "writes go on");
  }

  @Test
  void an_old_revision_with_more_keys_than_the_present_one_reserves_their_memory() {
    long old = revision();
    var delete = new Operation.DeleteRange(ALL.span(), false);
    nodes.<Result>ask(reply -> asked.node().defaultShard().write(delete, reply));
    var read = new ArrayList<Answer<Result.Ranged>>();
    var sent = new ArrayList<Runnable>();
    asked.node().defaultShard().range(ALL.at(old), true, new Slow(read, sent));
    nodes.until("it is answered", () -> !read.isEmpty());
    assertThat(read.getFirst().value().pairs()).hasSize(KEYS);
    assertThat(asked.env.memory().usedBytes(MemoryUse.ANSWERS))
        .isGreaterThan(KEYS * VALUE_BYTES * 7 / 8);
    sent.forEach(Runnable::run);
    nodes.until("it is released", () -> asked.env.memory().usedBytes(MemoryUse.ANSWERS) == 0);
  }

  @Test
  void a_change_reads_deleted_keys_only_with_free_memory() {
    var past = commit(put("new", 1), 1, ALL.at(revision()));
    write(commit(new Operation.DeleteRange(ALL.span(), false), 0, ALL));
    nodes.until("they are deleted", () -> done.size() == 1);
    write(past);
    nodes.until("they are read", () -> done.size() == 2);
    nodes.until("it is released", () -> asked.env.memory().usedBytes(MemoryUse.ANSWERS) == 0);

    var others =
        asked.env.memory().account(MemoryUse.ANSWERS, "#" + KeyspaceDescriptor.DEFAULT.id());
    others.open().charge(others.freeBytes() - VALUE_BYTES);
    write(commit(put("first", 1), 0, ALL));
    write(past);
    nodes.until("both are answered", () -> done.size() + failed.size() == 4);
    assertThat(failed).containsExactly(ErrorCode.ANSWER_LEFT_OUT);
  }

  @Test
  void a_watch_is_cancelled_if_the_previous_pairs_of_a_revision_exceed_its_memory() {
    var small = TestNodes.found(1, NodeConfig.DEFAULT, 96 << 20);
    var node = small.one("n0").node();
    for (int i = 0; i < 16; i++) {
      var put = put("key" + i, 1_000_000);
      small.<Result>ask(reply -> node.defaultShard().write(put, reply));
    }
    var answers = new ArrayList<WatchAnswer>();
    var stream =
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
                Caller.NOBODY);
    var one = Span.of(Bytes.of("key1"));
    stream.create(new WatchRequest(ALL.span(), 0, 1, true, false, false, false, false));
    stream.create(new WatchRequest(one, 0, 2, true, false, false, false, false));
    stream.create(new WatchRequest(ALL.span(), 0, 3, false, false, false, false, false));
    small.<Result>ask(
        reply -> node.defaultShard().write(new Operation.DeleteRange(ALL.span(), false), reply));
    small.until("each watch has an answer", () -> answers.size() == 6);

    var last =
        answers.subList(3, 6).stream()
            .sorted(Comparator.comparingLong(WatchAnswer::watchId))
            .toList();
    assertThat(last.get(0).cancelReason()).contains("the limit for watches");
    assertThat(last.stream().map(answer -> answer.events().size())).containsExactly(0, 1, 16);
  }

  /// A client that reads its response when it is told to.
  private final class Slow implements Reply<Answer<Result.Ranged>> {
    private final List<Answer<Result.Ranged>> read;
    private final List<Runnable> sent;

    Slow(List<Answer<Result.Ranged>> read, List<Runnable> sent) {
      this.read = read;
      this.sent = sent;
    }

    @Override
    public void done(Answer<Result.Ranged> answer) {
      read.add(answer);
    }

    @Override
    public void failed(ConcordException error) {
      failed.add(error.code());
    }

    @Override
    public void whenSent(Runnable task) {
      sent.add(task);
    }
  }

  @Test
  void writes_that_wait_for_a_leader_are_bounded_by_their_bytes() {
    List.of("n0", "n1", "n2").stream()
        .filter(name -> !name.equals(nodes.name(asked)))
        .forEach(nodes::kill);
    nodes.until("nobody leads", () -> asked.node().defaultShard().replica().status().leader() == 0);
    int most = (int) (NodeConfig.DEFAULT.raft().maxUncommittedBytes() >> 20);
    for (int i = 0; i < most + 10; i++) {
      write(commit(put("new", 1 << 20), 0, ALL));
    }
    nodes.until("eleven are refused", () -> failed.size() == 11);
    assertThat(failed).containsOnly(ErrorCode.TOO_MANY_REQUESTS);
    assertThat(asked.node().defaultShard().backlog().writes()).isEqualTo(most - 1);
  }

  @Test
  void a_put_does_not_wait_for_the_deleted_pairs_of_an_earlier_request() {
    var others = TestNodes.found(3, NodeConfig.DEFAULT);
    var node = others.leader().node();
    for (int i = 0; i < MANY; i += 100) {
      var puts = new ArrayList<Operation>();
      for (int j = i; j < i + 100; j++) {
        puts.add(put("k%04d".formatted(j), 5));
      }
      others.<Result>ask(reply ->
          node.defaultShard()
              .write(new Operation.GuardedCommit(List.of(), puts, List.of()), reply));
    }

    var answers = new ArrayList<Result>();
    var all = new Operation.DeleteRange(Span.prefix(Bytes.of("k")), true);
    node.defaultShard().write(all, Reply.from(answer -> answers.add(answer.value()), _ -> {}));
    node.defaultShard()
        .write(put("other", 5), Reply.from(answer -> answers.add(answer.value()), _ -> {}));
    others.until("both are answered", () -> answers.size() == 2);

    assertThat(answers.getFirst()).isInstanceOf(Result.PutDone.class);
    var deleted = (Result.Deleted) answers.getLast();
    assertThat(deleted.count()).isEqualTo(MANY);
    assertThat(deleted.previous()).hasSize(MANY);
    assertThat(deleted.previous().getLast().key()).isEqualTo(Bytes.of("k4999"));
    assertThat(deleted.revision()).isLessThan(answers.getFirst().revision());
  }

  @Test
  void a_transaction_that_only_reads_is_refused_only_for_the_branch_that_it_takes() {
    List<Operation> small = List.of(new Operation.Range(ALL));
    var large = Collections.nCopies(10, small.getFirst());
    for (var commit :
        List.of(
            new Operation.GuardedCommit(List.of(), small, large),
            new Operation.GuardedCommit(List.of(), large, small))) {
      asked
          .node()
          .defaultShard()
          .readSerializable(commit, Reply.from(done::add, error -> failed.add(error.code())));
    }
    nodes.simulation.runFor(Duration.ofSeconds(1));
    assertThat(done).hasSize(1);
    assertThat(failed).containsExactly(ErrorCode.ANSWER_TOO_LARGE);
  }
}
