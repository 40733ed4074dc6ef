package io.concordkv.client.internal.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.client.Seeds;
import io.concordkv.proto.v1.KeyRange;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// The remembered key sets equal those of a list in the order of their last conflicts.
final class ContendedKeysProperty {
  private static final List<KeyRange> KEYS =
      Stream.of("a", "b", "c", "d")
          .map(name -> KeyRange.newBuilder().setKey(ByteString.copyFromUtf8(name)).build())
          .toList();

  private record Known(KeyRange first, ContendedKeys.KeySet set) {}

  private static List<KeyRange> draw(Random random) {
    var keys = new ArrayList<>(KEYS);
    Collections.shuffle(keys, random);
    return new ArrayList<>(keys.subList(0, random.nextInt(KEYS.size() + 1)));
  }

  @Test
  void the_oldest_set_is_evicted_and_a_repeated_one_keeps_its_common_keys() {
    var cases = new HashSet<String>();
    for (int seed : Seeds.upTo(200)) {
      var random = new Random(seed);
      int maxSets = 1 + random.nextInt(3);
      int maxKeys = 2 + random.nextInt(7);
      var keys = new ContendedKeys(maxSets, maxKeys);
      var model = new ArrayList<Known>();
      // The clock overflows during the run.
      long clockNanos = Long.MAX_VALUE - ContendedKeys.VALID_NANOS;
      for (int step = 0; step < 30; step++) {
        clockNanos += random.nextInt(4) == 0 ? ContendedKeys.VALID_NANOS / 2 : 0;
        long now = clockNanos;
        cases.add(model.removeIf(known -> now - known.set.endNanos() >= 0) ? "expired" : "other");
        var written = draw(random);
        var read = draw(random);
        keys.add(List.copyOf(written), List.copyOf(read), now);
        if (!read.isEmpty()
            && written.contains(read.get(0))
            && written.size() + read.size() <= maxKeys) {
          var first = read.get(0);
          for (var known : List.copyOf(model)) {
            if (known.first.equals(first)) {
              written.retainAll(known.set.written());
              read.retainAll(known.set.read());
              model.remove(known);
              cases.add("repeated");
            }
          }
          model.add(
              new Known(
                  first, new ContendedKeys.KeySet(written, read, now + ContendedKeys.VALID_NANOS)));
          if (model.size() > maxSets) {
            model.remove(0);
            cases.add("evicted");
          }
        }
        var found = new HashSet<Known>();
        for (var key : KEYS) {
          Stream.ofNullable(keys.find(key, now)).forEach(set -> found.add(new Known(key, set)));
        }
        assertThat(found).as("seed %d, step %d", seed, step).isEqualTo(Set.copyOf(model));
      }
    }
    assertThat(cases).contains("expired", "repeated", "evicted");
  }
}
