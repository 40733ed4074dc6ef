package io.concordkv.node.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.FileSystem;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.TestNodes;
import io.concordkv.node.TestNodes.One;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.testkit.OtherProgram;
import io.concordkv.testkit.SimDisk;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Data directories that another program deletes, replaces or reverts.
class ChangedDirectoryTest {
  private static final Duration NOTICE = Duration.ofMillis(2500);

  private static SimDisk disk(TestNodes nodes, One one) {
    return nodes.simulation.disk(nodes.name(one));
  }

  private static void expectRefusal(TestNodes nodes, One at, String text) {
    nodes.simulation.runFor(NOTICE);
    assertThat(at.node().conditions())
        .singleElement()
        .asString()
        .startsWith("files_lost: ")
        .contains(text);
    assertThatThrownBy(() -> nodes.put(at, "lost"))
        .hasMessageContainingAll("accepts no writes", text);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "lock",
        "identity",
        "wal/acked",
        "wal/0",
        "state/CURRENT",
        "state/",
        "shards/"
      })
  void a_member_without_a_file_refuses_writes_and_still_reads(String part) {
    var nodes = TestNodes.found(1, NodeConfig.DEFAULT);
    var only = nodes.leader();
    TestNodes.create(only.node(), "t", List.of(only.node().id()), Reply.from(_ -> {}, _ -> {}));
    nodes.simulation.runFor(NOTICE);
    var tenant = List.copyOf(only.node().hosted()).getLast();
    var put = new Operation.Put(Bytes.of("a"), Bytes.EMPTY, 0, false, false, false);
    nodes.<Result>ask(reply -> tenant.write(put, reply));
    tenant.stateMachine().flushAlone();
    nodes.simulation.runFor(NOTICE);
    nodes.put(only, "a");
    OtherProgram.erase(disk(nodes, only), part);
    expectRefusal(nodes, only, " was deleted");
    assertThat(only.node().conditions().getFirst().text()).contains(part);
    assertThat(nodes.keys(only)).isEqualTo(1);
  }

  /// A single member after a restart, with large values in ten tables that it has not read.
  private static TestNodes withUnreadTables(int openTables) {
    var lsm = LsmOptions.of(Map.of("max-open-tables", String.valueOf(openTables)));
    var nodes = TestNodes.found(1, NodeConfig.DEFAULT.toBuilder().lsm(lsm).build());
    var first = nodes.leader();
    for (int i = 0; i < 10; i++) {
      var value = Bytes.wrap(new byte[20_000]);
      var put = new Operation.Put(Bytes.of("k" + i), value, 0, false, false, false);
      nodes.<Result>ask(reply -> first.node().defaultShard().write(put, reply));
      first.node().defaultShard().stateMachine().flushAlone();
      nodes.simulation.runFor(NOTICE);
    }
    var _ = restart(nodes, first, () -> {});
    OtherProgram.erase(disk(nodes, nodes.leader()), "");
    expectRefusal(nodes, nodes.leader(), " was deleted");
    return nodes;
  }

  @Test
  void a_member_without_its_files_reads_values_that_it_had_not_read_before() {
    var nodes = withUnreadTables(100);
    assertThat(nodes.keys(nodes.leader())).isEqualTo(10);
  }

  @Test
  void a_read_of_a_lost_file_that_was_not_open_fails_and_the_member_continues() {
    var nodes = withUnreadTables(1);
    assertThatThrownBy(() -> nodes.keys(nodes.leader()))
        .hasMessageContaining(ErrorCode.CORRUPT.message());
    expectRefusal(nodes, nodes.leader(), " was deleted");
  }

  @Test
  void a_flush_into_a_deleted_directory_does_not_stop_the_member() {
    var nodes = TestNodes.found(1, NodeConfig.DEFAULT);
    var only = nodes.leader();
    nodes.put(only, "a");
    OtherProgram.erase(disk(nodes, only), "");
    only.env().files().delete("state");
    only.node().defaultShard().stateMachine().flushAlone();
    expectRefusal(nodes, only, " was deleted");
    assertThat(nodes.keys(only)).isEqualTo(1);
  }

  @Test
  void an_idle_leader_whose_files_are_replaced_by_equal_ones_hands_over() {
    var nodes = TestNodes.found(3, NodeConfig.DEFAULT);
    var old = nodes.leader();
    OtherProgram.copy(disk(nodes, old)).run();
    expectRefusal(nodes, old, " was replaced");
    assertThat(old.leads()).isFalse();
    long stored = old.node().defaultShard().replica().status().last().index();
    nodes.put(nodes.leader(), "a");
    var followers = nodes.leader().node().defaultShard().replica().status().followers();
    assertThat(Objects.requireNonNull(followers.get(old.node().id())).match())
        .isLessThanOrEqualTo(stored);
  }

  @Test
  void a_log_that_is_overwritten_in_place_is_noticed() {
    var nodes = TestNodes.found(1, NodeConfig.DEFAULT);
    var only = nodes.leader();
    var disk = disk(nodes, only);
    var segment = disk.paths().stream().filter(path -> path.startsWith("wal/0")).toList().getLast();
    var old = disk.content(segment);
    nodes.put(only, "a");
    nodes.simulation.runFor(NOTICE);
    try (var file = only.env().files().open(segment, FileSystem.Mode.WRITE)) {
      file.write(0, ByteBuffer.wrap(old));
    }
    nodes.put(only, "before the next check");
    expectRefusal(nodes, only, segment + " was overwritten");
  }

  private static One restart(TestNodes nodes, One one, Runnable revert) {
    var name = nodes.name(one);
    nodes.kill(name);
    revert.run();
    return nodes.start(name);
  }

  private static boolean isSuspect(One one) {
    return one.node().defaultShard().replica().status().suspect();
  }

  @Test
  void a_reverted_follower_abstains_until_it_has_its_entries_again() {
    var nodes = TestNodes.found(3, NodeConfig.DEFAULT);
    var leader = nodes.leader();
    var follower = nodes.follower();
    var revert = OtherProgram.copy(disk(nodes, follower));
    for (int i = 0; i < 50; i++) {
      nodes.put(leader, "k" + i);
    }
    nodes.simulation.runFor(NOTICE);
    var reverted = restart(nodes, follower, revert);
    reverted.mute = true;
    var lines = new ArrayList<String>();
    reverted.node().observeDamage(lines::add);
    nodes.until("it notices", () -> isSuspect(reverted));
    nodes.until("it says so", () -> lines.toString().contains("older than what this member has"));
    var again = restart(nodes, reverted, () -> {});
    assertThat(isSuspect(again)).as("the doubt is durable").isTrue();
    nodes.until("it is trusted", () -> !isSuspect(again));
    nodes.simulation.runFor(NOTICE);
    assertThat(nodes.keys(again)).isEqualTo(50);
  }

  @Test
  void a_member_reverted_to_entries_that_were_never_committed_applies_none_of_them() {
    var nodes = TestNodes.found(3, NodeConfig.DEFAULT);
    var old = nodes.leader();
    old.mute = true;
    for (int i = 0; i < 20; i++) {
      var put = new Operation.Put(Bytes.of("ghost" + i), Bytes.EMPTY, 0, false, false, false);
      old.node().defaultShard().write(put, Reply.from(_ -> {}, _ -> {}));
    }
    nodes.simulation.runFor(Duration.ofMillis(100));
    var revert = OtherProgram.copy(disk(nodes, old));
    var name = nodes.name(old);
    nodes.kill(name);
    var leader = nodes.leader();
    var returned = nodes.start(name);
    nodes.put(leader, "a");
    nodes.simulation.runFor(NOTICE);
    var reverted = restart(nodes, returned, revert);
    nodes.simulation.runFor(NOTICE);
    nodes.put(leader, "b");
    nodes.simulation.runFor(NOTICE);
    assertThat(nodes.keys(reverted)).isEqualTo(2);
  }
}
