package io.concordkv.client.internal.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.proto.v1.KeyRange;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

final class ContendedKeysTest {
  private static final KeyRange COUNTER = key("counter");

  private final ContendedKeys keys = new ContendedKeys();

  private static KeyRange key(String name) {
    return KeyRange.newBuilder().setKey(ByteString.copyFromUtf8(name)).build();
  }

  @Test
  void only_keys_that_all_conflicts_have_in_common_are_locked() {
    keys.add(List.of(COUNTER, key("1")), List.of(COUNTER, key("1")), 0);
    keys.add(List.of(COUNTER, key("2")), List.of(COUNTER, key("2")), 1);
    var found = Objects.requireNonNull(keys.find(COUNTER, 2));
    assertThat(found.written()).containsExactly(COUNTER);
    assertThat(found.read()).containsExactly(COUNTER);
  }

  @Test
  void a_common_first_key_that_is_only_read_says_nothing_about_the_others() {
    keys.add(List.of(key("1")), List.of(key("settings"), key("1")), 0);
    assertThat(keys.find(key("settings"), 1)).isNull();
  }

  @Test
  void keys_without_a_conflict_are_tried_without_locks_again() {
    keys.add(List.of(COUNTER), List.of(COUNTER), 0);
    assertThat(keys.find(COUNTER, ContendedKeys.VALID_NANOS - 1)).isNotNull();
    assertThat(keys.find(COUNTER, ContendedKeys.VALID_NANOS)).isNull();
  }
}
