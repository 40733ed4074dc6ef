package io.concordkv.client.internal.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.client.Seeds;
import io.concordkv.proto.v1.KeyRange;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// The hot keys and their groups equal those of a list in the order of their last conflicts.
final class HotKeyQueuesProperty {
  private static final List<KeyRange> KEYS =
      Stream.of("a", "b", "c", "d", "e")
          .map(name -> KeyRange.newBuilder().setKey(ByteString.copyFromUtf8(name)).build())
          .toList();

  private record Hot(KeyRange key, HotKeyQueues.Group group, long conflictNanos) {}

  private static Optional<HotKeyQueues.Group> groupOf(List<Hot> model, KeyRange key) {
    return model.stream().filter(hot -> hot.key.equals(key)).map(Hot::group).findAny();
  }

  @Test
  void keys_join_groups_and_are_forgotten_as_in_a_list() {
    var cases = new HashSet<String>();
    for (int seed : Seeds.upTo(200)) {
      var random = new Random(seed);
      int maxKeys = 1 + random.nextInt(5);
      int maxGroupKeys = 1 + random.nextInt(3);
      var clock = new AtomicLong();
      var queues = new HotKeyQueues(clock::get, maxKeys, maxGroupKeys);
      var model = new ArrayList<Hot>();
      var groups = new HashSet<HotKeyQueues.Group>();
      for (int step = 0; step < 30; step++) {
        long now = clock.addAndGet(random.nextInt(3) == 0 ? HotKeyQueues.REMEMBERED_NANOS / 2 : 0);
        if (model.removeIf(hot -> now - hot.conflictNanos >= HotKeyQueues.REMEMBERED_NANOS)) {
          cases.add("expired");
        }
        var shuffled = new ArrayList<>(KEYS);
        Collections.shuffle(shuffled, random);
        var contended = shuffled.subList(0, 1 + random.nextInt(3));
        var group = Objects.requireNonNull(queues.noteConflict(contended));
        var existing = contended.stream().flatMap(key -> groupOf(model, key).stream()).findFirst();
        assertThat(groups.add(group) ? Optional.empty() : Optional.of(group))
            .as("seed %d, step %d", seed, step)
            .isEqualTo(existing);
        for (var key : contended) {
          var own = groupOf(model, key);
          long size = model.stream().filter(hot -> hot.group.equals(group)).count();
          if (own.isPresent() || size < maxGroupKeys) {
            model.removeIf(hot -> hot.key.equals(key));
            model.add(new Hot(key, own.orElse(group), now));
          } else {
            cases.add("full group");
          }
        }
        while (model.size() > maxKeys) {
          model.remove(0);
          cases.add("evicted");
        }
        assertThat(KEYS.stream().map(key -> Optional.ofNullable(queues.awaitedGroup(key))).toList())
            .as("seed %d, step %d", seed, step)
            .isEqualTo(KEYS.stream().map(key -> groupOf(model, key)).toList());
      }
    }
    assertThat(cases).contains("expired", "full group", "evicted");
  }
}
