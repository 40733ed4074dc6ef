package io.concordkv.client.internal.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.client.Seeds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/// All values that one run of a block reads have existed together, also if the run then fails.
final class ReadPointProperty {
  private static final int SEEDS = 2000;
  private static final int READS = 6;
  private static final List<Key> KEYS =
      List.of(
          new Key("a", "1"),
          new Key("a", "2"),
          new Key("a", "3"),
          new Key("b", "1"),
          new Key("b", "2"),
          new Key("b", "3"));

  private record Key(String keyspace, String name) {}

  /// A store that another client changes, and all contents that it has had.
  private static final class ChangingStore {
    final MemoryStore store = new MemoryStore();
    final List<Map<Key, String>> contents = new ArrayList<>(List.of(Map.of()));

    /// Gives all `keys` a new value at once.
    void change(List<Key> keys) {
      var content = new HashMap<>(contents.get(contents.size() - 1));
      var value = Integer.toString(contents.size());
      for (var key : keys) {
        store.put(key.keyspace(), key.name(), value);
        content.put(key, value);
      }
      contents.add(content);
    }
  }

  @Test
  void a_run_reads_the_content_of_one_point_in_time() {
    for (int seed : Seeds.upTo(SEEDS)) {
      check(seed);
    }
  }

  private static void check(int seed) {
    var random = new Random(seed);
    var changing = new ChangingStore();
    changing.change(KEYS);
    var _ =
        changing.store.transact(tx -> {
          var seen = new HashMap<Key, String>();
          for (int i = 0; i < READS; i++) {
            var key = KEYS.get(random.nextInt(KEYS.size()));
            seen.put(key, tx.in(key.keyspace()).get(key.name()).orElseThrow());
            assertThat(changing.contents)
                .as("seed %d read %s", seed, seen)
                .anyMatch(content -> content.entrySet().containsAll(seen.entrySet()));
            // The changes end, so that a later run succeeds.
            if (changing.contents.size() < READS && random.nextBoolean()) {
              changing.change(KEYS.stream().filter(ignored -> random.nextInt(3) == 0).toList());
            }
          }
          return seen;
        });
  }
}
