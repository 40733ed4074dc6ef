package io.concordkv.inspection.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.journal.PairRole;
import io.concordkv.proto.v1.ClusterEvent;
import io.concordkv.proto.v1.ClusterEvent.Kind;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class EventLogTest {
  private static final long SECOND = 1_000_000_000;

  private final List<String> lines = new ArrayList<>();
  private final EventLog log = new EventLog((_, line) -> lines.add(line));

  private static ClusterEvent event(Kind kind, long shard) {
    return ClusterEvent.newBuilder()
        .setKind(kind)
        .setKeyspace(shard == 1 ? "default" : "shop")
        .setShard(shard)
        .setMessage("Shard " + shard + ".")
        .build();
  }

  @Test
  void a_thousand_shards_cause_summaries_and_hide_no_event_of_the_cluster() {
    for (int i = 0; i < 1000; i++) {
      long now = i * SECOND / 50;
      log.add(event(Kind.ELECTION, i == 900 ? 1 : i + 2), now);
      log.add(event(Kind.COMPACTION, 1), now);
      log.tick(now);
    }
    log.tick(20 * SECOND);
    log.tick(30 * SECOND);
    log.add(event(Kind.ELECTION, 7), 31 * SECOND);

    assertThat(lines.subList(3, lines.size()))
        .containsExactly(
            "Shard 5. event=election",
            "Shard 502. Similar events are omitted. omitted=496 keyspaces=shop event=election",
            "Shard 1. event=election",
            "Shard 1001. Similar events are omitted. omitted=497 keyspaces=shop event=election",
            "Shard 7. event=election");
  }

  @Test
  void restores_upgrades_and_roles_are_events() {
    var states =
        List.of(
            new ClusterTasks(0, false, "", "", 9, PairRole.ALONE),
            new ClusterTasks(1, true, " of shop", "", 9, PairRole.ALONE),
            new ClusterTasks(1, false, "", "", 0, PairRole.ALONE),
            new ClusterTasks(2, false, "", "cancelled", 0, PairRole.PRIMARY),
            new ClusterTasks(2, false, "", "cancelled", 0, PairRole.PRIMARY));
    for (int i = 1; i < states.size(); i++) {
      states.get(i).report(states.get(i - 1), event -> lines.add(event.getMessage()));
    }

    assertThat(lines)
        .containsExactly(
            "A restore of shop has started.",
            "The restore of shop has finished.",
            "The upgrade is finalized. A rollback to format 9 is no longer possible.",
            "A restore has started.",
            "The restore has ended: cancelled.",
            "The cluster's replication role has changed from alone to primary.");
  }
}
