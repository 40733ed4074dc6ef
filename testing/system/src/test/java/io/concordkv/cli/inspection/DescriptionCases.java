package io.concordkv.cli.inspection;

import static io.concordkv.cli.cluster.Eventually.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.proto.v1.DescribeRequest;
import io.concordkv.proto.v1.DescribeResponse;
import io.concordkv.proto.v1.MemberDescription;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

/// `Describe`, `Diagnose` and `DescribeSession` in a healthy cluster.
interface DescriptionCases extends InspectedCluster {
  private DescribeResponse describe(DescribeRequest.Builder request) {
    return until(
        () -> client().inspection().describe(request.build()),
        answer ->
            answer.getSilentCount() == 0
                && answer.getShardsList().stream().allMatch(shard -> shard.getLeader() != 0));
  }

  @Test
  default void each_member_reports_itself_and_one_reports_its_settings() {
    var cluster = describe(DescribeRequest.newBuilder());
    assertThat(cluster.getMembersList())
        .hasSize(3)
        .allMatch(member -> member.getState() == MemberDescription.State.UP);
    assertThat(cluster.getShards(0).getReplicasCount()).isEqualTo(3);
    assertThat(cluster.getShards(0).getLeader()).isEqualTo(cluster.getLeader());

    var chosen =
        describe(DescribeRequest.newBuilder().setSettingsOf(cluster.getMembers(1).getId()));
    assertThat(chosen.getMembers(0).getReport().getSettingsList()).isEmpty();
    assertThat(chosen.getMembers(1).getReport().getSettingsList())
        .anyMatch(setting ->
            setting.getName().equals("name")
                && setting.getValue().equals(cluster.getMembers(1).getName())
                && setting.getOrigin().equals("flag"));
  }

  @Test
  default void shards_come_in_pages_and_only_the_default_keyspace_describes_the_cluster() {
    assertThat(concord("keyspace", "create", "described", "--shards=3").exit()).isZero();
    var request = DescribeRequest.newBuilder().setKeyspace("described").setLimit(2);
    var first =
        until(
            () -> describe(request),
            answer ->
                answer.getShardsCount() == 2
                    && answer.getShardsList().stream().allMatch(shard -> shard.getCopies() == 3));
    assertThat(first.getMore()).isTrue();
    assertThat(first.getShardsList()).allMatch(shard -> shard.getSharded());
    var rest =
        until(
            () -> describe(request.setAfterShard(first.getShards(1).getId())),
            answer -> answer.getShardsCount() == 1);
    assertThat(rest.getMore()).isFalse();

    try (var inside = clientAt(1, "described")) {
      var session = inside.inspection().session();
      assertThat(session.getShards()).isEqualTo(3);
      assertThat(session.getUsersOf()).isEqualTo("default");
      assertThat(session.getRoot()).isTrue();
      assertThatThrownBy(inside.inspection()::diagnose)
          .hasMessageContaining("send it to the default keyspace");
    }
  }

  @Test
  default void any_member_passes_a_transfer_of_leadership_to_the_leader() {
    assertThat(concord("keyspace", "create", "transferred").exit()).isZero();
    var request = DescribeRequest.newBuilder().setKeyspace("transferred");
    var cluster = until(() -> describe(request), answer -> answer.getShardsCount() == 1);
    long shard = cluster.getShards(0).getId();
    LongSupplier leader =
        () ->
            until(() -> describe(request), answer -> answer.getShardsCount() == 1)
                .getShards(0)
                .getLeader();
    try (var first = clientAt(0, "default")) {
      assertThatThrownBy(() -> first.inspection().transferLeader(999_999, 0, 1))
          .hasMessageContaining("shard");
      for (var member : cluster.getMembersList()) {
        until(
            () -> transfer(first, shard, leader.getAsLong(), member.getId()),
            outcome -> outcome.equals("done") && leader.getAsLong() == member.getId());
      }
    }
  }

  /// Returns `done`, or the error. On a loaded machine, an election can come first.
  private static String transfer(ConcordClient client, long shard, long from, long to) {
    try {
      client.inspection().transferLeader(shard, from, to);
      return "done";
    } catch (ClientException failed) {
      return failed.toString();
    }
  }

  @Test
  default void a_diagnosis_of_three_members_tolerates_one_failure() {
    var diagnosis =
        until(client().inspection()::diagnose, answer -> answer.getCluster().getSilentCount() == 0);
    assertThat(diagnosis.getToleratedFailures()).isOne();
    assertThat(diagnosis.getFindingsList())
        .noneMatch(finding -> finding.getKind().equals("open-to-web-pages"));
    assertThat(until(() -> concord("doctor").out(), out -> out.contains(" leader ")))
        .containsPattern("(?s)^[A-Z][a-z ]+: .* leader ")
        .contains("+format." + ClusterFeature.FORMAT_VERSION);
    var json =
        until(
            () -> concord("doctor", "-w", "json").out(),
            out -> out.contains("\"tolerated_failures\":1"));
    assertThat(json).startsWith("{\"health\":\"");
  }
}
