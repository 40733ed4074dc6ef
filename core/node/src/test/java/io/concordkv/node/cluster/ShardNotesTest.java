package io.concordkv.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class ShardNotesTest {
  private long newest;

  @Test
  void notes_of_dropped_shards_do_not_accumulate() {
    var notes = new ShardNotes<String>(shard -> shard != 1 && shard < newest);
    for (newest = 1; newest <= 1000; newest++) {
      notes.put(newest, "note");
    }

    assertThat(LongStream.rangeClosed(1, 1000).filter(shard -> notes.get(shard) != null))
        .contains(1L, 1000L)
        .hasSizeLessThanOrEqualTo(4);
  }
}
