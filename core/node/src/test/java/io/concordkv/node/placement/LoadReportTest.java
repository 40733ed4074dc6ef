package io.concordkv.node.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.raft.RaftConfig;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

final class LoadReportTest {
  private static final Bytes WITHOUT_QUOTAS =
      new ByteWriter()
          .varint(3)
          .varint(1)
          .u64(2)
          .varint(4)
          .flag(true)
          .varint(5)
          .varint(6)
          .varint(7)
          .list(List.of(8L), ByteWriter::u64)
          .finish();

  private static LoadReport report(ShardQuota quota) {
    return new LoadReport(
        3,
        List.of(new LoadReport.Replica(2, 4, true, 5, 6, 7, List.of(8L), quota, 0)),
        RaftConfig.HIGHEST_PRIORITY,
        List.of());
  }

  @Test
  void quotas_follow_the_replicas() {
    var report = report(new ShardQuota(9, List.of(1, -2)));
    var payload = report.frame().payload();
    assertThat(payload.startsWith(WITHOUT_QUOTAS)).isTrue();
    assertThat(LoadReport.read(payload)).isEqualTo(report);
  }

  @Test
  void reads_follow_all_other_fields() {
    var replica = new LoadReport.Replica(2, 4, true, 5, 6, 7, List.of(8L), ShardQuota.NONE, 99);
    for (var unreached : List.of(List.<Long>of(), List.of(9L))) {
      var report =
          new LoadReport(3, List.of(replica), RaftConfig.HIGHEST_PRIORITY, List.of())
              .withUnreached(unreached);
      var others =
          new ByteWriter()
              .raw(WITHOUT_QUOTAS)
              .u8(10)
              .varint(1)
              .varint(0)
              .varint(0)
              .list(unreached, ByteWriter::u64)
              .finish();
      assertThat(report.frame().payload().startsWith(others)).isTrue();
      assertThat(LoadReport.read(report.frame().payload())).isEqualTo(report);
    }
  }

  private final LoadReports reports = new LoadReports();

  /// Reports shard 2, which node 1 leads and which belongs on the nodes 1 and 2.
  private ShardLoad put(long seconds, long node, long entries, long reads, Long... voters) {
    var map =
        ShardMap.EMPTY.with(ShardMap.EMPTY.create("k", KeyspaceSettings.DEFAULT, List.of(1L, 2L)));
    var replica =
        new LoadReport.Replica(
            2, 1, node == 1, 0, entries, 0, List.of(voters), ShardQuota.NONE, reads);
    reports.put(
        node,
        new LoadReport(1, List.of(replica), RaftConfig.HIGHEST_PRIORITY, List.of()),
        seconds * 1_000_000_000);
    return Objects.requireNonNull(reports.loads(map).get(2L));
  }

  @Test
  void rates_include_the_reads_of_followers_and_smooth_bursts_and_restarts() {
    put(0, 1, 0, 500, 1L);
    put(0, 2, 0, 9000, 1L);
    put(100, 2, 0, 12_000, 1L);
    var steady = put(100, 1, 1000, 1500, 1L);
    assertThat(steady.readsPerSecond()).isEqualTo(40);
    assertThat(steady.entriesPerSecond()).isEqualTo(10);
    put(101, 2, 0, 0, 1L);
    var burst = put(101, 1, 2000, 1510, 1L);
    assertThat(burst.readsPerSecond()).isBetween(39.0, 40.0);
    assertThat(burst.entriesPerSecond()).isBetween(20.0, 40.0);
  }

  @Test
  void a_replica_may_lead_once_it_has_caught_up() {
    put(0, 1, 9000, 0, 1L, 2L);
    assertThat(put(0, 2, 3999, 0, 1L, 2L).outranked()).containsExactly(2L);
    assertThat(put(1, 2, 4000, 0, 1L, 2L).outranked()).isEmpty();
  }

  @Test
  void a_new_replica_rests_for_ten_minutes() {
    put(0, 1, 0, 0, 1L, 3L);
    put(10, 1, 0, 0, 1L, 2L);
    assertThat(put(609, 1, 0, 0, 1L, 2L).resting()).containsExactly(2L);
    assertThat(put(610, 1, 0, 0, 1L, 2L).resting()).isEmpty();
  }
}
