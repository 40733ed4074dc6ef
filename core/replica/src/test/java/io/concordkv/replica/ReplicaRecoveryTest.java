package io.concordkv.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.replica.wire.LogRecord;
import org.junit.jupiter.api.Test;

final class ReplicaRecoveryTest {
  @Test
  void a_replica_that_returns_promises_nothing_in_the_terms_of_the_removed_one() {
    var recovery = ReplicaRecovery.returning(7);
    assertThat(recovery.hardState().term()).isEqualTo(8);
    // It neither votes nor acknowledges, also after another restart.
    assertThat(recovery.suspect()).isTrue();
    assertThat(recovery.repair()).contains(new LogRecord.Suspect(true));
  }
}
