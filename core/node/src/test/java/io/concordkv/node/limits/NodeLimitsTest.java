package io.concordkv.node.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.EtcdStore;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.BackgroundLimits;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Alarm;
import io.concordkv.storage.engine.lsm.LsmFootprint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Nodes with little memory or a small disk. The budget of the small heap is about 3 MB.
@Tag("heavy")
final class NodeLimitsTest {
  private static final long SMALL_HEAP = 16 << 20;
  private static final Span ALL = Span.prefix(Bytes.of("k"));

  private final SplittableRandom random = new SplittableRandom(1);
  private TestNodes nodes = TestNodes.found(1, NodeConfig.DEFAULT);

  /// Starts a node again with a small heap.
  private void shrink(String name) {
    nodes.heaps.put(name, SMALL_HEAP);
    restart(name);
  }

  private void restart(String name) {
    nodes.stop(name);
    nodes.start(name);
    nodes.settle();
  }

  private <T> T await(Consumer<Reply<T>> question) {
    return nodes.<T>ask(reply ->
        question.accept(
            Reply.from(
                value -> reply.done(new Answer<>(node("n0").defaultShard().header(0), value)),
                reply::failed)));
  }

  private Node node(String name) {
    return nodes.one(name).node();
  }

  private long create(String name) {
    var map =
        this.<ShardMap>await(
            reply -> node("n0").keyspaces().create(name, KeyspaceSettings.DEFAULT, reply));
    long id = map.shardsOf(Objects.requireNonNull(map.keyspace(name)).id()).getFirst().id();
    nodes.until("the replica runs", () -> node("n0").hosted(id) != null);
    return id;
  }

  private HostedShard shard(String name, long id) {
    return Objects.requireNonNull(node(name).hosted(id));
  }

  private Operation.Put putOf(String key, int valueBytes) {
    var value = new byte[valueBytes];
    random.nextBytes(value);
    return new Operation.Put(Bytes.of(key), Bytes.wrap(value), 0, false, false, false);
  }

  private void put(EtcdStore at, String key, int valueBytes) {
    nodes.<Result>ask(reply -> at.write(putOf(key, valueBytes), reply));
  }

  private void deleteAll(EtcdStore at) {
    nodes.<Result>ask(reply -> at.write(new Operation.DeleteRange(ALL, false), reply));
  }

  private long count(EtcdStore at) {
    var query = RangeQuery.of(ALL).limit(1);
    return nodes.<Result.Ranged>ask(reply -> at.range(query, false, reply)).count();
  }

  private static ConcordException firstRefusal(IntConsumer step) {
    for (int i = 0; i < 10_000; i++) {
      try {
        step.accept(i);
      } catch (ConcordException refusal) {
        return refusal;
      }
    }
    throw new AssertionError("nothing is refused");
  }

  private static String longKey(int number) {
    return "k" + number + "-".repeat(10_000);
  }

  private long memtableBytes(String name) {
    return node(name).hosted().stream()
        .map(shard -> new LsmFootprint(shard.stateMachine().engine()))
        .mapToLong(engine -> engine.activeBytes() + engine.frozenBytes())
        .sum();
  }

  @Test
  void a_member_with_a_small_heap_bounds_all_memtables_and_keeps_equal_files() {
    nodes = TestNodes.found(3, NodeConfig.DEFAULT);
    shrink("n2");
    var ids = IntStream.range(0, 8).mapToObj(i -> create("t" + i)).toList();
    long limit = node("n2").memory().limitBytes(MemoryUse.MEMTABLES);

    for (int i = 0; i < 160; i++) {
      put(shard("n0", ids.get(i % 8)), "k" + i, 15_000);
      // A member that falls behind gets its flush points too late.
      assertThat(count(shard("n2", ids.get(i % 8)))).isEqualTo(i / 8 + 1);
      assertThat(memtableBytes("n2")).isLessThan(limit + 25_000);
    }

    nodes.simulation.runFor(Duration.ofSeconds(5));
    for (long id : ids) {
      assertThat(shard("n2", id).stateMachine().engine().layout())
          .isNotEmpty()
          .isEqualTo(shard("n0", id).stateMachine().engine().layout());
    }
    assertThat(node("n2").memory().usedBytes(MemoryUse.LOG))
        .isLessThan(node("n2").memory().guaranteedBytes(MemoryUse.LOG) + 20_000);
  }

  @Test
  void a_start_with_a_smaller_heap_replays_more_than_fits_into_the_memtables() {
    var ids = IntStream.range(0, 8).mapToObj(i -> create("t" + i)).toList();
    for (int i = 0; i < 160; i++) {
      put(shard("n0", ids.get(i % 8)), "k" + i, 15_000);
    }
    nodes.stop("n0");
    nodes.heaps.put("n0", SMALL_HEAP);

    var node = nodes.start("n0").node();

    // The entries of one shard may arrive as one batch.
    long most = node.memory().limitBytes(MemoryUse.MEMTABLES) + 320_000;
    nodes.simulation.runUntil(() -> memtableBytes("n0") > most, Duration.ofSeconds(10));
    assertThat(memtableBytes("n0")).isLessThan(most);
    ids.forEach(id -> assertThat(count(shard("n0", id))).isEqualTo(20));
  }

  @Test
  void a_start_keeps_no_commands_that_the_state_contains() {
    shrink("n0");
    var idle = create("idle");
    put(shard("n0", idle), "k", 1);
    for (int i = 0; i < 100; i++) {
      put(node("n0").defaultShard(), "k" + i, 20_000);
    }
    long durable = node("n0").defaultShard().stateMachine().durableIndex();
    nodes.kill("n0");

    var node = nodes.start("n0").node();

    assertThat(durable).isGreaterThan(80);
    assertThat(node.defaultShard().replica().status().first()).isGreaterThan(durable - 3);
    assertThat(count(node.defaultShard())).isEqualTo(100);
  }

  @Test
  void a_keyspace_that_fills_the_memory_gets_no_new_keys_while_others_continue() {
    shrink("n0");
    var full = shard("n0", create("full"));
    var other = shard("n0", create("other"));
    var lines = new ArrayList<String>();
    node("n0").observeLimits(lines::add);

    var refusal = firstRefusal(i -> put(full, longKey(i), 1));

    assertThat(refusal.code()).isEqualTo(ErrorCode.MEMORY_LIMIT);
    assertThat(refusal).hasMessageContaining("limit for keys, leases, users and replicas");
    assertThat(lines).singleElement().asString().startsWith("keyspace full cannot grow");
    assertThat(firstRefusal(i -> nodes.<Result>ask(reply -> full.grantLease(0, 600, reply))).code())
        .isEqualTo(ErrorCode.MEMORY_LIMIT);
    put(full, longKey(0), 100);
    put(other, longKey(0), 1);
    deleteAll(full);
    nodes.until("the deletion is flushed", () -> node("n0").memory().unusedBytes() > 0);
    put(full, longKey(1), 1);
    assertThat(full.stateMachine().notices().alarms()).isEmpty();
  }

  @Test
  void the_largest_keyspace_is_refused_first() {
    nodes.heaps.put("n0", 2 * SMALL_HEAP);
    restart("n0");
    var large = shard("n0", create("large"));
    var medium = shard("n0", create("medium"));
    var small = shard("n0", create("small"));
    IntStream.range(0, 50).forEach(i -> put(medium, mediumKey(i), 1));

    assertThat(firstRefusal(i -> put(large, mediumKey(i), 1)).code())
        .isEqualTo(ErrorCode.MEMORY_LIMIT);
    assertThat(node("n0").shards().memoryShares())
        .filteredOn(share -> share.usedRatio() > 0.8)
        .extracting(MemoryShare::keyspace)
        .containsExactly("large");
    nodes.<Result>ask(reply -> medium.grantLease(0, 600, reply));
    assertThat(firstRefusal(i -> put(medium, mediumKey(50 + i), 1)).code())
        .isEqualTo(ErrorCode.MEMORY_LIMIT);

    assertThat(count(medium)).isGreaterThan(100);
    IntStream.range(0, 10).forEach(i -> put(small, mediumKey(i), 1));
  }

  @Test
  void a_small_keyspace_grows_while_the_calls_of_a_large_one_fill_the_budget() {
    shrink("n0");
    var large = shard("n0", create("large"));
    var small = shard("n0", create("small"));
    IntStream.range(0, 150).forEach(i -> put(large, mediumKey(i), 1));
    nodes.simulation.runFor(Duration.ofSeconds(5));
    var memory = node("n0").memory();
    memory.charge(MemoryUse.WATCHES, memory.unusedBytes() + 1000);

    assertThatThrownBy(() -> put(large, "new", 1)).hasMessageContaining("no memory");
    put(small, "new", 1);
  }

  private static String mediumKey(int number) {
    return "k" + number + "-".repeat(2000);
  }

  @Test
  void versions_of_a_long_key_are_refused_until_a_compaction_frees_their_memory() {
    nodes.heaps.put("n0", 2 * SMALL_HEAP);
    restart("n0");
    var full = node("n0");
    var key = "k".repeat(100_000);

    var refusal = firstRefusal(_ -> put(full.defaultShard(), key, 1));

    assertThat(refusal)
        .hasMessageContaining("limit for keys, leases, users and replicas")
        .hasMessageContaining("compact the history");
    assertThat(full.shards().memoryShares())
        .filteredOn(share -> share.usedRatio() > 0.8)
        .extracting(MemoryShare::keyspace)
        .containsExactly("default");
    var memory = node("n0").memory();
    long used = memory.usedBytes(MemoryUse.STATE);
    long revision = full.defaultShard().stateMachine().store().revision();
    nodes.<Result>ask(reply -> full.defaultShard().compact(revision, true, reply));
    nodes.until("the memory is free", () -> memory.usedBytes(MemoryUse.STATE) < used / 2);
    assertThat(full.defaultShard().stateMachine().notices().alarms()).isEmpty();
  }

  @Test
  void a_follower_with_a_small_heap_stops_the_keyspace_with_an_alarm() {
    nodes = TestNodes.found(3, NodeConfig.DEFAULT);
    shrink("n2");

    var refusal = firstRefusal(i -> put(node("n0").defaultShard(), longKey(i), 1));

    assertThat(refusal.code()).isEqualTo(ErrorCode.NO_SPACE);
    assertThat(node("n0").defaultShard().stateMachine().notices().alarms())
        .containsExactly(new Alarm(node("n2").id(), Alarm.NO_SPACE));
    var memory = node("n2").memory();
    assertThat(memory.usedBytes(MemoryUse.STATE)).isLessThan(memory.limitBytes(MemoryUse.STATE));
  }

  @Test
  void a_keyspace_is_refused_if_another_member_cannot_hold_its_replica() {
    nodes = TestNodes.found(3, NodeConfig.DEFAULT);
    shrink("n2");

    var refusal = firstRefusal(i -> create("t" + i));

    assertThat(refusal.code()).isEqualTo(ErrorCode.MEMORY_LIMIT);
    assertThat(refusal).hasMessageContainingAll("member n2 would have", "replicas");
    nodes.settle();
    long before = node("n2").memory().usedBytes(MemoryUse.STATE);
    this.<ShardMap>await(reply -> node("n0").keyspaces().drop("t0", reply));
    nodes.until(
        "the memory is free", () -> node("n2").memory().usedBytes(MemoryUse.STATE) < before);
    create("again");
  }

  private void change(AuthChange change) {
    this.<Header>await(reply -> node("n0").defaultShard().accounts().change(change, reply));
  }

  @Test
  void the_roles_of_a_keyspace_have_a_limit() {
    shrink("n0");

    var refusal = firstRefusal(i -> change(new AuthChange.AddRole(longKey(i))));

    assertThat(refusal).hasMessageContaining("limit for the users and roles");
    change(new AuthChange.DeleteRole(longKey(0)));
    change(new AuthChange.AddRole(longKey(0)));
  }

  @Test
  void roles_count_towards_the_quota() {
    var quota = BackgroundLimits.builder().quotaBytes(100_000).build();
    nodes = TestNodes.found(1, NodeConfig.builder().background(quota).build());

    var refusal = firstRefusal(i -> change(new AuthChange.AddRole(longKey(i))));

    assertThat(refusal.code()).isEqualTo(ErrorCode.NO_SPACE);
    assertThat(node("n0").defaultShard().stateMachine().auth().roleNames()).hasSizeBetween(1, 10);
    assertThatThrownBy(() -> change(new AuthChange.AddRole("small")))
        .hasMessage(ErrorCode.NO_SPACE.message());
    change(new AuthChange.DeleteRole(longKey(0)));
  }

  @Test
  void a_keyspace_that_fills_the_disk_is_refused_and_a_compaction_frees_the_space() {
    nodes.stop("n0");
    nodes.simulation.disk("n0").limitSpace(24 << 20);
    nodes.start("n0");
    nodes.settle();
    var full = shard("n0", create("full"));
    var other = shard("n0", create("other"));

    var refusal = firstRefusal(i -> put(full, "k" + i, 100_000));

    assertThat(refusal.code()).isEqualTo(ErrorCode.NO_SPACE);
    assertThat(refusal).hasMessageContaining("the disk of the member has");
    assertThat(count(full)).isGreaterThan(50);
    put(other, "k", 1000);
    deleteAll(full);
    long revision = full.stateMachine().store().revision();
    nodes.<Result>ask(reply -> full.compact(revision, true, reply));
    nodes.simulation.runFor(Duration.ofSeconds(10));
    IntStream.range(0, 40).forEach(i -> put(full, "k" + i, 100_000));
  }

  @Test
  void all_shards_share_one_limit_of_recent_pairs() {
    shrink("n0");
    var memory = node("n0").memory();

    for (var name : List.of("a", "b")) {
      var shard = shard("n0", create(name));
      IntStream.range(0, 60).forEach(i -> put(shard, "k" + i, 4000));
      assertThat(count(shard)).isEqualTo(60);
    }

    nodes.simulation.runFor(Duration.ofSeconds(1));
    long limit = memory.limitBytes(MemoryUse.CACHES);
    assertThat(memory.usedBytes(MemoryUse.CACHES)).isBetween(limit - 20_000, limit + 20_000);
  }
}
