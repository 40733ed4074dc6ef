package io.concordkv.edge.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Addition;
import org.junit.jupiter.api.Test;

final class AddErrorsTest {
  @Test
  void bounds_that_allow_no_sum_are_named_as_the_cause() {
    assertThat(AddErrors.outOfBounds(new Addition(Bytes.of("k"), 1, 5, 4), 0))
        .hasMessageContaining("min 5, max 4, and min is greater than max");
    assertThat(AddErrors.outOfBounds(new Addition(Bytes.of("k"), 1, 5, 5), 0))
        .hasMessageEndingWith("min 5, max 5. Nothing was written");
  }
}
