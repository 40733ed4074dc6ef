package io.concordkv.replica.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import org.junit.jupiter.api.Test;

final class StoreLivenessTest {
  @Test
  void a_node_that_stays_silent_is_reported_and_then_forgotten() {
    var liveness = new StoreLiveness(10);
    assertThat(liveness.heard(1)).isTrue();
    assertThat(liveness.tick(100_000, _ -> false)).containsExactly(1L);

    var asked = new ArrayList<Long>();
    assertThat(liveness.tick(1, asked::add)).isEmpty();
    assertThat(asked).isEmpty();
    assertThat(liveness.heard(1)).isTrue();
  }
}
