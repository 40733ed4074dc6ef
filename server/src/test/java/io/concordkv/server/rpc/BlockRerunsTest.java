package io.concordkv.server.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.server.rpc.BlockReruns.Reader;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class BlockRerunsTest {
  private static final Reader READER = new Reader("shop/1", 7);

  private long now;
  private final BlockReruns reruns = new BlockReruns(() -> now);

  @Test
  void a_start_counts_only_for_its_connection_and_shard() {
    var others = new Reader[] {new Reader("shop/2", 7), new Reader("shop/1", 8)};
    reruns.missed(others[0]);
    reruns.missed(others[1]);
    reruns.missed(READER);
    reruns.startedAt(READER, 5);

    assertThat(reruns.mayHaveStartedAt(READER, 5)).isTrue();
    assertThat(reruns.mayHaveStartedAt(READER, 6)).isFalse();
    assertThat(others).noneMatch(each -> reruns.mayHaveStartedAt(each, 5));
  }

  @Test
  void a_slow_block_keeps_its_start_beside_many_quick_ones() {
    reruns.missed(READER);
    LongStream.range(5, 5 + 10 * BlockReruns.MAX_REVISIONS)
        .forEach(each -> reruns.startedAt(READER, each));

    assertThat(reruns.mayHaveStartedAt(READER, 5)).isTrue();
    assertThat(reruns.mayHaveStartedAt(READER, 4)).isFalse();
  }

  @Test
  void notes_end_in_time() {
    reruns.missed(READER);
    reruns.startedAt(READER, 5);
    now = BlockReruns.NOTE_NANOS + 1;
    reruns.startedAt(READER, 6);
    assertThat(reruns.mayHaveStartedAt(READER, 6)).isFalse();

    now = BlockReruns.KEEP_NANOS;
    reruns.missed(READER);
    assertThat(reruns.mayHaveStartedAt(READER, 5)).isTrue();
    now++;
    assertThat(reruns.mayHaveStartedAt(READER, 5)).isFalse();
  }

  @Test
  void all_shards_share_one_limit() {
    reruns.missed(READER);
    reruns.startedAt(READER, 5);
    IntStream.range(1, BlockReruns.MAX_READERS)
        .forEach(each -> reruns.missed(new Reader("other/" + each, 7)));
    assertThat(reruns.mayHaveStartedAt(READER, 5)).isTrue();

    reruns.missed(new Reader("last/1", 7));
    assertThat(reruns.mayHaveStartedAt(READER, 5)).isFalse();
  }

  @Test
  void only_many_failed_reads_over_some_time_prove_that_a_block_spans_shards() {
    assertThat(misses(2 * BlockReruns.MAX_MISSES)).isZero();
    now += BlockReruns.MIN_MISSING_NANOS;
    assertThat(misses(1)).isOne();

    assertThat(misses(BlockReruns.MAX_MISSES - 1)).isZero();
    now += BlockReruns.MIN_MISSING_NANOS;
    reruns.startedAt(READER, 5);
    assertThat(misses(1)).isZero();
  }

  private long misses(int count) {
    return IntStream.range(0, count).filter(_ -> reruns.missed(READER)).count();
  }
}
