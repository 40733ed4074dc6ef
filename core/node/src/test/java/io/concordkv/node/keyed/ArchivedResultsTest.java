package io.concordkv.node.keyed;

import static io.concordkv.node.keyed.KeyedCaller.first;
import static io.concordkv.node.keyed.KeyedCaller.generated;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Addition;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.BackgroundLimits;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.command.ArchiveResults;
import io.concordkv.node.command.CommitKey;
import io.concordkv.node.command.FinalizeUpgrade;
import io.concordkv.node.command.WriteId;
import io.concordkv.node.intent.ResultArchive;
import io.concordkv.node.intent.WriteResults;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.transaction.CommitOutcome;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.txn.Priority;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// A key is remembered for its whole time, whatever the memory.

final class ArchivedResultsTest {
  private static final long HEAP_BYTES = 64 << 20;

  private TestNodes nodes = TestNodes.found(1, NodeConfig.DEFAULT, HEAP_BYTES);

  private static Operation.Put put(String key, String value) {
    return new Operation.Put(Bytes.of(key), Bytes.of(value), 0, false, false, false);
  }

  private Node node() {
    return nodes.one("n0").node();
  }

  private HostedShard shard() {
    return node().defaultShard();
  }

  private static WriteResults results(HostedShard shard) {
    return shard.stateMachine().transactions().results();
  }

  private Object send(String key, Mutation write) {
    return first(key).send(shard(), write).await(nodes);
  }

  private void pass(Duration time) {
    nodes.simulation.runFor(time);
  }

  /// Moves all results out of the memory, as memory pressure would.
  private void archive(HostedShard shard) {
    var clock = results(shard).archive().clockSeconds();
    TestNodes.submitWithoutGate(
        shard, new ArchiveResults(Long.MAX_VALUE, true, clock, Long.MAX_VALUE));
    nodes.until("they are archived", () -> results(shard).size() == 0);
  }

  private void writeUntil(BooleanSupplier done) {
    for (int round = 0; !done.getAsBoolean(); round++) {
      assertThat(round).isLessThan(1000);
      IntStream.range(200 * round, 200 * round + 200)
          .mapToObj(i -> first("w" + i).send(shard(), put("other", "")))
          .toList()
          .forEach(each -> assertThat(each.await(nodes)).isInstanceOf(Result.class));
      pass(Duration.ofMillis(100));
      assertThat(results(shard()).memoryBytes()).isLessThan(HEAP_BYTES / 16 * 5 / 4);
    }
  }

  private Object retain(Duration time) {
    var ends = new ArrayList<Object>();
    node()
        .keyspaces()
        .alter(
            "default",
            settings -> settings.withIdempotencyRetention(time),
            Reply.ofCluster(_ -> ends.add(time), error -> ends.add(error.code())));
    nodes.until("it is altered", () -> !ends.isEmpty());
    return ends.getFirst();
  }

  @Test
  void under_pressure_no_key_is_forgotten_and_a_late_first_request_writes_nothing() {
    var chosen = send("old", put("k", "1"));
    var resent = new KeyedCaller(generated(1, 5), 10).send(shard(), put("k", "2")).await(nodes);
    var _ = send("newer", put("k", "3"));
    writeUntil(() -> results(shard()).archive().bytes() > 1000);
    nodes.kill("n0");
    nodes.start("n0");
    nodes.settle();
    long revision = shard().stateMachine().store().revision();
    assertThat(send("old", put("k", "1"))).isEqualTo(chosen);
    assertThat(send("old", put("k", "9"))).isEqualTo(ErrorCode.IDEMPOTENCY_KEY_REUSED);
    assertThat(send(generated(1, 5), put("k", "2"))).isEqualTo(resent);
    assertThat(send(generated(1, 4), put("k", "0"))).isEqualTo(ErrorCode.OUTCOME_FORGOTTEN);
    assertThat(shard().stateMachine().store().revision()).isEqualTo(revision);
    assertThat(shard().idempotencyWindow()).isEqualTo(ResultRetention.WINDOW);

    var next = send(generated(1, 6), put("k", "4"));
    assertThat(next).isEqualTo(new Result.PutDone(revision + 1, null));
    archive(shard());
    assertThat(send(generated(1, 6), put("k", "4"))).isEqualTo(next);
  }

  @Test
  void the_results_of_chosen_keys_leave_a_large_memory_together_and_without_tombstones() {
    nodes = TestNodes.found(1, NodeConfig.DEFAULT);

    writeUntil(() -> !results(shard()).archive().isEmpty());

    assertThat(results(shard()).size()).isLessThanOrEqualTo(200);
    IntStream.range(0, 300).forEach(i -> send("more" + i, put("k", "")));
    var batch = new WriteBatch();
    results(shard()).expire(new ArchiveResults(Long.MAX_VALUE, true, 0, 1000), 0, batch);
    assertThat(batch.changes()).noneMatch(WriteBatch.Change.Delete.class::isInstance);
  }

  @Test
  void a_key_lasts_for_the_time_of_its_keyspace_and_expires_despite_restarts() {
    var time = Duration.ofMinutes(40);
    assertThat(retain(time)).isEqualTo(time);
    var response = send("a", put("k", "1"));
    archive(shard());
    pass(time.minusSeconds(5));
    assertThat(send("a", put("k", "1"))).isEqualTo(response);
    for (int restarts = 0; !results(shard()).archive().isEmpty(); restarts++) {
      assertThat(restarts).isLessThan(5);
      nodes.kill("n0");
      nodes.start("n0");
      nodes.settle();
      pass(Duration.ofMinutes(6));
    }
    assertThat(send("a", put("k", "1"))).isEqualTo(new Result.PutDone(3, null));
  }

  @Test
  void archived_results_count_toward_the_quota_which_does_not_hide_them() {
    node()
        .keyspaces()
        .alter("default", each -> each.withQuotaBytes(20_000), Reply.ofCluster(_ -> {}, _ -> {}));
    pass(Duration.ofSeconds(1));
    var response = send("a", put("k", "1"));
    var nothing = new Operation.DeleteRange(Span.of(Bytes.of("absent")), false);
    IntStream.range(0, 1000).forEach(i -> send("w" + i, nothing));
    archive(shard());
    assertThat(send("b", put("k", "2"))).isEqualTo(ErrorCode.NO_SPACE);
    assertThat(shard().storedBytes()).as("the size in reports").isGreaterThan(20_000);
    assertThat(send("a", put("k", "1"))).isEqualTo(response);
  }

  @Test
  void a_damaged_archive_is_reported_and_leaves_the_outcome_to_a_later_request() {
    var uncached = LsmOptions.of(Map.of("memtable-bytes", "4KiB", "block-cache-bytes", "0"));
    var background = BackgroundLimits.builder().scrubBytesPerSecond(0).build();
    nodes =
        TestNodes.found(
            3, NodeConfig.builder().lsm(uncached).background(background).build(), HEAP_BYTES);
    IntStream.range(0, 1000).forEach(i -> send("w" + i, put("k", "")));
    archive(shard());
    node()
        .keyspaces()
        .alter("default", each -> each.withQuotaBytes(1000), Reply.ofCluster(_ -> {}, _ -> {}));
    pass(Duration.ofSeconds(1));
    assertThat(send("b", put("k", "2"))).isEqualTo(ErrorCode.NO_SPACE);
    var reports = new ArrayList<String>();
    node().observeDamage(reports::add);
    var disk = nodes.simulation.disk("n0");
    disk.paths().stream()
        .filter(path -> path.endsWith(".sst"))
        .forEach(path -> disk.corrupt(path, 20, 0x55));

    var responses = IntStream.range(0, 1000).mapToObj(i -> send("w" + i, put("k", "")));

    assertThat(responses.filter(ErrorCode.class::isInstance).findFirst())
        .contains(ErrorCode.TIMEOUT);
    assertThat(reports).isNotEmpty();
  }

  @Test
  void a_commit_finds_its_archived_key() {
    var responses = new ArrayList<Object>();
    for (int run = 1; run <= 2; run++) {
      var add = new Addition(Bytes.of("k"), 1, 0, 9);
      var part =
          new CommitRequest.Part(
              KeyspaceDescriptor.DEFAULT.id(),
              Principal.NOBODY,
              List.of(),
              List.of(add.condition()),
              List.of(add.put()));
      var claim = new CommitKey.Claim(new WriteId(1, 2), 0, 0, true, Bytes.EMPTY);
      var key = new CommitKey(Bytes.of("%016d".formatted(run)), 2, claim).encode();
      node()
          .transactions()
          .commit(
              CommitRequest.withoutAge(List.of(part), Priority.NORMAL, null, key, false, 10_000),
              Reply.from(responses::add, error -> responses.add(error.code())));
      pass(Duration.ofSeconds(1));
      archive(shard());
    }
    assertThat(responses)
        .map(each -> ((CommitOutcome.Committed) each).sum())
        .containsExactly(1L, 1L);
    assertThat(shard().stateMachine().store().revision()).isEqualTo(2);
  }

  @Test
  void both_halves_know_the_results_from_before_and_during_a_split() {
    var parent = createParts();
    var split = parent.stateMachine().tables().split();
    var responses = new ArrayList<Object>();
    Runnable write =
        () -> {
          var key = "w" + responses.size();
          responses.add(first(key).send(parent, put(key, "v".repeat(10_000))).await(nodes));
        };
    IntStream.range(0, 300).forEach(_ -> write.run());
    archive(parent);
    node().splits().begin(parent.id(), Reply.ofCluster(_ -> {}, _ -> {}));
    nodes.until("it begins", split::isRunning);
    int before = responses.size();
    while (split.serves()) {
      write.run();
      TestNodes.submitWithoutGate(parent, new ArchiveResults(Long.MAX_VALUE, true, 0, 0));
    }
    responses.removeIf(ErrorCode.class::isInstance);
    assertThat(responses).hasSizeGreaterThan(before + 1);
    pass(Duration.ofSeconds(10));
    long bytes = results(parent).archive().bytes();
    assertThat(parts()).hasSize(2);
    for (var half : parts()) {
      assertThat(results(half).archive().bytes()).isBetween(bytes / 2 - 2, bytes / 2);
      for (int i = 0; i < responses.size(); i++) {
        var copy = first("w" + i).send(half, put("w" + i, "v".repeat(10_000)));
        assertThat(copy.await(nodes)).isEqualTo(responses.get(i));
      }
    }
  }

  @Test
  void a_shorter_time_applies_to_the_stored_results_of_its_keyspace_only() {
    var idle = createParts();
    for (var each : List.of(idle, shard())) {
      var _ = first("a").send(each, put("k", "")).await(nodes);
      archive(each);
    }
    node()
        .keyspaces()
        .alter(
            "parts",
            settings -> settings.withIdempotencyRetention(KeyspaceSettings.MIN_RETENTION),
            Reply.ofCluster(_ -> {}, _ -> {}));
    pass(Duration.ofMinutes(31));
    assertThat(results(idle).archive().isEmpty()).isTrue();
    assertThat(results(shard()).archive().isEmpty()).isFalse();
  }

  private HostedShard createParts() {
    node()
        .keyspaces()
        .create(
            "parts",
            KeyspaceSettings.DEFAULT,
            Partitioning.hashed(HashInput.TAG, 0),
            1,
            Reply.ofCluster(_ -> {}, _ -> {}));
    pass(Duration.ofSeconds(3));
    return parts().getFirst();
  }

  private List<HostedShard> parts() {
    var map = shard().stateMachine().shardMap();
    return map.shardsOf(Objects.requireNonNull(map.keyspace("parts")).id()).stream()
        .map(each -> Objects.requireNonNull(node().hosted(each.id())))
        .toList();
  }

  @Test
  void until_the_upgrade_is_finalized_nothing_is_archived() {
    var rules = new MemberRules(true, 1, 0, MemberRules.REPLACE_AFTER, null, 0, false);
    nodes = TestNodes.of(1, NodeConfig.builder().members(rules).build());
    nodes.heaps.put("n0", HEAP_BYTES);
    nodes.startUpgraded("n0");
    nodes.settle();
    nodes.leader().submitWithoutGate(new FinalizeUpgrade(ClusterFeature.CALL_FRAMES));
    pass(Duration.ofSeconds(1));
    var _ = send("old", put("k", "1"));
    writeUntil(() -> results(shard()).gap() > 0);
    assertThat(new KeyedCaller("old", 30_000).send(shard(), put("k", "1")).await(nodes))
        .isEqualTo(ErrorCode.OUTCOME_FORGOTTEN);
    assertThat(results(shard()).archive()).isEqualTo(ResultArchive.NONE);
    assertThat(retain(Duration.ofHours(1))).isEqualTo(ErrorCode.UPGRADE_NOT_FINALIZED);

    var response = send("held", put("k", "2"));
    node().upgrade().finalizeNow(Reply.ofCluster(_ -> {}, _ -> {}));
    pass(ResultRetention.WINDOW.plusMinutes(2));
    assertThat(results(shard()).oldest()).isZero();
    assertThat(send("held", put("k", "2"))).isEqualTo(response);
  }
}
