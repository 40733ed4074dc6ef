package io.concordkv.storage.engine.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.RareCases;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Range tombstones on a few keys, compared with a test of each key in each range.
final class DeletedRangesProperty {
  private static final List<Bytes> KEYS =
      IntStream.range(0, 8).mapToObj(key -> Bytes.of("k" + key)).toList();

  private static KeyRange range(Gen gen) {
    int from = gen.below(KEYS.size());
    int to = from + 1 + gen.below(3);
    return new KeyRange(KEYS.get(from), to < KEYS.size() ? KEYS.get(to) : null);
  }

  @Test
  void a_range_counts_as_deleted_only_if_all_its_keys_are() {
    RareCases.check(
        500,
        (gen, cases) -> {
          var given = Stream.generate(() -> range(gen)).limit(gen.below(5)).toList();
          var deleted =
              KEYS.stream()
                  .filter(key -> given.stream().anyMatch(range -> range.contains(key)))
                  .toList();
          var ranges = DeletedRanges.of(given);
          var asked = range(gen);
          var askedKeys = KEYS.stream().filter(asked::contains).toList();

          assertThat(KEYS.stream().filter(ranges::contains)).isEqualTo(deleted);
          assertThat(ranges.contains(asked)).isEqualTo(deleted.containsAll(askedKeys));
          assertThat(KEYS.stream().filter(ranges.within(asked.from(), asked.to())::contains))
              .isEqualTo(deleted.stream().filter(asked::contains).toList());
          cases.cover(
              "only several tombstones together delete the range",
              ranges.contains(asked) && given.stream().noneMatch(range -> range.contains(asked)));
        });
  }
}
