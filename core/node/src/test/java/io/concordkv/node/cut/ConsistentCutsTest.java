package io.concordkv.node.cut;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.node.command.Command;
import io.concordkv.node.cut.CutMessage.Step;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.transport.Frame;
import io.concordkv.txn.Priority;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionRank;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Cuts of six shards on three nodes, in virtual time.
final class ConsistentCutsTest {
  private static final List<String> NAMES = List.of("n0", "n1", "n2");
  private static final int KEYSPACE = 2;
  private static final long FIRST = 2;
  private static final int SHARDS = 6;

  private final TestNodes nodes = TestNodes.found(3, NodeConfig.DEFAULT);
  private long acknowledged;
  private long slowestNanos;
  private long commits;

  @BeforeEach
  void createKeyspace() {
    node()
        .keyspaces()
        .create(
            "orders",
            KeyspaceSettings.DEFAULT.withTransactions(true),
            Partitioning.hashed(HashInput.KEY, 0),
            SHARDS,
            expect(_ -> {}));
    run(3000);
  }

  private Node node() {
    return nodes.one("n0").node();
  }

  private void run(long millis) {
    nodes.simulation.runFor(Duration.ofMillis(millis));
  }

  private long nanos() {
    return nodes.one("n0").env().clock().nanos();
  }

  private static <T> Reply<T> expect(Consumer<T> done) {
    return Reply.ofCluster(
        done,
        why -> {
          throw why;
        });
  }

  private ShardRouter router() {
    var map = node().defaultShard().stateMachine().shardMap();
    return new ShardRouter(Objects.requireNonNull(map.keyspace(KEYSPACE)), map.shardsOf(KEYSPACE));
  }

  private HostedShard replica(String name, long shard) {
    return Objects.requireNonNull(nodes.one(name).node().hosted(shard));
  }

  private String leader(long shard) {
    return NAMES.stream()
        .filter(name -> replica(name, shard).steps().leadership().here())
        .findFirst()
        .orElseThrow();
  }

  /// A shard whose leader is not the coordinator.
  private long remoteShard() {
    return LongStream.range(FIRST, FIRST + SHARDS - 1)
        .filter(shard -> !leader(shard).equals(leader(FIRST)))
        .findFirst()
        .orElseThrow();
  }

  private Operation.Put put(long shard) {
    var router = router();
    var key =
        IntStream.range(0, 1000)
            .mapToObj(i -> Bytes.of("k" + i))
            .filter(each -> router.shard(each).id() == shard)
            .findFirst()
            .orElseThrow();
    return new Operation.Put(key, key, 0, false, false, false);
  }

  /// Writes to the shards round-robin, so the revisions of one moment descend by at most one.
  private void writeInTurn() {
    long shard = FIRST + acknowledged % SHARDS;
    long start = nanos();
    replica("n0", shard)
        .write(
            put(shard),
            expect(_ -> {
              slowestNanos = Math.max(slowestNanos, nanos() - start);
              acknowledged++;
              writeInTurn();
            }));
  }

  /// Commits one write to each shard, so the revisions of one moment are equal.
  private void commit(Runnable then) {
    var writes = LongStream.range(FIRST, FIRST + SHARDS).<Operation>mapToObj(this::put).toList();
    var part = new CommitRequest.Part(KEYSPACE, Principal.CLUSTER, List.of(), List.of(), writes);
    var key = new ByteWriter().u64(0).u64(++commits).finish();
    node()
        .transactions()
        .commit(
            CommitRequest.withoutAge(List.of(part), Priority.NORMAL, null, key, false, 10_000),
            expect(_ -> then.run()));
  }

  private void commitForEver() {
    commit(() -> {
      acknowledged++;
      commitForEver();
    });
  }

  private CompletableFuture<List<Long>> start(String name) {
    var result = new CompletableFuture<List<Long>>();
    nodes
        .one(name)
        .node()
        .cuts()
        .take(
            KEYSPACE,
            Duration.ofSeconds(5),
            Reply.ofCluster(
                cut -> result.complete(cut.stream().map(CutPosition::revision).toList()),
                result::completeExceptionally));
    return result;
  }

  private List<Long> await(CompletableFuture<List<Long>> cut) {
    nodes.until("the cut ends", cut::isDone);
    return cut.join();
  }

  /// Delays the selected frames between all nodes.
  private void delay(long millis, Predicate<Frame> selected) {
    NAMES.forEach(name ->
        nodes.one(name).delays =
            (_, frame) -> Duration.ofMillis(selected.test(frame) ? millis : 0));
  }

  private static @Nullable CutMessage message(Frame frame) {
    return FrameKind.CUT.matches(frame) ? CutMessage.decode(frame) : null;
  }

  private static boolean orders(Frame frame, Step step) {
    return message(frame) instanceof CutMessage.Order order && order.step() == step;
  }

  /// Runs `fault` between `HOLD` and `CONFIRM` of the next attempt.
  private CompletableFuture<List<Long>> startWith(Runnable fault) {
    var held = new AtomicBoolean();
    delay(
        400,
        frame -> {
          held.compareAndSet(false, orders(frame, Step.CONFIRM));
          return orders(frame, Step.CONFIRM);
        });
    var cut = start("n0");
    nodes.until("all shards are held", held::get);
    delay(0, _ -> false);
    fault.run();
    return cut;
  }

  @Test
  void a_cut_has_all_acknowledged_writes_in_their_order() {
    delay(1, _ -> true);
    writeInTurn();

    for (int i = 0; i < 30; i++) {
      long least = acknowledged;
      var cut = await(start(NAMES.get(i % 3)));

      assertThat(cut)
          .isSortedAccordingTo(Comparator.reverseOrder())
          .allMatch(each -> each >= cut.getFirst() - 1);
      assertThat(cut.stream().mapToLong(each -> each - 1).sum()).isGreaterThanOrEqualTo(least);
    }
    assertThat(acknowledged).isGreaterThan(30);
    assertThat(Duration.ofNanos(slowestNanos)).isLessThan(Duration.ofMillis(100));
  }

  @Test
  void a_cut_has_whole_transactions_although_they_overlap_all_the_time() {
    delay(1, _ -> true);
    commitForEver();
    commitForEver();

    for (int i = 0; i < 30; i++) {
      long least = acknowledged;
      var cut = await(start(NAMES.get(i % 3)));

      assertThat(cut).containsOnly(cut.getFirst()).allMatch(each -> each > least);
    }
    assertThat(acknowledged).isGreaterThan(5);
  }

  @Test
  void a_write_under_a_new_leader_invalidates_the_attempt() {
    long shard = remoteShard();
    var heir = leader(FIRST);

    var cut =
        startWith(() -> {
          assertThat(
                  replica(leader(shard), shard)
                      .replica()
                      .transferLeadership(nodes.one(heir).node().id()))
              .isTrue();
          nodes.<Result>ask(reply -> replica(heir, shard).write(put(shard), reply));
        });
    run(10);
    var probes = new AtomicInteger();
    delay(0, frame -> orders(frame, Step.PROBE) && probes.incrementAndGet() > 0);

    assertThat(await(cut)).contains(2L);
    assertThat(probes).as("it needs a second attempt").hasPositiveValue();
  }

  /// An intent that no coordinator ends.
  private Command.Prepare prepare(long shard) {
    var part = new Operation.GuardedCommit(List.of(), List.of(put(shard)), List.of());
    return new Command.Prepare(
        new TransactionId(FIRST, 1000, 1), new TransactionRank(Priority.NORMAL, 0, 0, 0), part);
  }

  @Test
  void an_intent_under_a_new_leader_invalidates_the_attempt() {
    long shard = remoteShard();
    var heir = replica(leader(FIRST), shard);
    long heirId = nodes.one(leader(FIRST)).node().id();

    var cut =
        startWith(() -> {
          assertThat(replica(leader(shard), shard).replica().transferLeadership(heirId)).isTrue();
          nodes.until("it leads", () -> heir.steps().leadership().here());
          assertThat(heir.steps().propose(prepare(shard), Principal.CLUSTER, _ -> {})).isNull();
        });

    assertThatThrownBy(() -> await(cut))
        .hasMessageContaining("shard " + shard + " did not respond");
  }

  @Test
  void a_call_does_not_share_a_cut_that_is_older_than_the_call() {
    var gateway = leader(remoteShard());
    delay(80, frame -> message(frame) instanceof CutMessage.Result);
    var first = start(gateway);
    run(40);
    nodes.<Result>ask(reply -> replica(gateway, FIRST).write(put(FIRST), reply));
    assertThat(first).isNotDone();

    assertThat(await(start(gateway))).startsWith(2L);
    assertThat(await(first)).startsWith(1L);
  }

  @Test
  void a_silent_shard_fails_the_cut_without_pausing_the_others() {
    long shard = remoteShard();
    var drains = new AtomicInteger();
    delay(
        60_000,
        frame -> {
          drains.addAndGet(orders(frame, Step.DRAIN) ? 1 : 0);
          return message(frame) instanceof CutMessage.Report report && report.shard() == shard;
        });

    assertThatThrownBy(() -> await(start("n0")))
        .hasMessageContaining(ErrorCode.SNAPSHOT_UNAVAILABLE.message() + ": shard " + shard);
    assertThat(drains).hasValue(0);
  }

  @Test
  void shards_resume_without_the_coordinator_and_repeated_attempts_leave_time_for_writers() {
    var holds = new AtomicInteger();
    delay(
        60_000,
        frame -> {
          holds.addAndGet(orders(frame, Step.HOLD) ? 1 : 0);
          return orders(frame, Step.CONFIRM) || orders(frame, Step.CANCEL);
        });
    writeInTurn();

    assertThatThrownBy(() -> await(start("n0"))).hasMessageContaining("cannot take a snapshot");

    assertThat(Duration.ofNanos(slowestNanos))
        .isBetween(Duration.ofMillis(400), Duration.ofMillis(600));
    assertThat(holds.get() / 2).as("attempts in 5 s").isBetween(2, 4);
    commit(() -> commits = -1);
    nodes.until("a transaction commits", () -> commits < 0);
  }

  @Test
  void a_stalled_drain_leaves_time_for_another_attempt() {
    delay(60_000, frame -> orders(frame, Step.DRAIN));
    var cut = start("n0");
    run(100);
    delay(0, _ -> false);
    run(2000);

    assertThat(cut).isCompleted();
  }

  @Test
  void slow_shards_get_more_time_to_drain() {
    delay(900, frame -> orders(frame, Step.PROBE) || orders(frame, Step.DRAIN));

    assertThat(await(start("n0"))).hasSize(SHARDS);
  }

  @Test
  void a_shard_that_a_split_has_frozen_is_in_no_cut() {
    node().splits().begin(FIRST, expect(_ -> {}));
    var split = replica(leader(FIRST), FIRST).stateMachine().tables().split();
    nodes.until("it freezes", () -> !split.serves());
    delay(200, frame -> frame.group() == ShardMap.DEFAULT_SHARD && message(frame) == null);

    assertThat(await(start("n0"))).hasSize(SHARDS + 1);
  }

  @Test
  void a_late_result_of_an_earlier_request_is_no_cut() {
    var gateway = leader(remoteShard());
    var coordinator = nodes.one(leader(FIRST));
    var results = new ArrayList<Frame>();
    coordinator.rewrites =
        frame -> {
          if (message(frame) instanceof CutMessage.Result) {
            results.add(frame);
            return results.size() == 2 ? results.getFirst() : frame;
          }
          return frame;
        };
    assertThat(await(start(gateway))).startsWith(1L);
    nodes.<Result>ask(reply -> replica(gateway, FIRST).write(put(FIRST), reply));
    assertThat(await(start(gateway))).startsWith(2L);
    assertThat(results).hasSizeGreaterThan(2);
  }

  @Test
  void a_late_report_of_an_earlier_attempt_confirms_nothing() {
    long shard = remoteShard();
    var first = new TreeMap<Step, Frame>();
    nodes.one(leader(shard)).rewrites =
        frame ->
            message(frame) instanceof CutMessage.Report report && report.shard() == shard
                ? first.computeIfAbsent(report.step(), _ -> frame)
                : frame;
    assertThat(await(start("n0"))).containsOnly(1L);
    nodes.<Result>ask(reply -> replica("n0", shard).write(put(shard), reply));
    assertThatThrownBy(() -> await(start("n0")))
        .hasMessageContaining("shard " + shard + " did not respond");
  }

  @Test
  void a_cut_without_a_coordinator_names_the_first_shard() {
    nodes.kill("n1");
    nodes.kill("n2");
    run(5000);
    assertThatThrownBy(() -> await(start("n0")))
        .hasMessageContaining("shard " + FIRST + " did not respond");
  }

  /// Collects the reports of a shard's current leader.
  private List<CutMessage.Report> reportsOf(long shard) {
    var reports = new ArrayList<CutMessage.Report>();
    nodes.one(leader(shard)).rewrites =
        frame -> {
          if (message(frame) instanceof CutMessage.Report report && report.shard() == shard) {
            reports.add(report);
          }
          return frame;
        };
    return reports;
  }

  @Test
  void a_leader_without_a_quorum_does_not_answer_the_probe() {
    long shard = remoteShard();
    var reports = reportsOf(shard);
    nodes.one(leader(shard)).delays =
        (_, frame) -> Duration.ofMinutes(message(frame) == null ? 1 : 0);

    var cut = start("n0");
    run(1500);

    assertThat(reports).isEmpty();
    delay(0, _ -> false);
    assertThat(await(cut)).containsOnly(1L);
  }

  @Test
  void a_leader_that_is_deposed_while_it_waits_for_an_intent_fails_the_attempt_at_once() {
    long shard = remoteShard();
    var reports = reportsOf(shard);
    assertThat(
            replica(leader(shard), shard)
                .steps()
                .propose(prepare(shard), Principal.CLUSTER, _ -> {}))
        .isNull();
    run(20);
    var cut = start("n0");
    run(20);
    assertThat(reports).isEmpty();

    long heir = nodes.one(leader(FIRST)).node().id();
    assertThat(replica(leader(shard), shard).replica().transferLeadership(heir)).isTrue();
    run(50);

    assertThat(reports).extracting(CutMessage.Report::revision).containsExactly(0L);
    assertThat(cut).isNotDone();
  }
}
