package io.concordkv.base.wiring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.InvariantError;
import org.junit.jupiter.api.Test;

final class LateBoundTest {
  @Test
  void a_forgotten_part_fails_with_its_name() {
    var guard = new LateBound<String>("the guard");
    assertThatThrownBy(guard::get)
        .isInstanceOf(InvariantError.class)
        .hasMessageContaining("the guard");
    guard.set("set");
    assertThat(guard.get()).isEqualTo("set");
  }
}
