package io.concordkv.client.internal.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.client.Seeds;
import io.concordkv.client.kv.LockLostException;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/// A random block, between whose steps another client writes, has the effect and the results of the
/// same block running alone on a map. A commit and the error of an add must fit the latest content;
/// a block that only reads may fit an earlier one.
final class TransactionEngineProperty {
  private static final int SEEDS = 2000;

  @Test
  void a_block_behaves_as_if_it_ran_alone() {
    for (int seed : Seeds.upTo(SEEDS)) {
      var store = new MemoryStore();
      if (seed % 2 == 0) {
        store.sharded.add("");
      }
      var block = new RandomBlock(store, seed);
      Optional<List<Object>> result = Optional.empty();
      boolean needsLatest = block.writes();
      try {
        result = Optional.of(store.transact(block::run));
      } catch (LockLostException lost) {
        needsLatest = false;
      } catch (StatusRuntimeException failedAdd) {
        assertThat(failedAdd).hasMessageContaining("out of bounds");
      }
      compare("seed " + seed + ": " + block, block, result, needsLatest);
    }
  }

  private static void compare(
      String name, RandomBlock block, Optional<List<Object>> result, boolean needsLatest) {
    var latest = block.contents.getLast();
    Map<String, String> expected = new TreeMap<>(latest);
    if (needsLatest) {
      assertThat(result).as(name).isEqualTo(block.runAlone(expected));
    } else {
      assertThat(block.contents)
          .as(name)
          .map(content -> block.runAlone(new TreeMap<>(content)))
          .contains(result);
    }
    assertThat(block.content()).as(name).isEqualTo(result.isPresent() ? expected : latest);
  }
}
