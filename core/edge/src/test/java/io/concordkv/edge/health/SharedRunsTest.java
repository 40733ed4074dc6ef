package io.concordkv.edge.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

final class SharedRunsTest {
  private final List<Consumer<String>> started = new ArrayList<>();
  private final List<String> results = new ArrayList<>();
  private final SharedRuns<String> runs = new SharedRuns<>((_, then) -> started.add(then), "busy");

  @Test
  void requests_during_a_run_share_the_next_one() {
    for (int i = 0; i < 3; i++) {
      runs.run("a", results::add);
    }
    assertThat(started).hasSize(1);
    started.getFirst().accept("first");
    started.getLast().accept("second");
    assertThat(results).containsExactly("first", "second", "second");
    runs.run("a", results::add);
    assertThat(started).hasSize(3);
  }

  @Test
  void waiting_requests_and_names_have_limits() {
    for (int i = 0; i < 2000; i++) {
      runs.run("a", results::add);
      runs.run("name" + i, _ -> {});
    }
    assertThat(started).hasSize(32);
    assertThat(results).hasSize(2000 - 1025).containsOnly("busy");
  }
}
