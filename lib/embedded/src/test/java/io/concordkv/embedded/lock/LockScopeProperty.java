package io.concordkv.embedded.lock;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import java.util.HashSet;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class LockScopeProperty {
  private static final List<Bytes> KEYS =
      Stream.of("a", "b", "c", "d", "e").map(Bytes::of).toList();

  /// A key outside the lock could be deleted while a transaction has locked it.
  @Test
  void the_lock_of_a_batch_has_its_keys_and_all_between_its_ranges() {
    Gen.check(
        200,
        gen -> {
          var batch = new WriteBatch();
          var single = new HashSet<Bytes>();
          var deleted = new TreeSet<Bytes>();
          for (int left = gen.between(1, 4); left > 0; left--) {
            int first = gen.below(KEYS.size());
            int end = gen.between(first + 1, KEYS.size());
            if (gen.oneIn(3)) {
              batch.delete(KEYS.get(first));
              single.add(KEYS.get(first));
            } else {
              batch.deleteRange(
                  new KeyRange(KEYS.get(first), end == KEYS.size() ? null : KEYS.get(end)));
              deleted.addAll(KEYS.subList(first, end));
            }
          }
          for (var key : KEYS) {
            assertThat(LockScope.ofWrites(batch).contains(key))
                .isEqualTo(
                    single.contains(key)
                        || (deleted.floor(key) != null && deleted.ceiling(key) != null));
          }
        });
  }
}
