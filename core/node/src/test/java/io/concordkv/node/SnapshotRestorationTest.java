package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.FileSystem;
import io.concordkv.node.access.UserAccounts;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.maintenance.NodeSnapshots;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.storage.engine.lsm.LsmEngine;
import io.concordkv.testkit.Simulation;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/// Founders of a new cluster, restored from a snapshot of an old one.
final class SnapshotRestorationTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private final TestNodes nodes = TestNodes.found(1, NodeConfig.DEFAULT);

  @Test
  void the_founders_have_equal_files_and_keep_them_equal() {
    var old = nodes.leader();
    for (int i = 0; i < 50; i++) {
      nodes.put(old, "key-" + i);
    }
    var saved = new ArrayList<NodeSnapshots.Saved>();
    old.node()
        .defaultShard()
        .snapshots()
        .save(
            "before",
            "",
            true,
            Reply.from(
                saved::add,
                failure -> {
                  throw failure;
                }));
    nodes.until("the snapshot", () -> !saved.isEmpty());

    var simulation = new Simulation(11);
    var members = new TreeMap<String, List<String>>();
    List.of("x", "y", "z").forEach(name -> members.put(name, List.of("http://" + name + ":1")));
    var done = new TreeMap<String, SnapshotRestoration.Done>();
    for (var name : members.keySet()) {
      var env = simulation.env(name);
      copy(old.env.files(), "snapshots/before", env.files(), "before");
      SnapshotRestoration.place(env.files(), "before", "state");
      var bootstrap = Bootstrap.founder(name, "new", members, List.of());
      env.loop()
          .post(() ->
              SnapshotRestoration.run(
                  env,
                  NodeConfig.DEFAULT,
                  bootstrap,
                  RestoredRevision.RAISED,
                  each -> done.put(name, each)));
    }
    assertThat(simulation.runUntil(() -> done.size() == 3, PATIENCE)).isTrue();
    var layouts = new ArrayList<List<String>>();
    for (var name : members.keySet()) {
      simulation.kill(name);
      var lsm = NodeConfig.DEFAULT.lsm();
      try (var engine = LsmEngine.openDeterministic(simulation.env(name), "state", lsm)) {
        assertThat(engine.isDeterministic()).as(name).isTrue();
        assertThat(engine.durableMark()).isEqualTo(Objects.requireNonNull(done.get(name)).index());
        layouts.add(engine.layout());
      }
      assertThat(MemberIdentity.read(simulation.env(name).files()).isFounderSinceFinalization())
          .as("a restored cluster needs no finalization")
          .isTrue();
    }
    assertThat(layouts).allMatch(layouts.getFirst()::equals);
    assertThat(layouts.getFirst()).isNotEmpty();
  }

  @Test
  void only_a_restored_cluster_refuses_tokens_from_before_its_start() {
    var reset = new AuthChange.ResetRoot(PasswordHash.NONE);
    this.<Header>call(
        reply -> nodes.leader().node().defaultShard().accounts().change(reset, reply));
    nodes.stop("n0");
    var old = nodes.start("n0");
    assertThat(tokensSince(old)).isEqualTo(Instant.MIN);
    this.<NodeSnapshots.Saved>call(
        reply -> old.node().defaultShard().snapshots().save("before", "", true, reply));

    var env = nodes.simulation.env("x");
    copy(old.env.files(), "snapshots/before", env.files(), "before");
    nodes.stop("n0");
    SnapshotRestoration.place(env.files(), "before", "state");
    var members = new TreeMap<>(Map.of("x", List.of(TestNodes.url("x"))));
    var bootstrap = Bootstrap.founder("x", "new", members, List.of());
    this.<SnapshotRestoration.Done>call(reply ->
        env.loop()
            .post(() ->
                SnapshotRestoration.run(
                    env, NodeConfig.DEFAULT, bootstrap, RestoredRevision.KEPT, reply::done)));
    var restored = env.clock().wall();
    nodes.simulation.kill("x");

    assertThat(tokensSince(nodes.start("x"))).isAfterOrEqualTo(restored);
  }

  private Instant tokensSince(TestNodes.One at) {
    return this.<UserAccounts.Login>call(
            reply -> at.node().defaultShard().accounts().account("root", reply))
        .scope()
        .since();
  }

  private <T> T call(Consumer<Reply<T>> request) {
    var answers = new ArrayList<T>();
    request.accept(
        Reply.ofCluster(
            answers::add,
            failure -> {
              throw failure;
            }));
    nodes.until("an answer", () -> !answers.isEmpty());
    return answers.getFirst();
  }

  /// A snapshot without a state could not be restored.
  @Test
  void a_new_member_without_a_state_saves_no_snapshot() {
    var old = nodes.leader();
    nodes.add(old, "late", true);
    nodes.pause(nodes.name(old), PATIENCE);
    var late = nodes.join("late", old);
    var answers = new ArrayList<String>();
    late.node()
        .defaultShard()
        .snapshots()
        .save(
            "empty",
            "",
            true,
            Reply.from(
                saved -> answers.add(saved.toString()),
                refusal -> answers.add(refusal.code().name())));
    nodes.until("an answer", () -> !answers.isEmpty());
    assertThat(answers).containsExactly("UNHEALTHY");
  }

  static void copy(FileSystem from, String source, FileSystem to, String target) {
    to.createDirectories(target);
    for (var name : from.list(source)) {
      try (var file = from.open(source + "/" + name, FileSystem.Mode.READ);
          var copy = to.open(target + "/" + name, FileSystem.Mode.CREATE)) {
        var bytes = ByteBuffer.allocate((int) file.size());
        file.read(0, bytes);
        copy.write(0, Bytes.wrap(bytes.array()).toByteBuffer());
        copy.sync();
      }
    }
    to.syncDirectory(target);
  }
}
