package io.concordkv.cli.rows;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RepeatedItemsTest {
  private final AtomicInteger passes = new AtomicInteger();

  /// Each item takes one byte.
  private RepeatedItems<Integer> find(List<Integer> items, long maxBytes, boolean lastWins)
      throws IOException {
    var repeated = new RepeatedItems<Integer>(maxBytes, _ -> 1, lastWins, item -> "item " + item);
    repeated.find(() -> {
      passes.incrementAndGet();
      IntStream.range(0, items.size()).forEach(i -> repeated.add(i + 1, items.get(i)));
    });
    return repeated;
  }

  @ParameterizedTest
  @ValueSource(ints = {7, 100, 1000})
  void only_the_last_of_equal_items_stays_with_any_memory_limit(int maxBytes) throws IOException {
    var items = new Random(1).ints(1000, 0, 700).boxed().toList();
    var repeated = find(items, maxBytes, true);
    for (int i = 0; i < items.size(); i++) {
      assertThat(repeated.nextIsSuperseded()).isEqualTo(items.lastIndexOf(items.get(i)) != i);
    }
    assertThat(passes.get()).isBetween((int) items.stream().distinct().count() / maxBytes, 200);
  }

  @Test
  void a_repetition_beyond_the_memory_limit_stops_the_import() {
    for (int item = 990; item < 1000; item++) {
      var items = IntStream.concat(IntStream.range(0, 1000), IntStream.of(item)).boxed().toList();
      assertThatThrownBy(() -> find(items, 50, false))
          .hasMessage("line 1001: line %d has the same item %d", item + 1, item);
    }
  }
}
