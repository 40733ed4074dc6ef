package io.concordkv.sim.check;

import static io.concordkv.sim.model.PlantedLog.put;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.mvcc.Mutation;
import io.concordkv.node.api.HistoryRetention;
import io.concordkv.sim.model.PlantedLog;
import io.concordkv.sim.violation.Violation;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// Automatic compactions that keep and break the promised retention.
class RetentionCheckTest {
  private final PlantedLog log = new PlantedLog();

  /// Creates a revision each second, and compacts in the second `at`.
  private void compact(HistoryRetention retention, double at, long revision) {
    var writes = new WriteCheck(log.replay(), new RetentionCheck(log.replay(), retention, 0));
    for (int second = 1; second < at; second++) {
      log.at(second);
      var put = put("a", "" + second);
      writes.ask(put, PlantedLog.MEMBER);
      log.commit(put);
    }
    log.at(at);
    log.commit(new Mutation.Compact(revision));
  }

  private void broken(HistoryRetention retention, double at, long revision) {
    assertThatThrownBy(() -> compact(retention, at, revision))
        .isInstanceOfSatisfying(
            Violation.class,
            violation -> assertThat(violation.check()).isEqualTo(RetentionCheck.KEPT));
  }

  @Test
  void the_revisions_of_the_last_period_stay() {
    // Revision 5 is current from the fourth to the fifth second.
    compact(new HistoryRetention.Period(Duration.ofSeconds(5)), 9.5, 5);
  }

  @Test
  void a_compaction_within_the_period_is_noticed() {
    broken(new HistoryRetention.Period(Duration.ofSeconds(5)), 9.5, 6);
  }

  @Test
  void the_last_revisions_stay() {
    compact(HistoryRetention.Revisions.withDefaultInterval(4), 9.5, 6);
  }

  @Test
  void a_compaction_of_the_last_revisions_is_noticed() {
    broken(HistoryRetention.Revisions.withDefaultInterval(4), 9.5, 7);
  }

  @Test
  void a_compaction_without_any_retention_is_noticed() {
    assertThatThrownBy(() -> compact(new HistoryRetention.All(), 3.5, 2))
        .isInstanceOf(Violation.class);
  }
}
