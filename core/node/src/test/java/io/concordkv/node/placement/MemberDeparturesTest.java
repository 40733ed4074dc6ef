package io.concordkv.node.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.ErrorCode;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.raft.RaftConfig;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Whether a dead member may leave a cluster of five.
final class MemberDeparturesTest {
  private static final long SHARD = 2;
  private static final long DEAD = 5;
  private static final List<Long> MEMBERS = List.of(1L, 2L, 3L, 4L, DEAD);

  private final LoadReports reports = new LoadReports();
  private final MemberDepartures departures = new MemberDepartures(reports);
  private ShardMap map = ShardMap.EMPTY;

  private void create(Long... founders) {
    var settings = KeyspaceSettings.DEFAULT.withReplicas(founders.length);
    map = map.with(map.create("a", settings, List.of(founders)));
  }

  private void place(Long... nodes) {
    map = map.with(map.place(new TreeMap<>(Map.of(SHARD, List.of(nodes)))));
  }

  /// The node reports on the present map that it leads the shard.
  private void leads(long node, Long... voters) {
    var replica =
        new LoadReport.Replica(SHARD, 1, true, 0, 0, 0, List.of(voters), ShardQuota.NONE, 0);
    reports.put(
        node,
        new LoadReport(map.version(), List.of(replica), RaftConfig.HIGHEST_PRIORITY, List.of()),
        0);
  }

  private @Nullable ErrorCode refusal(Long... alive) {
    departures.observe(map, MEMBERS, List.of(alive)::contains);
    long minute = 60_000_000_000L;
    return departures.refusal(List.of(DEAD), false, minute);
  }

  @Test
  void only_a_report_on_the_present_map_permits_the_departure() {
    create(1L);
    leads(1, 1L);
    place(DEAD);
    place(1L);
    assertThat(refusal(1L, 2L, 3L, 4L)).isEqualTo(ErrorCode.KEYSPACE_NEEDS_MEMBER);

    leads(1, 1L);
    assertThat(refusal(1L, 2L, 3L, 4L)).isNull();
  }

  @Test
  void the_only_founder_stays_although_the_placement_has_only_other_dead_members() {
    create(DEAD);
    place(4L);
    assertThat(refusal(1L, 2L, 3L)).isEqualTo(ErrorCode.KEYSPACE_NEEDS_MEMBER);
  }

  @Test
  void a_shard_that_was_always_on_other_dead_members_does_not_hold_it_back() {
    create(4L);
    assertThat(refusal(1L, 2L, 3L)).isNull();
  }
}
