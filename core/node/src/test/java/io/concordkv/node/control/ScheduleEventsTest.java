package io.concordkv.node.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.repository.BackupIndex;
import io.concordkv.backup.repository.GapCause;
import io.concordkv.backup.schedule.RestoreProof;
import io.concordkv.backup.schedule.TargetEvidence;
import io.concordkv.backup.schedule.TargetState;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ScheduleEventsTest {
  @Test
  void a_gap_that_reappears_is_logged_once_for_each_schedule() {
    var evidence =
        new TargetEvidence(0, 0, List.of(BackupIndex.Gap.between(1, 2)), RestoreProof.NONE);
    var state = new TargetState("", false, "", 0, 0, 0, 0, -1, "", List.of(), evidence);
    var events = new ScheduleEvents();
    var lines = new ArrayList<String>();
    for (var name : List.of("a", "a", "b")) {
      events.tell(name, TargetState.NONE, state, lines::add, lines::add);
    }
    assertThat(lines).hasSize(2).doesNotHaveDuplicates();
  }

  @Test
  void a_gap_is_logged_with_only_its_own_causes() {
    var gaps = List.of(BackupIndex.Gap.between(10, 20), BackupIndex.Gap.between(30, 40));
    var evidence = new TargetEvidence(0, 0, gaps, RestoreProof.NONE);
    var state = new TargetState("", false, "", 0, 0, 0, 0, -1, "", List.of(), evidence);
    var events = new ScheduleEvents();
    events.remember("a", new GapCause(5, 10, "earlier"));
    events.remember("a", new GapCause(10, 12, "short"));
    events.remember("a", new GapCause(11, 19, "long"));
    events.remember("a", new GapCause(12, 20, "long"));
    events.remember("b", new GapCause(10, 40, "another schedule"));
    var lines = new ArrayList<String>();
    events.tell("a", TargetState.NONE, state, lines::add, lines::add);
    assertThat(lines.getFirst()).endsWith("Cause: long; short");
    assertThat(lines.getLast()).contains("Cause: no backup was running");
  }
}
