package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.mvcc.watch.WatchRequest;
import io.concordkv.mvcc.watch.WatchSink;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.JournalCommand;
import io.concordkv.node.command.ShardRole;
import io.concordkv.node.maintenance.NodeSnapshots;
import io.concordkv.node.shard.ShardStateMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// The revision of three founders that are restored from a snapshot with the default options.
final class FirstRevisionBumpTest {
  private static final List<String> NAMES = List.of("n0", "n1", "n2");

  private final TestNodes old = TestNodes.found(1, NodeConfig.DEFAULT);

  private static void save(TestNodes nodes) {
    var saved = new ArrayList<NodeSnapshots.Saved>();
    var snapshots = nodes.leader().node().defaultShard().snapshots();
    snapshots.save("saved", "", true, Reply.from(saved::add, _ -> {}));
    nodes.until("the snapshot", () -> !saved.isEmpty());
  }

  /// Restores the snapshot of `source` at the given hour, and starts no member.
  private static TestNodes restore(TestNodes source, int hour) {
    return restore(source, Duration.ofHours(hour));
  }

  private static TestNodes restore(TestNodes source, Duration time) {
    var nodes = TestNodes.of(NAMES.size(), NodeConfig.DEFAULT);
    nodes.token = "at-" + time;
    nodes.simulation.runFor(time);
    var members = new TreeMap<String, List<String>>();
    NAMES.forEach(name -> members.put(name, List.of(TestNodes.url(name))));
    for (var name : NAMES) {
      var env = nodes.simulation.env(name);
      SnapshotRestorationTest.copy(
          source.leader().env().files(), "snapshots/saved", env.files(), "saved");
      SnapshotRestoration.place(env.files(), "saved", "state");
      var bootstrap = Bootstrap.founder(name, nodes.token, members, List.of());
      var done = new ArrayList<SnapshotRestoration.Done>();
      env.loop()
          .post(() ->
              SnapshotRestoration.run(
                  env, NodeConfig.DEFAULT, bootstrap, RestoredRevision.RAISED, done::add));
      nodes.until("the restore", () -> !done.isEmpty());
      nodes.simulation.kill(name);
    }
    return nodes;
  }

  private static TestNodes run(TestNodes nodes) {
    NAMES.forEach(nodes::start);
    nodes.settle();
    return nodes;
  }

  private static ShardStateMachine state(TestNodes.One at) {
    return at.node().defaultShard().stateMachine();
  }

  private static long write(TestNodes nodes) {
    nodes.put(nodes.leader(), "key");
    return state(nodes.leader()).store().revision();
  }

  private static List<WatchAnswer> resume(TestNodes.One at, long seen) {
    var answers = new ArrayList<WatchAnswer>();
    var sink =
        new WatchSink() {
          @Override
          public boolean ready() {
            return true;
          }

          @Override
          public void send(WatchAnswer answer) {
            answers.add(answer);
          }
        };
    var key = Span.of(Bytes.of("key"));
    at.node()
        .defaultShard()
        .watch(sink, Caller.CLUSTER)
        .create(new WatchRequest(key, seen + 1, 1, false, false, false, false, false));
    return answers;
  }

  private static void awaitCompaction(TestNodes nodes, List<WatchAnswer> answers) {
    nodes.until(
        "the watch is cancelled as compacted",
        () -> answers.stream().anyMatch(each -> each.canceled() && each.compactRevision() > 0));
  }

  @Test
  void a_second_restore_of_a_snapshot_cancels_the_watches_of_the_first() {
    save(old);
    long seen = write(run(restore(old, 1)));
    var second = run(restore(old, 2));
    awaitCompaction(second, resume(second.follower(), seen));
  }

  @Test
  void a_restore_cancels_the_watches_of_a_cluster_that_has_failed_over_since_the_snapshot() {
    save(old);
    long floor = old.leader().env().clock().wall().toEpochMilli() * 1000;
    old.leader().submitWithoutGate(JournalCommand.SetRole.withoutBump(ShardRole.STANDBY, 5));
    old.leader().submitWithoutGate(new JournalCommand.SetRole(ShardRole.PRIMARY, 5, floor, true));
    old.settle();
    long seen = write(old);
    assertThat(seen).isGreaterThan(floor);
    var restored = run(restore(old, 1));
    awaitCompaction(restored, resume(restored.follower(), seen));
  }

  @Test
  void a_quorum_raises_the_revision_once_and_before_it_is_ready() {
    long seen = write(old);
    save(old);
    var nodes = restore(old, 1);
    nodes.start("n0");
    nodes.simulation.runFor(Duration.ofSeconds(5));
    nodes.kill("n0");
    var first = nodes.start("n0");
    var early = List.of(resume(first, seen - 1), resume(first, seen + 50));
    assertThatThrownBy(() -> nodes.put(first, "key")).hasMessageContaining("a restore");
    var whenReady = new ArrayList<Long>();
    for (var each : List.of(first, nodes.start("n1"))) {
      each.node().defaultShard().whenReady(() -> whenReady.add(state(each).store().revision()));
    }
    nodes.until("both are ready", () -> whenReady.size() == 2);
    long raised = whenReady.getFirst();
    assertThat(whenReady).containsOnly(raised);
    assertThat(raised).isGreaterThan(seen + 1_000_000_000);
    early.forEach(answers -> awaitCompaction(nodes, answers));

    nodes.kill("n0");
    nodes.kill("n1");
    assertThat(write(run(nodes))).isEqualTo(raised + 1);
  }

  @Test
  void the_snapshot_of_a_restored_cluster_is_raised_again() {
    save(old);
    var first = run(restore(old, 1));
    var _ = write(first);
    save(first);
    long seen = write(first);
    var second = run(restore(first, 2));
    awaitCompaction(second, resume(second.follower(), seen));
  }

  @Test
  void the_second_restore_of_a_recently_raised_snapshot_cancels_the_watches_of_the_first() {
    save(old);
    var raised = run(restore(old, 1));
    var _ = write(raised);
    save(raised);
    long seen = write(run(restore(raised, Duration.ofMinutes(62))));
    var second = run(restore(raised, Duration.ofMinutes(63)));
    awaitCompaction(second, resume(second.follower(), seen));
  }

  @Test
  void a_restore_of_older_data_cancels_the_watches_of_a_cluster_that_was_ahead_of_the_clock() {
    save(old);
    var raised = run(restore(old, 1));
    save(raised);
    long seen = write(run(restore(raised, Duration.ofMinutes(62))));

    var older = run(restore(old, Duration.ofMinutes(63)));

    long revision = write(older);
    assertThat(revision).isLessThan(seen);
    awaitCompaction(older, resume(older.follower(), seen));
    assertThat(resume(older.follower(), revision + 1000)).noneMatch(WatchAnswer::canceled);
    assertThat(resume(old.leader(), seen)).as("as in etcd").noneMatch(WatchAnswer::canceled);
  }

  @Test
  void the_copy_of_a_shadow_stays_closed() {
    old.leader().submitWithoutGate(state(old.leader()).tables().shadow().closeCopy(1));
    old.settle();
    save(old);
    var restored = run(restore(old, 1));
    assertThatThrownBy(() -> write(restored))
        .hasMessageContaining(ErrorCode.COPY_OF_SHADOW.message());
  }
}
