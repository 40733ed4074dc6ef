package io.concordkv.storage.engine.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.Engines;
import io.concordkv.storage.engine.View;
import io.concordkv.testkit.Simulation;
import java.util.ArrayList;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RetainedBytesTest {
  private static final int KEYS = 5000;
  private static final int VIEWS = 100;

  /// @param leastBytes the size of the index parts that one write copies
  @ParameterizedTest
  @CsvSource({
    "array, 80000",
    "bplustree-memory, 500",
    "hash, 500",
    "redblack, 300",
    "skiplist, 90"
  })
  void views_count_the_copied_parts_of_the_index_until_they_close(String name, long leastBytes) {
    var env = new Simulation(1).env("n");
    try (var engine = (MemoryEngine) Engines.installed().open(env, name, "engine", Map.of())) {
      for (int i = 0; i < KEYS; i++) {
        engine.put(Bytes.of("k" + i), Bytes.EMPTY);
      }
      var views = new ArrayList<View>();
      for (int i = 0; i <= VIEWS; i++) {
        views.add(engine.view());
        engine.put(Bytes.of("k" + i * 41), Bytes.of("v"));
      }
      assertThat(engine.retainedBytes()).isGreaterThan(VIEWS * leastBytes);

      views.subList(0, VIEWS).forEach(View::close);
      assertThat(engine.retainedBytes()).isZero();
    }
  }
}
