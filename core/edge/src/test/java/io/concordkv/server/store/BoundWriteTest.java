package io.concordkv.server.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.ErrorCode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class BoundWriteTest {
  @ParameterizedTest
  @EnumSource(
      names = {
        "TIMEOUT",
        "TIMEOUT_LEADER_FAILED",
        "TIMEOUT_CONNECTION_LOST",
        "LEADER_CHANGED",
        "STOPPED",
        "CANCELED",
        "DEADLINE_EXCEEDED",
        "ANSWER_LEFT_OUT",
        "RESPONSE_LOST",
        "OUTCOME_FORGOTTEN"
      })
  void a_write_that_may_take_effect_keeps_its_key(ErrorCode code) {
    assertThat(BoundWrite.isRejection(code)).isFalse();
  }

  @ParameterizedTest
  @EnumSource(
      names = {
        "PERMISSION_DENIED",
        "NO_SPACE",
        "TOO_MANY_REQUESTS",
        "SHARD_IS_SPLIT",
        "LOCK_TIMEOUT",
        "UNHEALTHY"
      })
  void a_rejected_write_releases_its_key(ErrorCode code) {
    assertThat(BoundWrite.isRejection(code)).isTrue();
  }
}
