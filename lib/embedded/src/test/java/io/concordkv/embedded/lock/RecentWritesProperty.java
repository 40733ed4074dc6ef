package io.concordkv.embedded.lock;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.embedded.lock.PendingCommit.ValidationSet;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// A transaction conflicts if a later commit wrote a key that it read, or is no longer recorded.
final class RecentWritesProperty {
  @Test
  void conflicts_are_those_of_the_whole_history() {
    Gen.check(500, RecentWritesProperty::once);
  }

  private static void once(Gen gen) {
    // With a small limit, a transaction may conflict because its start is no longer recorded.
    int maxKeys = gen.oneOf(1, 2, 3, 1000);
    var recent = new RecentWrites(maxKeys, 0);
    var history = new ArrayList<KeyRange>();
    int oldest = 0;
    for (int step = 0; step < 60; step++) {
      var key = key(gen);
      var written = gen.oneIn(8) ? range(gen) : new KeyRange(key, key.successor());
      boolean single = written.equals(new KeyRange(key, key.successor()));
      history.add(written);
      recent.add(
          single ? new WriteBatch().delete(key) : new WriteBatch().deleteRange(written),
          history.size());
      if (gen.oneIn(4)) {
        oldest = gen.between(oldest, history.size());
        recent.index();
        recent.forgetBefore(oldest);
      }
      int since = gen.between(Math.max(oldest, history.size() - 4), history.size());
      var keys = gen.flag() ? List.of(key(gen)) : List.<Bytes>of();
      var ranges = Stream.generate(() -> range(gen)).limit(gen.below(3)).toList();
      boolean expected =
          history.subList(since, history.size()).stream()
              .anyMatch(later ->
                  keys.stream().anyMatch(later::contains)
                      || ranges.stream().anyMatch(later::overlaps));
      var conflict = recent.findConflict(new ValidationSet(since, keys, ranges));
      if (conflict != null && conflict.contains("too old")) {
        assertThat(history.size() - since).isGreaterThan(maxKeys);
      } else {
        assertThat(conflict != null).isEqualTo(expected);
      }
    }
  }

  @Test
  void a_transaction_that_is_older_than_a_forgotten_write_conflicts() {
    var recent = new RecentWrites(1000, 0);
    recent.add(new WriteBatch().delete(Bytes.of("a")), 1);
    recent.index();
    recent.forgetBefore(1);
    assertThat(recent.findConflict(new ValidationSet(0, List.of(Bytes.of("a")), List.of())))
        .contains("too old", "withRecentKeys");
  }

  @Test
  void a_transaction_that_is_older_than_the_recorded_range_deletions_conflicts() {
    var recent = new RecentWrites(1000, 0);
    for (int i = 1; i <= 1025; i++) {
      recent.add(new WriteBatch().deleteRange(KeyRange.prefix(Bytes.of(i + "/"))), i);
    }
    var read = List.of(Bytes.of("1/key"));
    assertThat(recent.findConflict(new ValidationSet(0, read, List.of()))).contains("too old");
    assertThat(recent.findConflict(new ValidationSet(1, read, List.of()))).isNull();
  }

  @Test
  void long_keys_are_forgotten_earlier() {
    var recent = new RecentWrites(1000, 0);
    recent.limit(10_000);
    for (int i = 1; i <= 20; i++) {
      recent.add(new WriteBatch().delete(Bytes.of(i + "k".repeat(1000))), i);
    }
    var read = List.of(Bytes.of("a"));
    assertThat(recent.findConflict(new ValidationSet(5, read, List.of()))).contains("too old");
    assertThat(recent.findConflict(new ValidationSet(15, read, List.of()))).isNull();
  }

  private static KeyRange range(Gen gen) {
    int from = gen.below(12);
    return new KeyRange(
        Bytes.of("" + (char) ('a' + from)), Bytes.of("" + (char) ('b' + from + gen.below(3))));
  }

  private static Bytes key(Gen gen) {
    return Bytes.of("" + (char) ('a' + gen.below(12)));
  }
}
