package io.concordkv.node.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileSystem;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.TestNodes;
import io.concordkv.node.TestNodes.One;
import io.concordkv.node.UnsafeRecovery;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.testkit.OtherProgram;
import io.concordkv.testkit.SimDisk;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Another program removes or empties files of a stopped member. The member then has all its data,
/// or reports the loss.
final class MissingMemberFilesTest {
  private static final String NAME = "n0";
  private static final Duration SETTLE = Duration.ofSeconds(3);

  private static SimDisk disk(TestNodes nodes) {
    return nodes.simulation.disk(NAME);
  }

  private static void putInEach(TestNodes nodes, One one, String key) {
    var put = new Operation.Put(Bytes.of(key), Bytes.EMPTY, 0, false, false, false);
    for (var shard : List.copyOf(one.node().hosted())) {
      nodes.<Result>ask(reply -> shard.write(put, reply));
    }
  }

  /// A stopped single member with two keyspaces of two keys, and two segments in its log.
  private static TestNodes stopped(boolean flushed) {
    var nodes = TestNodes.found(1, NodeConfig.DEFAULT);
    var first = nodes.leader();
    TestNodes.create(first.node(), "t", List.of(first.node().id()), Reply.from(_ -> {}, _ -> {}));
    nodes.simulation.runFor(SETTLE);
    putInEach(nodes, first, "a");
    if (flushed) {
      first.node().hosted().forEach(shard -> shard.stateMachine().flushAlone());
      nodes.simulation.runFor(SETTLE);
    }
    nodes.kill(NAME);
    var second = nodes.start(NAME);
    nodes.simulation.runFor(SETTLE);
    putInEach(nodes, second, "b");
    nodes.kill(NAME);
    return nodes;
  }

  private static long keys(TestNodes nodes, HostedShard shard) {
    var all = RangeQuery.of(new Span(Bytes.of("\0"), Bytes.of("\0")));
    return nodes.<Result.Ranged>ask(reply -> shard.range(all, false, reply)).count();
  }

  private static List<Long> startAndCount(TestNodes nodes) {
    var one = nodes.start(NAME);
    nodes.simulation.runFor(SETTLE);
    return List.copyOf(one.node().hosted()).stream().map(shard -> keys(nodes, shard)).toList();
  }

  private static void empty(TestNodes nodes, String path) {
    try (var file = nodes.simulation.env(NAME).files().open(path, FileSystem.Mode.WRITE)) {
      file.truncate(0);
    }
    nodes.simulation.kill(NAME);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_single_member_has_all_its_data_or_does_not_start(boolean flushed) {
    var parts = new TreeSet<String>();
    for (var path : disk(stopped(flushed)).paths()) {
      parts.add(path);
      for (int slash = path.indexOf('/'); slash > 0; slash = path.indexOf('/', slash + 1)) {
        parts.add(path.substring(0, slash + 1));
      }
    }
    assertThat(parts).contains("wal/", "wal/acked", "state/", "identity");
    assertThat(parts.contains("shards/") || !flushed).isTrue();
    var faults = new ArrayList<String>();
    for (var part : parts) {
      for (boolean removes : part.endsWith("/") ? List.of(true) : List.of(true, false)) {
        var nodes = stopped(flushed);
        if (removes) {
          disk(nodes).paths().stream()
              .filter(path -> path.startsWith(part))
              .forEach(nodes.simulation.env(NAME).files()::delete);
          nodes.simulation.kill(NAME);
        } else {
          empty(nodes, part);
        }
        try {
          var counts = startAndCount(nodes);
          if (!counts.equals(List.of(2L, 2L))) {
            faults.add(part + (removes ? " removed: " : " emptied: ") + counts);
          }
        } catch (CorruptionError | ConcordException _) {
          // The member reports the loss.
        }
      }
    }
    assertThat(faults).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"state/", "started"})
  void a_missing_log_is_noticed_also_without_one_piece_of_evidence(String part) {
    var nodes = stopped(false);
    OtherProgram.erase(disk(nodes), "wal/");
    OtherProgram.erase(disk(nodes), part);
    if (part.endsWith("/")) {
      var files = nodes.simulation.env(NAME).files();
      files.syncDirectory("state");
      files.delete("state");
      nodes.simulation.kill(NAME);
    }
    assertThatThrownBy(() -> nodes.start(NAME))
        .isInstanceOf(CorruptionError.class)
        .hasMessageContaining("wal is missing");
  }

  @Test
  void a_single_member_without_its_marker_starts_after_an_unsafe_recovery() {
    var nodes = stopped(true);
    empty(nodes, "wal/acked");
    assertThatThrownBy(() -> nodes.start(NAME))
        .isInstanceOf(CorruptionError.class)
        .hasMessageContaining("concord recover --unsafe");
    nodes.kill(NAME);
    var env = nodes.simulation.env(NAME);
    var done = new ArrayList<UnsafeRecovery.Done>();
    UnsafeRecovery.cluster(
        env, cluster -> UnsafeRecovery.run(env, NodeConfig.DEFAULT, cluster, "me", done::add));
    nodes.until("it is recovered", () -> !done.isEmpty());
    nodes.simulation.kill(NAME);
    assertThat(startAndCount(nodes)).containsExactly(2L, 2L);
  }

  @Test
  void a_member_without_its_marker_does_not_elect_a_member_that_lags() {
    var nodes = TestNodes.found(3, NodeConfig.DEFAULT);
    var leader = nodes.name(nodes.leader());
    var lagging = nodes.name(nodes.follower());
    nodes.kill(lagging);
    var damaged = nodes.name(nodes.follower());
    var disk = nodes.simulation.disk(damaged);
    var revert = OtherProgram.copy(disk);
    nodes.put(nodes.leader(), "acknowledged");
    nodes.kill(leader);
    nodes.kill(damaged);
    revert.run();
    OtherProgram.erase(disk, "wal/acked");

    var lines = new ArrayList<String>();
    nodes.start(damaged).node().observeDamage(lines::add);
    nodes.start(lagging);
    nodes.simulation.runFor(Duration.ofSeconds(20));
    assertThat(nodes.one(damaged).leads() || nodes.one(lagging).leads()).isFalse();
    assertThat(lines).anyMatch(line -> line.contains("its file acked is damaged"));

    nodes.start(leader);
    nodes.settle();
    assertThat(nodes.keys(nodes.one(damaged))).isEqualTo(1);
  }
}
