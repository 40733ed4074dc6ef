package io.concordkv.cli.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.proto.v1.AppendSeriesRequest;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.ScheduleBackupRequest;
import io.concordkv.proto.v1.SeriesPoints;
import io.concordkv.proto.v1.SeriesSettings;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Changes each setting alone with its command, and checks that all others stay. A new field of the
/// settings needs a case here.
///
/// `ChangedSettingsTest` and `ChangedScheduleTest` check the effects in virtual time. This class
/// checks those that need a server.
final class AlteredSettingsIT {
  @RegisterExtension
  static final TestCluster NODES =
      TestCluster.of(
              "altered",
              1,
              "--bcrypt-cost=4",
              "--backup-target=t=" + TestCluster.fresh("altered-backups").toAbsolutePath())
          .withUsers();

  /// The options that give a field two different values. The first one is not its default.
  private record Case(String field, String first, String second) {}

  private static void changeEach(
      String command,
      Descriptor fields,
      List<String> exempt,
      Supplier<Message> stored,
      Case... cases) {
    assertThat(
            fields.getFields().stream()
                .map(FieldDescriptor::getName)
                .filter(name -> !exempt.contains(name)))
        .containsExactlyInAnyOrderElementsOf(Stream.of(cases).map(Case::field).toList());
    NODES.ok(command, Stream.of(cases).map(Case::first).toArray());
    var initial = stored.get();
    Supplier<List<String>> changed =
        () -> {
          var now = stored.get();
          return Stream.of(cases)
              .map(each -> now.getDescriptorForType().findFieldByName(each.field))
              .filter(field -> !now.getField(field).equals(initial.getField(field)))
              .map(FieldDescriptor::getName)
              .toList();
        };
    for (var each : cases) {
      NODES.ok(command, each.second);
      assertThat(changed.get()).as(each.second).containsExactly(each.field);
      NODES.ok(command, each.first);
      assertThat(changed.get()).as(each.first).isEmpty();
    }
  }

  @Test
  void each_setting_of_a_keyspace_changes_alone() {
    NODES.ok("node label " + TestCluster.name(0) + " datacenter=east");
    NODES.ok("keyspace create team");
    changeEach(
        "keyspace alter team",
        KeyspaceSettings.getDescriptor(),
        List.of("closed"),
        () -> NODES.client().keyspaces().describe("team").getSettings(),
        new Case("replicas", "--replicas=1", "--replicas=0"),
        new Case("quota_bytes", "--quota-bytes=9000000", "--quota-bytes=0"),
        new Case("rate_limit", "--rate-limit=500", "--rate-limit=0"),
        new Case("rate_limit_report_only", "--rate-limit-mode=report", "--rate-limit-mode=enforce"),
        new Case(
            "idempotency_retention_seconds",
            "--idempotency-retention=7d",
            "--idempotency-retention=24h"),
        new Case("datacenters", "--datacenters=east", "--datacenters="),
        new Case("leader_in", "--leader-in=east", "--leader-in="),
        new Case("transactions", "--transactions=true", "--transactions=false"));
  }

  @Test
  void each_setting_of_series_changes_alone() {
    NODES.ok("series create metrics");
    changeEach(
        "series alter metrics",
        SeriesSettings.getDescriptor(),
        List.of("partitions"),
        () ->
            NODES.client().series().keyspaces().stream()
                .filter(each -> each.getName().equals("metrics"))
                .findFirst()
                .orElseThrow()
                .getSettings(),
        new Case("retention_millis", "--retention=7d", "--retention=0"),
        new Case("pack_after_millis", "--pack-after=1h", "--pack-after=2h"));
  }

  @Test
  void each_setting_of_a_backup_schedule_changes_alone() {
    changeEach(
        "backup schedule t --yes",
        ScheduleBackupRequest.getDescriptor(),
        List.of("name", "now", "adopt"),
        () -> NODES.client().backups().status().getSchedules(0),
        new Case("every_millis", "--every=2h", "--every=3h"),
        new Case("keep_millis", "--keep=2d", "--keep=3d"),
        new Case("upload_millis", "--upload-every=20s", "--continuous=false"),
        new Case("prove_millis", "--prove-every=2d", "--prove-every=0"));
    NODES.client().backups().unschedule("t");
  }

  @Test
  void running_series_follow_their_retention_and_their_packing_time() {
    NODES.ok("series create live --pack-after=1h");
    var client = NODES.client(NODES.options(0).withKeyspace("live"));
    var old = Instant.now().minus(Duration.ofDays(2));
    client.series().append("load", Map.of(), old, 1);
    BooleanSupplier packed = () -> !client.kv().scanPrefix("b/").iterator().hasNext();
    assertThat(packed.getAsBoolean()).isFalse();

    NODES.ok("series alter live --pack-after=1s");
    Eventually.holds("the point is packed", TestCluster.READY, packed);

    var late = SeriesPoints.newBuilder().setName("load").addTimes(old.toEpochMilli()).addValues(1);
    var request = AppendSeriesRequest.newBuilder().addSeries(late).setSkipExpired(true).build();
    for (var retention : List.of("1d", "3d", "1d", "0")) {
      NODES.ok("series alter live --retention=" + retention);
      assertThat(client.series().append(request).getExpired())
          .isEqualTo(retention.equals("1d") ? 1 : 0);
    }
  }
}
