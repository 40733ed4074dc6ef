package io.concordkv.node.members;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.ConcordException;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.protocol.FrameKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class UserReplicationTest {
  private static final List<String> NAMES = List.of("n0", "n1", "n2");

  private final TestNodes nodes = TestNodes.found(NAMES.size(), NodeConfig.DEFAULT);

  @BeforeEach
  void createKeyspace() {
    var node = nodes.leader().node();
    var created = new ArrayList<ShardMap>();
    node.keyspaces()
        .create(
            "team",
            KeyspaceSettings.DEFAULT,
            Partitioning.hashed(HashInput.KEY, 0),
            1,
            Reply.from(created::add, _ -> {}));
    nodes.until("the keyspace exists", () -> !created.isEmpty());
  }

  private void addRole() {
    var done = new ArrayList<Header>();
    nodes
        .leader()
        .node()
        .defaultShard()
        .accounts()
        .change(new AuthChange.AddRole("app"), Reply.from(done::add, _ -> {}));
    nodes.until("the role exists", () -> !done.isEmpty());
  }

  private Object confirm() {
    var outcome = new ArrayList<Object>();
    var leader = nodes.leader();
    leader
        .env()
        .loop()
        .post(() -> leader.node().users().await(() -> outcome.add(true), outcome::add));
    nodes.until("an outcome", () -> !outcome.isEmpty());
    return outcome.getFirst();
  }

  @Test
  void a_confirmation_survives_a_power_cut_without_a_leader() {
    // A snapshot flushes the state, which then has the members but no users.
    var saved = new ArrayList<Object>();
    nodes
        .leader()
        .node()
        .defaultShard()
        .snapshots()
        .save("s", "", true, Reply.from(saved::add, _ -> {}));
    nodes.until("the snapshot", () -> !saved.isEmpty());
    nodes.simulation.runFor(Duration.ofSeconds(5));
    assertThat(nodes.follower().node().users().rulesOutAuthentication()).isTrue();
    addRole();
    assertThat(confirm()).isEqualTo(true);

    NAMES.forEach(nodes::kill);

    for (var name : NAMES) {
      nodes.simulation.powerCut(name);
      var users = nodes.start(name).node().users();
      assertThat(nodes.simulation.runUntil(users::rulesOutAuthentication, Duration.ofSeconds(5)))
          .as(name)
          .isFalse();
      nodes.kill(name);
    }
  }

  @Test
  void a_member_that_lacks_the_users_does_not_confirm() {
    var name = nodes.name(nodes.follower());
    long lagging = nodes.one(name).node().id();
    nodes.leader().delays =
        (to, frame) -> Duration.ofHours(to == lagging && FrameKind.of(frame) == null ? 1 : 0);
    addRole();

    assertThat(confirm())
        .isInstanceOfSatisfying(
            ConcordException.class, why -> assertThat(why).hasMessageContaining("member " + name));
  }

  @Test
  void an_earlier_confirmation_does_not_count() {
    addRole();
    assertThat(confirm()).isEqualTo(true);
    nodes.kill(nodes.name(nodes.follower()));

    assertThat(confirm()).isInstanceOf(ConcordException.class);
  }
}
