package io.concordkv.client.internal.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.client.Seeds;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/// A buffer delivers each message once and in order, and its cursor stays before the unread ones.
final class WatchBufferProperty {
  /// The size of an empty message in a buffer.
  private static final int UNIT_BYTES = 256;

  private record Unread(WatchResponse message, long revision) {}

  private final Set<String> cases = new HashSet<>();

  private static WatchBuffer.Cursor at(long revision) {
    return new WatchBuffer.Cursor(revision, List.of());
  }

  @Test
  void a_buffer_behaves_as_a_list_with_a_failure_at_its_end() throws InterruptedException {
    for (int seed : Seeds.upTo(200)) {
      check(seed);
    }
    assertThat(cases).contains("at the limit", "at half", "full", "failure", "closed with unread");
  }

  private void check(int seed) throws InterruptedException {
    var random = new SplittableRandom(seed);
    int maxBytes = (1 + random.nextInt(4)) * UNIT_BYTES;
    var buffer = new WatchBuffer(at(1), maxBytes);
    var unread = new ArrayList<Unread>();
    long latest = 1;
    RuntimeException failure = null;
    boolean lasting = false;
    for (int step = 0; step < 40; step++) {
      int action = random.nextInt(20);
      if (action < 10 && !lasting) {
        // Equal messages are frequent, and a fragment leaves the revision unchanged.
        var message =
            WatchResponse.newBuilder().setWatchId(random.nextBoolean() ? 0 : step).build();
        if (action > 1) {
          unread.add(new Unread(message, latest));
        }
        latest += random.nextInt(3);
        buffer.add(action > 1 ? message : null, at(latest));
      } else if (action == 10 && !lasting) {
        failure = new IllegalStateException();
        lasting = random.nextInt(4) == 0;
        buffer.fail(failure, lasting);
      } else if (!unread.isEmpty()) {
        assertThat(buffer.poll(0)).as("seed %d", seed).isSameAs(unread.remove(0).message);
      } else if (failure == null) {
        assertThat(buffer.poll(0)).as("seed %d", seed).isNull();
      } else {
        assertThatThrownBy(() -> buffer.poll(0)).as("seed %d", seed).isSameAs(failure);
        cases.add("failure");
        failure = lasting ? failure : null;
      }
      int bytes =
          unread.stream().mapToInt(each -> UNIT_BYTES + each.message.getSerializedSize()).sum();
      assertThat(List.of(buffer.cursor(), buffer.isFull(), buffer.hasRoom()))
          .as("seed %d, step %d", seed, step)
          .containsExactly(
              at(unread.isEmpty() ? latest : unread.get(0).revision),
              bytes > maxBytes,
              failure == null && 2 * bytes <= maxBytes);
      cases.add(bytes == maxBytes ? "at the limit" : 2 * bytes == maxBytes ? "at half" : "other");
      cases.add(bytes > maxBytes ? "full" : "other");
    }
    var cursor = buffer.cursor();
    var closed = new IllegalStateException();
    buffer.close(closed);
    assertThatThrownBy(() -> buffer.poll(0)).as("seed %d", seed).isSameAs(closed);
    assertThat(buffer.cursor()).as("seed %d", seed).isEqualTo(cursor);
    cases.add(unread.isEmpty() ? "other" : "closed with unread");
  }
}
