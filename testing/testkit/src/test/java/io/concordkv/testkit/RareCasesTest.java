package io.concordkv.testkit;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

final class RareCasesTest {
  @Test
  void a_failure_names_only_the_cases_that_no_seed_reaches() {
    assertThatThrownBy(() ->
            RareCases.check(
                3,
                (gen, cases) -> {
                  cases.cover("second", gen.seed() == 2);
                  cases.cover("fourth", gen.seed() == 4);
                }))
        .hasMessage("no seed reaches [fourth]");
  }

  @Test
  void a_property_without_a_case_fails() {
    assertThatThrownBy(() -> RareCases.check(3, (_, _) -> {})).hasMessageContaining("no case");
  }
}
