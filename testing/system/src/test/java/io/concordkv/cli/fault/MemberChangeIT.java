package io.concordkv.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.Load;
import io.concordkv.cli.cluster.MemberChanges;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.process.RecoverCommand;
import io.concordkv.cli.programs.Etcdctl;
import io.concordkv.cli.programs.Ran;
import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.etcdserverpb.Member;
import io.concordkv.proto.v1.KeyspaceSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Adds and removes members while the cluster serves.
final class MemberChangeIT {
  private static final Duration EXIT = Duration.ofSeconds(30);

  @Tag("long")
  @Test
  void member_changes_lose_no_acknowledged_write() {
    try (var cluster = TestCluster.start("member-change", 3, 5);
        var client = cluster.client(Duration.ofSeconds(5))) {
      var members = new ArrayList<>(List.of(0, 1, 2));
      var load = new Load(cluster);
      try (load) {
        load.awaitAcknowledged(200);
        members.add(joined(cluster, client));
        load.awaitAcknowledged(load.acknowledged() + 100);

        var leader = leader(cluster, client);
        remove(client, leader);
        assertThat(cluster.server(leader).awaitExit(EXIT)).isZero();
        assertThat(cluster.server(leader).output()).contains("was removed from the cluster");
        members.remove(Integer.valueOf(leader));
        load.awaitAcknowledged(load.acknowledged() + 100);

        var follower = follower(cluster, client, members);
        cluster.kill(follower);
        members.add(MemberChanges.replace(cluster, id(client, follower)));
        members.remove(Integer.valueOf(follower));
        cluster.server(members.getLast()).awaitReady(TestCluster.READY);
        load.awaitAcknowledged(load.acknowledged() + 100);

        cluster.restart(follower);
        assertThat(cluster.server(follower).awaitExit(EXIT)).isZero();
        assertThat(cluster.server(follower).output()).contains("was removed from the cluster");
      }
      assertThat(load.wrong(client)).isEmpty();
      assertThat(client.cluster().members(true).getMembersList()).hasSize(3);
      var hashes = LeaderKillIT.hashes(cluster, client, members);
      assertThat(hashes).hasSize(3).containsOnly(hashes.getFirst());
    }
  }

  private static int joined(TestCluster cluster, ConcordClient client) {
    int index = MemberChanges.join(cluster, client, false);
    cluster.server(index).awaitReady(TestCluster.READY);
    return index;
  }

  private static int leader(TestCluster cluster, ConcordClient client) {
    Eventually.holds(
        "somebody leads", Duration.ofSeconds(30), () -> cluster.leader(client).isPresent());
    return cluster.leader(client).orElseThrow();
  }

  private static int follower(TestCluster cluster, ConcordClient client, List<Integer> members) {
    int leader = leader(cluster, client);
    return members.stream().filter(member -> member != leader).findFirst().orElseThrow();
  }

  private static long id(ConcordClient client, int index) {
    return client.cluster().members(true).getMembersList().stream()
        .filter(member -> member.getName().equals(TestCluster.name(index)))
        .mapToLong(Member::getID)
        .findFirst()
        .orElseThrow();
  }

  /// Removes a member as soon as the cluster is healthy enough.
  private static void remove(ConcordClient client, int index) {
    long id = id(client, index);
    Eventually.holds(
        "a member can be removed",
        Duration.ofSeconds(60),
        () -> {
          try {
            client.cluster().remove(id);
            return true;
          } catch (ClientException unanswered) {
            return client.cluster().members(true).getMembersList().stream()
                .noneMatch(member -> member.getID() == id);
          }
        });
  }

  @Tag("long")
  @Test
  void a_learner_serves_local_requests_and_is_promoted() {
    try (var cluster = TestCluster.start("learner", 1, 2);
        var client = cluster.client(Duration.ofSeconds(5))) {
      client.kv().put("k", "v");
      int learner = MemberChanges.join(cluster, client, true);
      cluster.server(learner).awaitReady(TestCluster.READY);
      try (var there = ConcordClient.open(cluster.endpoint(learner).text())) {
        assertThatThrownBy(() -> there.kv().put("k", "w"))
            .hasMessage("etcdserver: rpc not supported for learner");
        assertThat(there.cluster().members(false).getMembersList()).hasSize(2);
        assertThat(there.maintenance().status(cluster.endpoint(learner)).getIsLearner()).isTrue();
        client.cluster().promote(id(client, learner));
        Eventually.holds(
            "it serves as a voter",
            Duration.ofSeconds(30),
            () -> {
              try {
                there.kv().put("k", "w");
                return true;
              } catch (ClientException notYet) {
                return false;
              }
            });
      }
    }
  }

  @Tag("long")
  @Test
  void a_member_that_lost_its_data_must_rejoin_with_a_new_id() throws IOException {
    try (var cluster = TestCluster.start("wiped", 3);
        var client = cluster.client(Duration.ofSeconds(5))) {
      client.kv().put("k", "v");
      long old = id(client, 2);
      cluster.kill(2);
      TestCluster.delete(cluster.dataDirectory(2));
      cluster.restart(2);
      assertThat(cluster.server(2).awaitExit(EXIT)).isEqualTo(1);
      assertThat(cluster.server(2).output()).contains("this member has lost its data");

      TestCluster.delete(cluster.dataDirectory(2));
      cluster.settings(2, cluster.all(), "--initial-cluster-state=existing");
      cluster.restart(2);
      assertThat(cluster.server(2).awaitExit(EXIT)).isEqualTo(1);
      assertThat(cluster.server(2).output()).contains("has already run");

      remove(client, 2);
      var added = MemberChanges.add(cluster, client, 2, false);
      assertThat(added.getMember().getID()).isNotEqualTo(old);
      cluster.restart(2);
      cluster.server(2).awaitReady(TestCluster.READY);
      assertThat(LeaderKillIT.hashes(cluster, client)).hasSize(3);
      assertThat(client.cluster().members(true).getMembersList())
          .extracting(Member::getID)
          .hasSize(3)
          .doesNotContain(old);
    }
  }

  @Test
  void one_member_continues_alone_after_a_permanent_loss_of_the_quorum() {
    recoverFirstMember(TestCluster.inProcess("recover", 3));
  }

  @Tag("long")
  @Test
  void one_member_continues_alone_after_all_were_killed() {
    recoverFirstMember(TestCluster.start("recover-killed", 3));
  }

  private static void recoverFirstMember(TestCluster cluster) {
    try (cluster;
        var client = cluster.client(TestCluster.READY);
        var inKeyspace =
            ConcordClient.open(
                ClientOptions.of(cluster.endpoint(0).text())
                    .withCallTimeout(Duration.ofSeconds(20))
                    .withKeyspace("a"))) {
      client.kv().put("k", "v");
      client.keyspaces().create("a", KeyspaceSettings.getDefaultInstance());
      inKeyspace.kv().put("k", "of a");
      // This read needs the write on the first member.
      assertThat(inKeyspace.kv().get("k")).isPresent();
      var revision = client.kv().put("l", "w").getHeader().getRevision();
      Eventually.holds(
          "the first member has all",
          Duration.ofSeconds(30),
          () ->
              client.maintenance().status(cluster.endpoint(0)).getHeader().getRevision()
                  >= revision);
      long number = client.cluster().members(true).getHeader().getClusterId();
      var id = Long.toHexString(number);
      for (int i = 0; i < 3; i++) {
        cluster.member(i).stop();
      }
      var directory = "--data-dir=" + cluster.dataDirectory(0);
      assertThat(recover(directory, "--cluster-id=" + id).err()).contains("add --unsafe");
      assertThat(recover("--unsafe", directory, "--cluster-id=1").err())
          .contains("nothing was changed");
      assertThat(recover("--cluster-id", "1", "-unsafe", directory).err())
          .contains("nothing was changed");
      assertThat(recover(directory, "--unsafe", "--cluster-id", id, "more").err())
          .contains("unexpected argument \"more\"");
      assertThat(recover("--unsafe", directory, "--cluster-id", id, "--shard=2, 9").err())
          .contains("no usable replica of shard 9: nothing was changed");
      assertThat(recover("--unsafe", directory, "--cluster-id", id, "--shard=,").err())
          .contains("--shard has no id");
      assertThat(recover("--unsafe", directory, "--cluster-id", id, "--shard=2").succeeded())
          .contains("the only replica of these shards: 2")
          .doesNotContain("only member of cluster");
      var data = cluster.dataDirectory(0).toString();
      var decimal = Long.toUnsignedString(number);
      assertThat(
              ServerUnderTest.run(
                      "recover", "--data-dir", data, "--cluster-id", decimal, "--unsafe")
                  .succeeded())
          .contains("is now the only member of cluster " + id);

      cluster.restart(0);
      cluster.member(0).awaitReady(TestCluster.READY);
      client.kv().put("m", "x");
      assertThat(client.cluster().members(true).getMembersList()).hasSize(1);
      assertThat(client.kv().get("k").orElseThrow().getValue().toStringUtf8()).isEqualTo("v");
      assertThat(inKeyspace.kv().get("k").orElseThrow().getValue().toStringUtf8())
          .isEqualTo("of a");
      inKeyspace.kv().put("l", "of a");
      cluster.restartAsProcess(1);
      assertThat(cluster.server(1).awaitExit(EXIT)).isZero();
      assertThat(cluster.server(1).output()).contains("was removed from the cluster");
    }
  }

  private static Ran recover(String... arguments) {
    return LocalCommand.printing(RecoverCommand::run, arguments);
  }

  @Tag("long")
  @Test
  void a_node_that_was_not_added_cannot_join() {
    try (var cluster = TestCluster.start("uninvited", 1, 2);
        var client = cluster.client(Duration.ofSeconds(5))) {
      cluster.launch(List.of(cluster.all(), "--initial-cluster-state=existing"));
      assertThat(cluster.server(1).awaitExit(EXIT)).isEqualTo(1);
      assertThat(cluster.server(1).output()).contains("Add this one first (concord member add n2");
      assertThat(client.cluster().members(true).getMembersList()).hasSize(1);
    }
  }

  @Test
  void etcdctl_changes_the_members() {
    Etcdctl.assumePresent();
    try (var cluster = TestCluster.of("etcdctl-members", 2).found(1);
        var client = cluster.client(Duration.ofSeconds(5))) {
      var at = cluster.endpoint(0).text();
      var added =
          Etcdctl.run(
                  at,
                  "",
                  List.of("member", "add", "n2", "--learner", "--peer-urls=" + cluster.peerUrl(1)))
              .succeeded();
      assertThat(added)
          .containsPattern("Member +[0-9a-f]+ added (as learner )?to cluster +[0-9a-f]+")
          .contains("ETCD_NAME=\"n2\"")
          .contains("ETCD_INITIAL_CLUSTER_STATE=\"existing\"")
          .contains("n2=" + cluster.peerUrl(1));
      var id = added.split(" +")[1];
      assertThat(Etcdctl.run(at, "", List.of("member", "list")).succeeded())
          .contains(id + ", unstarted, , " + cluster.peerUrl(1) + ", , true");
      assertThat(Etcdctl.run(at, "", List.of("member", "promote", id)).err())
          .contains("can only promote a learner member which is in sync with leader");
      cluster.launch(List.of(cluster.all(), "--initial-cluster-state=existing"));
      cluster.server(1).awaitReady(TestCluster.READY);
      assertThat(Etcdctl.run(at, "", List.of("member", "promote", id)).succeeded())
          .contains("promoted in cluster");
      Eventually.holds(
          "it can be removed",
          Duration.ofSeconds(30),
          () -> Etcdctl.run(at, "", List.of("member", "remove", id)).exit() == 0);
      assertThat(cluster.server(1).awaitExit(EXIT)).isZero();
      assertThat(client.cluster().members(true).getMembersList()).hasSize(1);
    }
  }
}
