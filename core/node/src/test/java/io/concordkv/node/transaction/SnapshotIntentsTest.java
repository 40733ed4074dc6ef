package io.concordkv.node.transaction;

import static io.concordkv.node.transaction.TestKeyspaces.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.ConcordException;
import io.concordkv.node.HostedShard;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.maintenance.EtcdSnapshots;
import io.concordkv.node.maintenance.NodeSnapshots;
import io.concordkv.node.maintenance.SnapshotScope;
import io.concordkv.node.shard.OmittedData;
import io.concordkv.node.transaction.TestKeyspaces.Store;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Snapshots have each acknowledged write and each expected keyspace, or they fail.
@Tag("heavy")
final class SnapshotIntentsTest {
  private final TestKeyspaces keyspaces = new TestKeyspaces(NodeConfig.DEFAULT);
  private final Store a = keyspaces.create("a");
  private final Store b = keyspaces.create("b");
  private int commits;

  /// Commits a new key, and returns a replica that has only the intent of this acknowledged write.
  private HostedShard withAcknowledgedIntent() {
    var key = "k" + commits;
    int before = commits;
    keyspaces
        .leader(a)
        .node()
        .transactions()
        .commit(
            keyspaces.request(put(a, key, "1"), put(b, key, "1")),
            Reply.from(_ -> commits++, _ -> {}));
    keyspaces.nodes.until("the commit is acknowledged", () -> commits > before);
    return List.of(a, b).stream()
        .map(store -> Objects.requireNonNull(keyspaces.leader(store).node().hosted(store.shard())))
        .filter(shard -> !OmittedData.of(shard.stateMachine()).transactions().isEmpty())
        .findFirst()
        .orElseThrow();
  }

  private <T> Object outcome(Consumer<Reply<T>> request) {
    var outcomes = new ArrayList<Object>();
    request.accept(Reply.from(outcomes::add, outcomes::add));
    keyspaces.nodes.until("an outcome", () -> !outcomes.isEmpty());
    return outcomes.getFirst();
  }

  private Object file(HostedShard shard, SnapshotScope scope) {
    return this.<EtcdSnapshots.Stream>outcome(reply -> shard.etcdSnapshots().open(scope, reply));
  }

  private Object directory(HostedShard shard, boolean selected) {
    return this.<NodeSnapshots.Saved>outcome(
        reply -> shard.snapshots().save("s", "", selected, reply));
  }

  private static void assertFails(Object outcome, String text) {
    assertThat(outcome)
        .isInstanceOfSatisfying(
            ConcordException.class, why -> assertThat(why).hasMessageContaining(text));
  }

  @Test
  void a_file_waits_for_the_intent_of_an_acknowledged_commit() {
    assertThat(file(withAcknowledgedIntent(), SnapshotScope.KEYSPACE))
        .isInstanceOfSatisfying(
            EtcdSnapshots.Stream.class,
            stream -> assertThat(stream.omitted().transactions()).isEmpty());
  }

  @Test
  void a_member_without_a_quorum_saves_only_on_request() {
    var shard = keyspaces.nodes.one("n0").node().defaultShard();
    keyspaces.nodes.kill("n1");
    keyspaces.nodes.kill("n2");
    assertFails(file(shard, SnapshotScope.KEYSPACE), "--consistency=s");
    assertFails(directory(shard, true), "no quorum");
    assertThat(file(shard, new SnapshotScope(true, true, false)))
        .isInstanceOf(EtcdSnapshots.Stream.class);
  }

  @Test
  void a_cluster_with_several_keyspaces_saves_only_a_selected_one() {
    var member = keyspaces.nodes.one("n0");
    var shard = member.node().defaultShard();
    assertFails(file(shard, new SnapshotScope(false, false, false)), "concord backup save");
    assertFails(file(shard, new SnapshotScope(false, true, false)), "concord backup save");
    assertFails(directory(shard, false), "concord backup save");

    assertThat(directory(shard, true)).isInstanceOf(NodeSnapshots.Saved.class);
    assertThat(NodeSnapshots.isComplete(member.node().env().files(), "snapshots/s")).isTrue();
  }
}
