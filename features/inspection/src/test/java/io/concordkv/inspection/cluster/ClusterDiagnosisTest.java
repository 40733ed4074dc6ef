package io.concordkv.inspection.cluster;

import static io.concordkv.proto.v1.Finding.Severity.NOTICE;
import static io.concordkv.proto.v1.Finding.Severity.SERIOUS;
import static io.concordkv.proto.v1.Finding.Severity.WARNING;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.budget.MemoryUse;
import io.concordkv.node.limits.MemoryShare;
import io.concordkv.proto.v1.CertificateExpiry;
import io.concordkv.proto.v1.DiagnoseResponse.Health;
import io.concordkv.proto.v1.Finding;
import io.concordkv.proto.v1.Finding.Severity;
import io.concordkv.proto.v1.InboundMember;
import io.concordkv.proto.v1.ShardAlarm;
import io.concordkv.proto.v1.SilentMember.Reason;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClusterDiagnosisTest {
  private final ReportedCluster three = new ReportedCluster(3);

  private static List<String> kinds(ReportedCluster cluster) {
    return cluster.diagnose().getFindingsList().stream().map(Finding::getKind).toList();
  }

  private static Finding only(ReportedCluster cluster, String kind, Severity severity) {
    assertThat(kinds(cluster)).containsExactly(kind);
    var finding = cluster.diagnose().getFindings(0);
    assertThat(finding.getSeverity()).isEqualTo(severity);
    assertThat(List.of(finding.getCause(), finding.getRemedy())).doesNotContain("");
    return finding;
  }

  private static String verdict(ReportedCluster cluster) {
    return cluster.diagnose().getVerdict();
  }

  @Test
  void a_healthy_cluster_says_how_many_failures_it_survives() {
    assertThat(kinds(three)).isEmpty();
    assertThat(verdict(three)).isEqualTo("Healthy: survives the loss of one member");
    assertThat(verdict(new ReportedCluster(5)))
        .isEqualTo("Healthy: survives the loss of 2 members");
    assertThat(verdict(new ReportedCluster(1)))
        .isEqualTo("Healthy: a single member, which survives no failure");
    assertThat(verdict(three.keyspace("small", 2L)))
        .isEqualTo("Healthy: survives the loss of one member, except in small");
  }

  @Test
  void a_connected_witness_is_a_voter_without_a_copy_and_no_finding() {
    assertThat(kinds(three.witness(3))).isEmpty();
    assertThat(three.diagnose().getToleratedFailures()).isOne();
    assertThat(three.describe().getShards(0).getCopies()).isEqualTo(2);
  }

  @Test
  void an_old_backup_is_a_notice_and_an_overdue_schedule_a_warning() {
    var cluster = three.describe().toBuilder();
    cluster.getShardsBuilder(0).setKeys(1);
    var backups = cluster.getBackupsBuilder().setTimeMillis(Duration.ofDays(4).toMillis());
    backups.getManualBuilder().setSavedMillis(Duration.ofDays(3).toMillis());
    assertThat(ClusterDiagnosis.of(cluster.build()).getFindingsList()).isEmpty();
    backups.getManualBuilder().setSavedMillis(Duration.ofDays(1).toMillis());
    assertThat(ClusterDiagnosis.of(cluster.build()).getFindings(0).getSummary())
        .isEqualTo("The cluster has no recent backup");
    backups.addSchedulesBuilder().setName("nightly").setOverdue(true);
    assertThat(ClusterDiagnosis.of(cluster.build()).getVerdict())
        .isEqualTo("Needs attention: the backup schedule nightly is overdue");
  }

  @Test
  void a_long_gap_is_reported_with_its_cause_for_a_day() {
    var cluster = three.describe().toBuilder();
    var backups = cluster.getBackupsBuilder().setTimeMillis(Duration.ofDays(1).toMillis() + 5999);
    var gap = backups.addSchedulesBuilder().addGapsBuilder().setToMillis(6000);
    assertThat(ClusterDiagnosis.of(cluster.build()).getFindings(0).getCause())
        .contains("Either no backup was running");
    gap.setCause("a clock");
    assertThat(ClusterDiagnosis.of(cluster.build()).getFindings(0).getCause())
        .endsWith("Cause: a clock.");
    backups.setTimeMillis(backups.getTimeMillis() + 1);
    assertThat(ClusterDiagnosis.of(cluster.build()).getFindingsList()).isEmpty();
  }

  @Test
  void a_backup_with_future_times_is_reported() {
    var cluster = three.describe().toBuilder();
    var backup =
        cluster.getBackupsBuilder().setTimeMillis(1000).addSchedulesBuilder().addBackupsBuilder();
    backup.setId("b").setToMillis(6000);
    assertThat(ClusterDiagnosis.of(cluster.build()).getFindingsList()).isEmpty();
    backup.setToMillis(6001);
    assertThat(ClusterDiagnosis.of(cluster.build()).getFindings(0).getCause())
        .contains("the backup b ends at");
  }

  @Test
  void one_dead_member_is_a_warning() {
    assertThat(only(three.kill(3), "member-down", WARNING).getCommand())
        .startsWith("concord member replace 3 ");
    assertThat(three.diagnose().getHealth()).isEqualTo(Health.DEGRADED);
    assertThat(verdict(three))
        .isEqualTo("Degraded: n3 is down, and the next failure stops the cluster");
    assertThat(verdict(new ReportedCluster(5).kill(2)))
        .isEqualTo("Degraded: n2 is down, and the cluster survives the loss of one member");
  }

  @Test
  void two_dead_members_cost_the_quorum_even_while_the_third_believes_that_it_leads() {
    var diagnosis = three.kill(2).kill(3).diagnose();
    assertThat(kinds(three)).containsExactly("no-quorum", "member-down", "member-down");
    assertThat(diagnosis.getHealth()).isEqualTo(Health.CRITICAL);
    assertThat(diagnosis.getVerdict())
        .isEqualTo("Unavailable: no quorum, because n2 and n3 are down");
    assertThat(diagnosis.getFindings(0).getCommand()).endsWith("--cluster-id c1");
  }

  @Test
  void a_leader_counts_by_its_own_word_or_by_that_of_a_follower_while_it_is_silent() {
    only(three.replica(1, 1, shard -> shard.setLeader(0)), "no-leader", SERIOUS);
    three.shard(1, shard -> shard.setLeader(2));
    assertThat(three.silence(2, Reason.OLDER_RELEASE).describe().getLeader()).isEqualTo(2);
    assertThat(three.kill(2).describe().getLeader()).isZero();
  }

  @Test
  void of_two_members_that_claim_to_lead_the_later_term_counts() {
    three.replica(3, 1, shard -> shard.setLeader(3).getReplicasBuilder(0).setTerm(3));
    assertThat(three.describe().getLeader()).isEqualTo(3);
  }

  @Test
  void a_member_that_has_never_run_is_named_by_its_id() {
    assertThat(only(three.unstartedLearner(0xab), "member-unstarted", WARNING).getCommand())
        .isEqualTo("concord member remove ab");
  }

  @Test
  void a_running_member_without_a_name_is_named_by_its_id() {
    three.withoutName(2).report(2, report -> report.setOpenToWebPages(true));
    assertThat(only(three, "open-to-web-pages", WARNING).getCause()).contains("is * on 2.");
  }

  @Test
  void a_connected_member_without_a_report_still_counts_for_the_quorum() {
    only(three.silence(2, Reason.TIMEOUT), "member-silent", WARNING);
    assertThat(three.diagnose().getToleratedFailures()).isOne();
    only(new ReportedCluster(3).silence(2, Reason.REFUSED), "member-silent", NOTICE);
  }

  @Test
  void running_members_without_a_peer_connection_are_a_warning() {
    assertThat(only(three.disconnect(2, 3), "peers-apart", WARNING).getSummary())
        .isEqualTo("n2 has no peer connection to n3");
  }

  private ReportedCluster connectsToFirst(long member, String advertised) {
    var inbound = InboundMember.newBuilder().setId(member).setAdvertised(advertised);
    return three.report(1, report -> report.addInboundOnly(inbound.setSource("/10.0.1.3:4711")));
  }

  @Test
  void a_member_that_connects_from_elsewhere_gets_its_update_command() {
    var finding = only(connectsToFirst(3, "10.0.1.3:2380"), "member-moved", WARNING);
    assertThat(finding.getCause()).contains("n1 cannot dial it", "connects from 10.0.1.3:4711");
    assertThat(finding.getCommand())
        .isEqualTo("concord member update 3 --peer-urls=http://10.0.1.3:2380");
  }

  @Test
  void a_member_is_not_down_while_it_connects_to_another() {
    three.kill(3);
    assertThat(kinds(connectsToFirst(3, "::1:2380")))
        .containsExactly("member-moved", "member-silent");
    assertThat(three.diagnose().getFindings(0).getCommand()).endsWith("=http://[::1]:2380");
  }

  @ParameterizedTest
  @ValueSource(strings = {"N3:2380", "", "0.0.0.0:2380", "a;b:2380"})
  void a_member_without_a_usable_new_address_is_only_undialed(String advertised) {
    assertThat(only(connectsToFirst(3, advertised), "member-undialed", WARNING).getCommand())
        .isEqualTo("concord member update 3 --peer-urls=NEW_URL");
  }

  @Test
  void an_even_number_of_voters_is_a_notice() {
    only(new ReportedCluster(4), "even-voters", NOTICE);
    assertThat(new ReportedCluster(4).diagnose().getHealth()).isEqualTo(Health.HEALTHY);
  }

  @Test
  void a_shard_can_lose_its_quorum_while_the_cluster_has_one() {
    assertThat(kinds(three.keyspace("pair", 1L, 3L).kill(3)))
        .containsExactly("shard-no-quorum", "member-down");
    assertThat(verdict(three)).isEqualTo("Critical: no quorum in the keyspace pair");
  }

  @Test
  void a_shard_without_a_leader_is_a_warning() {
    three.keyspace("a", 1L, 2L, 3L).shard(2, shard -> shard.setLeader(0));
    assertThat(only(three, "shard-no-leader", WARNING).getKeyspace()).isEqualTo("a");
  }

  @Test
  void missing_replicas_of_all_keyspaces_are_one_finding() {
    for (var name : "a b c d e f g".split(" ", -1)) {
      three.keyspace(name, 1L, 2L, 3L);
    }
    assertThat(kinds(three.kill(3))).containsExactly("member-down", "missing-replicas");
    assertThat(three.diagnose().getFindings(1).getSummary())
        .isEqualTo("Too few copies of the keyspaces a, b, c, d, e and 2 more");
  }

  @Test
  void the_lag_is_the_distance_to_the_most_advanced_replica() {
    assertThat(
            kinds(
                three.replica(2, 1, shard -> shard.getReplicasBuilder(0).setAppliedIndex(40_001))))
        .isEmpty();
    three.replica(2, 1, shard -> shard.getReplicasBuilder(0).setAppliedIndex(40_000));
    only(three, "lag", WARNING);
    assertThat(verdict(three)).isEqualTo("Needs attention: n2 is 10,000 log entries behind");
  }

  @Test
  void a_disk_is_slow_by_enough_slow_syncs_or_by_a_stalled_one() {
    assertThat(kinds(three.report(2, report -> report.setLogSyncs(3).setLogSyncP99Micros(800_000))))
        .isEmpty();
    assertThat(
            only(three.report(2, report -> report.setLogSyncs(100)), "slow-disk", WARNING)
                .getCause())
        .contains("800 ms");
    only(
        three.report(2, report -> report.setLogSyncs(3).setLogSyncP99Micros(9_000_000)),
        "slow-disk",
        WARNING);
  }

  @Test
  void each_stall_that_a_member_reports_is_serious() {
    for (var kind : List.of("disk_stalled", "apply_stalled", "commit_stalled", "files_lost")) {
      three.report(
          2,
          report ->
              report.clearConditions().addConditionsBuilder().setKind(kind).setText("the cause"));
      var finding = only(three, kind.replace('_', '-'), SERIOUS);
      assertThat(finding.getSummary()).contains("n2");
      assertThat(finding.getCause()).isEqualTo("The cause.");
    }
  }

  @Test
  void a_wrong_clock_is_a_warning() {
    three.report(
        2, report -> report.addConditionsBuilder().setKind("clock_skew").setText("the cause"));
    assertThat(only(three, "clock-skew", WARNING).getSummary()).contains("n2");
  }

  @Test
  void an_overload_names_its_keyspace_and_its_client() {
    three.report(
        2,
        report ->
            report.addConditionsBuilder().setKind("overload").setText("team: By 10.0.0.7: 5%s."));

    var finding = only(three, "overload", WARNING);

    assertThat(finding.getSummary())
        .isEqualTo("The keyspace team sends more calls than n2 can serve");
    assertThat(finding.getKeyspace()).isEqualTo("team");
    assertThat(finding.getCause()).isEqualTo("By 10.0.0.7: 5%s.");
  }

  @Test
  void a_shadow_with_a_problem_is_named_once() {
    for (int member : List.of(1, 2)) {
      three.report(
          member,
          report -> report.addConditionsBuilder().setKind("shadow").setText("team: no one: 5%s"));
    }

    var finding = only(three, "shadow-failing", WARNING);

    assertThat(finding.getSummary()).isEqualTo("The shadow of etcd in team has a problem");
    assertThat(finding.getKeyspace()).isEqualTo("team");
    assertThat(finding.getCause()).isEqualTo("The problem is: no one: 5%s.");
    assertThat(finding.getCommand()).isEqualTo("concord --keyspace=team shadow status");
  }

  @Test
  void a_keyspace_is_named_before_it_reaches_its_memory_limit() {
    assertThat(kinds(withMemory(79))).isEmpty();
    assertThat(only(withMemory(80), "memory-low", WARNING).getKeyspace()).isEqualTo("team");
    assertThat(only(withMemory(99), "memory-full", SERIOUS).getSummary())
        .isEqualTo("The keyspace team has reached its memory limit at n2");
  }

  private ReportedCluster withMemory(int percent) {
    var share = new MemoryShare("team", MemoryUse.STATE, percent, 100 - percent);
    return three.report(2, report -> MemoryChecks.report(List.of(share), report.clearConditions()));
  }

  @Test
  void the_leader_speaks_for_a_slow_witness() {
    three.report(1, report -> report.addConditionsBuilder().setKind("slow_witness").setText("w"));
    assertThat(only(three, "slow-disk", WARNING).getSummary()).startsWith("The witness w ");
  }

  @Test
  void the_space_that_a_disk_needs_grows_with_the_data() {
    assertThat(kinds(three.report(2, report -> report.setDiskFreeBytes(-1)))).isEmpty();
    assertThat(kinds(three.report(2, report -> report.setDiskFreeBytes(1 << 30)))).isEmpty();
    assertThat(
            only(three.report(2, report -> report.setDiskUsedBytes(1 << 30)), "low-disk", WARNING)
                .getSummary())
        .isEqualTo("The disk of n2 has only 1.0 GiB free");
  }

  @Test
  void a_certificate_is_a_warning_before_its_end_and_serious_after_it() {
    var expiry =
        CertificateExpiry.newBuilder()
            .setSetting("cert-file")
            .setExpiryMillis(Duration.ofDays(20).toMillis());
    assertThat(kinds(three.report(1, report -> report.addCertificates(expiry)))).isEmpty();
    three.report(1, report -> report.setTimeMillis(Duration.ofDays(17).toMillis()));
    assertThat(only(three, "certificate-expiry", WARNING).getSummary())
        .endsWith("expires in 3 days");
    only(
        three.report(1, report -> report.setTimeMillis(Duration.ofDays(21).toMillis())),
        "certificate-expiry",
        SERIOUS);
  }

  @Test
  void members_of_different_releases_are_a_notice() {
    only(
        new ReportedCluster(3).report(2, report -> report.setVersion("1.1")),
        "mixed-versions",
        NOTICE);
  }

  @Test
  void lagging_watchers_lead_to_their_list() {
    three.report(3, report -> report.setLaggingWatchers(2));
    assertThat(only(three, "lagging-watches", NOTICE).getCommand()).isEqualTo("concord watchers");
  }

  @Test
  void a_gateway_for_all_origins_is_a_warning_only_without_authentication() {
    only(three.report(2, report -> report.setOpenToWebPages(true)), "open-to-web-pages", WARNING);
    assertThat(kinds(three.withAuthentication())).isEmpty();
  }

  @Test
  void a_full_keyspace_is_a_warning_until_its_alarm_replaces_it() {
    three.keyspace("a", 1L, 2L, 3L).shard(2, shard -> shard.setQuotaBytes(1000).setUsedBytes(799));
    assertThat(kinds(three)).isEmpty();
    only(three.shard(2, shard -> shard.setUsedBytes(800)), "quota", WARNING);
    three.shard(2, shard -> shard.addAlarms(ShardAlarm.newBuilder().setType("NOSPACE")));
    assertThat(only(three, "alarm-nospace", SERIOUS).getCommand())
        .isEqualTo("concord keyspace compact a && concord --keyspace=a alarm disarm");
    three.shard(2, shard -> shard.setCompactRevision(7));
    assertThat(only(three, "alarm-nospace", SERIOUS).getCommand())
        .startsWith("concord keyspace compact a && ");
    assertThat(only(three, "alarm-nospace", SERIOUS).getCause()).doesNotContain("idempotency");
    three.shard(2, shard -> shard.setResultBytes(700));
    assertThat(only(three, "alarm-nospace", SERIOUS).getCause())
        .contains("Results of idempotency keys take 700 B");
  }

  @Test
  void the_alarm_for_corrupt_data_names_its_member() {
    three.shard(
        1, shard -> shard.addAlarms(ShardAlarm.newBuilder().setType("CORRUPT").setMember(2)));
    assertThat(only(three, "alarm-corrupt", SERIOUS).getCause())
        .startsWith("The data of n2 differs");
  }

  @Test
  void damaged_data_is_serious() {
    three.replica(3, 1, shard -> shard.getReplicasBuilder(0).addDamages("table 9"));
    assertThat(only(three, "damaged-data", SERIOUS).getMember()).isEqualTo(3);
  }

  @Test
  void a_long_history_is_a_notice_unless_the_leader_compacts() {
    three.shard(1, shard -> shard.setRevision(150_000).setCompactRevision(50_000));
    assertThat(only(three, "no-compaction", NOTICE).getCommand())
        .isEqualTo("concord compact 149000");
    assertThat(kinds(three.report(1, report -> report.setAutoCompaction(true)))).isEmpty();
  }

  @Test
  void findings_of_one_kind_are_limited_and_the_answer_has_one_shard() {
    for (int i = 0; i < 25; i++) {
      three
          .keyspace("k" + i, 1L, 2L, 3L)
          .shard(2 + i, shard -> shard.setQuotaBytes(10).setUsedBytes(9));
    }
    var diagnosis = three.diagnose();
    assertThat(diagnosis.getFindingsList()).hasSize(ClusterDiagnosis.MAX_OF_KIND);
    assertThat(diagnosis.getFindingsList().getLast().getSummary())
        .endsWith("(and 5 more of this kind)");
    assertThat(diagnosis.getCluster().getShardsCount()).isOne();
    assertThat(diagnosis.getCluster().getShardCount()).isEqualTo(26);
  }

  @Test
  void uneven_leaders_within_a_datacenter_are_a_notice() {
    assertThat(only(three.sharded(12, 2, 1L, 2L, 3L), "uneven-leaders", NOTICE).getCause())
        .startsWith("n1 has 6 of its leaders, and n3 has 0.");
    assertThat(verdict(three)).startsWith("Healthy");
    assertThat(kinds(three.label(3, "datacenter", "far"))).isEmpty();
    assertThat(kinds(new ReportedCluster(3).sharded(4, 2, 1L, 2L, 3L))).isEmpty();
    assertThat(kinds(new ReportedCluster(3).sharded(12, 2, 1L, 2L, 3L).kill(3)))
        .doesNotContain("uneven-leaders");
  }

  @Test
  void uneven_replicas_within_a_zone_are_a_notice() {
    var five = new ReportedCluster(5).sharded(12, 3, 1L, 2L, 3L);
    assertThat(only(five, "uneven-replicas", NOTICE).getKeyspace()).isEqualTo("s");
    assertThat(kinds(five.label(4, "zone", "b").label(5, "zone", "b"))).isEmpty();
  }

  @Test
  void all_shards_on_all_members_are_a_notice_if_fewer_replicas_would_do() {
    var five = new ReportedCluster(5).sharded(10, 5, 1L, 2L, 3L, 4L, 5L);
    assertThat(only(five, "fully-replicated", NOTICE).getCommand())
        .isEqualTo("concord keyspace alter s --replicas=3");
    assertThat(kinds(three.sharded(12, 3, 1L, 2L, 3L))).isEmpty();
    assertThat(kinds(new ReportedCluster(5).keyspace("a", 1L, 2L, 3L, 4L, 5L))).isEmpty();
    assertThat(kinds(new ReportedCluster(5).sharded(8, 4, 1L, 2L, 3L, 4L).witness(5))).isEmpty();
  }
}
