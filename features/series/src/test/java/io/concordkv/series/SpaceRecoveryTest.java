package io.concordkv.series;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.command.Alarm;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SpaceRecoveryTest {
  private final SpaceRecovery recovery = new SpaceRecovery();

  private boolean resumes(long megabytesBefore, long megabytesAfter) {
    var alarms = List.of(new Alarm(1, Alarm.NO_SPACE));
    return recovery.mayResume(
        new ReplicaStore.Space(megabytesBefore << 20, 100 << 20, alarms),
        new ReplicaStore.Space(megabytesAfter << 20, 100 << 20, alarms),
        0);
  }

  @Test
  void writes_resume_whenever_a_tenth_of_the_quota_is_free() {
    assertThat(List.of(resumes(100, 50), resumes(99, 95), resumes(95, 89)))
        .containsExactly(true, false, true);
  }

  @Test
  void an_alarm_that_returns_below_the_quota_stays_until_the_data_shrinks() {
    assertThat(List.of(resumes(50, 50), resumes(51, 51), resumes(51, 49)))
        .containsExactly(true, false, true);
  }
}
