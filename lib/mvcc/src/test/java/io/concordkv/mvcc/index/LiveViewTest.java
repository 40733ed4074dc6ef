package io.concordkv.mvcc.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import java.util.ArrayList;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

final class LiveViewTest {
  @Test
  void positions_follow_the_revisions_and_the_changes_within_them() {
    var index = new LiveIndex(8);
    var entries = new ArrayList<LiveEntry>();
    for (int i = 0; i < 1000; i++) {
      entries.add(
          new LiveEntry(Bytes.of("k" + i * 7919 % 1000), 1, (i / 7 + 1L) << 40, i % 7, 1, 0, 0));
    }
    entries.forEach(index::put);
    var view = index.freeze();

    assertThat(Arrays.stream(view.positionsByRevision()).mapToObj(view::entry)).isEqualTo(entries);
  }
}
