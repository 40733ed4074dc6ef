package io.concordkv.cli.readiness;

import static io.concordkv.cli.readiness.CheckResult.Status.FAILED;
import static io.concordkv.cli.readiness.CheckResult.Status.PASSED;
import static io.concordkv.cli.readiness.CheckResult.Status.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.readiness.CheckResult.Status;
import io.concordkv.member.config.ServerSettings;
import io.concordkv.proto.v1.BackupTargetStatus;
import io.concordkv.proto.v1.DescribeResponse;
import io.concordkv.proto.v1.DiagnoseResponse;
import io.concordkv.proto.v1.MemberDescription;
import io.concordkv.proto.v1.MemberReport;
import io.concordkv.proto.v1.PairStatus;
import io.concordkv.proto.v1.ShardDescription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Each test spoils one fact of a cluster that passes all checks.
final class ProductionReportTest {
  private static final long DAY = Duration.ofDays(1).toMillis();
  private static final String FLAGS =
      "--listen-client-urls=https://a:1 --listen-peer-urls=https://a:2 --cert-file=c --peer-cert-file=c --peer-trusted-ca-file=c --quota-backend-bytes=0x100 --backup-target=nightly=/backups";

  private final DescribeResponse.Builder cluster =
      DescribeResponse.newBuilder().setAuthentication(true);
  private final PairStatus.Builder pair =
      PairStatus.newBuilder().setRole(PairStatus.Role.PRIMARY).setSilentMillis(1).setLagMillis(1);
  private final BackupTargetStatus.Builder schedule =
      cluster
          .getBackupsBuilder()
          .setTimeMillis(100 * DAY)
          .addSchedulesBuilder()
          .setName("nightly")
          .setEveryMillis(DAY)
          .setKeepMillis(7 * DAY)
          .setUploadMillis(10_000)
          .setProveMillis(7 * DAY);

  ProductionReportTest() {
    schedule.getProofBuilder().setTimeMillis(92 * DAY).setComparedShards(1);
    var shard = cluster.addShardsBuilder().setKeyspace("default");
    for (int id = 1; id <= 3; id++) {
      shard.addVoters(id);
      var member =
          cluster.addMembersBuilder().setId(id).setName("n" + id).addPeerUrls("https://a:2");
      member.addLabelsBuilder().setName("zone").setValue("z" + id);
      member.setReport(report(List.of()));
    }
  }

  private static MemberReport.Builder report(List<String> more) {
    var flags = new ArrayList<>(List.of(FLAGS.split(" ")));
    flags.addAll(more);
    var report =
        MemberReport.newBuilder()
            .setAutoCompaction(true)
            .setDiskFreeBytes(1000)
            .setStateMemoryBytes(70)
            .setStateMemoryLimitBytes(100);
    for (var setting : ServerSettings.of(flags, Map.of(), List.of()).describe()) {
      report.addSettingsBuilder().setName(setting.name()).setValue(setting.value());
    }
    return report;
  }

  private record Facts(
      DiagnoseResponse diagnosis,
      List<MemberDescription> members,
      List<ShardDescription> shards,
      PairStatus pair)
      implements ProductionFacts {}

  private ProductionReport judged(ProductionCheck... waived) {
    var built = cluster.build();
    var diagnosis = DiagnoseResponse.newBuilder().setCluster(built).build();
    return ProductionReport.of(
        new Facts(diagnosis, built.getMembersList(), built.getShardsList(), pair.build()),
        Set.of(waived));
  }

  private void expect(ProductionCheck check, Status status, String finding) {
    var report = judged();
    var result = Objects.requireNonNull(report.results().get(check));
    assertThat(result.status()).as(result.toString()).isEqualTo(status);
    assertThat(result.finding()).contains(finding);
    if (status != PASSED) {
      assertThat(result.nextStep()).isNotEmpty();
      assertThat(report.isReady()).isFalse();
    }
  }

  @Test
  void the_unspoiled_cluster_is_ready() {
    assertThat(judged().verdict()).startsWith("Ready for production: 13 passed");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ' ',
      value = {
        "CLIENT_TLS --listen-client-urls=https://a:1,HTTP://127.0.0.1:1",
        "CLIENT_TLS --listen-client-http-urls=http://a:1",
        "CLIENT_TLS --cert-file=",
        "PEER_TLS --peer-trusted-ca-file=",
        "PEER_TLS --listen-peer-urls=http://a:2",
        "QUOTA --quota-backend-bytes=-1",
        "QUOTA --quota-backend-bytes=1001",
        "SAFEGUARDS --force-new-cluster",
        "SAFEGUARDS --strict-reconfig-check=false",
        "BACKUP --backup-target=",
        "BACKUP --backup-target=weekly=/backups",
        "BACKUP --backup-target=nightly=/elsewhere",
        "STANDBY --peer-cluster=west=http://w:1"
      })
  void one_member_with_a_risky_setting_fails_only_that_check(ProductionCheck check, String flag) {
    // The empty flag removes the earlier targets.
    var flags = check == ProductionCheck.BACKUP ? List.of("--backup-target=", flag) : List.of(flag);
    cluster.getMembersBuilder(1).setReport(report(flags));
    expect(check, FAILED, "n2");
    assertThat(judged(check).isReady()).isTrue();
  }

  @Test
  void a_silent_member_is_no_pass_and_hides_no_failure() {
    cluster.getMembersBuilder(2).clearReport();
    expect(ProductionCheck.HEALTH, UNKNOWN, "No report came from n3");
    expect(ProductionCheck.MEMORY, UNKNOWN, "No report came from n3");
    cluster.getMembersBuilder(0).getReportBuilder().setStateMemoryBytes(71);
    expect(ProductionCheck.MEMORY, FAILED, "71 % of their memory on n1");
  }

  @Test
  void an_older_member_is_no_pass() {
    cluster.getMembersBuilder(0).getReportBuilder().clearStateMemoryLimitBytes().clearSettings();
    expect(ProductionCheck.MEMORY, UNKNOWN, "older release on n1");
    expect(ProductionCheck.SAFEGUARDS, UNKNOWN, "older release on n1");
  }

  @Test
  void a_failure_hides_no_member_that_could_not_be_checked() {
    cluster.getMembersBuilder(0).getReportBuilder().clearSettings();
    cluster.getMembersBuilder(1).setReport(report(List.of("--force-new-cluster")));
    cluster.getMembersBuilder(2).clearReport();
    expect(ProductionCheck.SAFEGUARDS, FAILED, "other members. Not checked: n3, n1.");
  }

  @Test
  void a_target_may_be_spelled_in_another_way() {
    var flag = "--backup-target=spare=/other, Nightly=file:///backups/";
    cluster.getMembersBuilder(1).setReport(report(List.of(flag)));
    expect(ProductionCheck.BACKUP, PASSED, "nightly");
    cluster.getMembersBuilder(2).clearReport();
    expect(ProductionCheck.BACKUP, UNKNOWN, "No report came from n3");
  }

  @Test
  void the_quotas_of_all_shards_of_a_keyspace_must_fit_each_disk() {
    cluster.addShardsBuilder().setKeyspace("orders").setQuotaBytes(600).addPlacement(1);
    var second = cluster.addShardsBuilder().setKeyspace("orders").setQuotaBytes(600);
    second.addPlacement(2);
    expect(ProductionCheck.QUOTA, PASSED, "");
    second.addPlacement(1);
    expect(ProductionCheck.QUOTA, FAILED, "orders (1200 bytes on n1, which has room for 1000)");
    second.setQuotaBytes(Long.MAX_VALUE);
    expect(ProductionCheck.QUOTA, FAILED, "orders");
  }

  @Test
  void the_advice_for_a_quota_names_the_room_of_the_smallest_disk() {
    var flags = List.of("--quota-backend-bytes=900");
    cluster
        .getMembersBuilder(1)
        .setReport(report(flags).setDiskFreeBytes(700).setDiskUsedBytes(50));
    assertThat(advice(ProductionCheck.QUOTA)).contains("at most 750", "150");
  }

  @Test
  void an_unknown_disk_is_no_pass() {
    cluster.getMembersBuilder(0).getReportBuilder().setDiskFreeBytes(-1);
    expect(ProductionCheck.QUOTA, UNKNOWN, "n1");
  }

  @Test
  void a_witness_needs_no_report_but_tls() {
    var witness =
        cluster.getMembersBuilder(2).setType(MemberDescription.Type.WITNESS).clearReport();
    expect(ProductionCheck.PEER_TLS, PASSED, "A witness reports no settings");
    assertThat(judged().isReady()).isTrue();
    witness.addPeerUrls("http://a:2");
    expect(ProductionCheck.PEER_TLS, FAILED, "n3");
  }

  @Test
  void each_keyspace_must_survive_a_member_and_a_zone() {
    cluster.addShardsBuilder().setKeyspace("orders").addVoters(1).addVoters(2);
    expect(ProductionCheck.REPLICAS, FAILED, ": orders.");
    expect(ProductionCheck.ZONES, FAILED, ": orders.");
  }

  @Test
  void a_member_without_a_zone_may_share_that_of_another_one_in_its_datacenter() {
    cluster.getMembersBuilder(0).clearLabels();
    expect(ProductionCheck.ZONES, FAILED, "no label");
    cluster.getMembersBuilder(0).addLabelsBuilder().setName("datacenter").setValue("east");
    expect(ProductionCheck.ZONES, PASSED, "");
    cluster.getMembersBuilder(1).addLabelsBuilder().setName("datacenter").setValue("east");
    expect(ProductionCheck.ZONES, FAILED, ": default.");
  }

  @Test
  void a_backup_must_be_current_and_proven() {
    expect(ProductionCheck.BACKUP, PASSED, "says nothing about later data");
    cluster.addShardsBuilder().setKeyspace("shop").setKeys(1);
    expect(ProductionCheck.BACKUP, FAILED, "had no keys, but the cluster has 1");
    schedule.getProofBuilder().setKeys(1);
    expect(ProductionCheck.BACKUP, PASSED, "Later damage shows only");
    schedule.getProofBuilder().setTimeMillis(92 * DAY - 1);
    expect(ProductionCheck.BACKUP, FAILED, "no restore since");
    schedule.getProofBuilder().setComparedShards(0);
    expect(ProductionCheck.BACKUP, FAILED, "compared no shard");
    schedule.clearProof();
    expect(ProductionCheck.BACKUP, FAILED, "not proven a restore yet");
    schedule.setOverdue(true);
    expect(ProductionCheck.BACKUP, FAILED, "overdue");
    schedule.setError("no space");
    expect(ProductionCheck.BACKUP, FAILED, "no space");
    cluster.getBackupsBuilder().setPaused(true);
    expect(ProductionCheck.BACKUP, UNKNOWN, "waits");
    schedule.clearProveMillis();
    expect(ProductionCheck.BACKUP, FAILED, "never tries");
  }

  @Test
  void a_backup_must_bound_the_loss() {
    expect(ProductionCheck.BACKUP, PASSED, "about 10s of writes");
    schedule.setProveMillis(32 * DAY);
    expect(ProductionCheck.BACKUP, FAILED, "proves a restore only every");
    schedule.setKeepMillis(DAY - 1);
    expect(ProductionCheck.BACKUP, FAILED, "keeps backups for only");
    schedule.setUploadMillis(3_600_000);
    expect(ProductionCheck.BACKUP, FAILED, "can lose 1h of writes");
    schedule.setUploadMillis(0);
    expect(ProductionCheck.BACKUP, FAILED, "can lose");
    schedule.setEveryMillis(900_000).setKeepMillis(DAY).setProveMillis(31 * DAY);
    expect(ProductionCheck.BACKUP, PASSED, "about 15m of writes");
  }

  @Test
  void a_standby_must_have_a_current_copy() {
    pair.addWarnings("no schedule");
    expect(ProductionCheck.STANDBY, FAILED, "no schedule");
    pair.setRole(PairStatus.Role.STANDBY);
    expect(ProductionCheck.STANDBY, FAILED, "no complete copy");
    pair.setRole(PairStatus.Role.PRIMARY).clearLagMillis();
    expect(ProductionCheck.STANDBY, FAILED, "no complete copy");
    pair.setRole(PairStatus.Role.FENCED);
    expect(ProductionCheck.STANDBY, FAILED, "fenced");
    pair.setProblem("west is silent");
    expect(ProductionCheck.STANDBY, FAILED, "west is silent");
  }

  @Test
  void the_advised_schedule_has_the_consent_that_only_a_first_backup_needs() {
    var backups = cluster.getBackupsBuilder().clearSchedules();
    assertThat(advice(ProductionCheck.BACKUP))
        .contains("--backup-target", "nightly --prove-every=7d --yes.");
    backups.addTargets("s3");
    assertThat(advice(ProductionCheck.BACKUP))
        .startsWith("Run concord backup schedule s3 --prove-every=7d --yes.");
    backups.setFormatInUse(true);
    assertThat(advice(ProductionCheck.BACKUP))
        .isEqualTo("Run concord backup schedule s3 --prove-every=7d.");
  }

  private String advice(ProductionCheck check) {
    return Objects.requireNonNull(judged().results().get(check)).nextStep();
  }
}
