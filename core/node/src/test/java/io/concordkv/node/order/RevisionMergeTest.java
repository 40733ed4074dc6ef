package io.concordkv.node.order;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class RevisionMergeTest {
  private static final List<Long> SHARDS = List.of(0L, 1L, 2L);
  private static final long LAST = 60;

  private record Event(long revision, long shard) {}

  @Test
  void any_arrival_of_the_events_gives_their_order_and_whole_revisions() {
    for (int seed = 0; seed < 200; seed++) {
      var random = new Random(seed);
      var all =
          LongStream.rangeClosed(1, LAST)
              .boxed()
              .flatMap(revision ->
                  SHARDS.stream()
                      .filter(_ -> random.nextInt(3) == 0)
                      .map(shard -> new Event(revision, shard)))
              .toList();
      var merge = new RevisionMerge<>(SHARDS, 0, Event::revision);
      var taken = new ArrayList<Event>();

      while (merge.complete() < LAST) {
        long shard = random.nextInt(SHARDS.size());
        long from = merge.position(shard);
        long to = Math.min(LAST, from + random.nextInt(8));
        merge.add(
            shard,
            all.stream()
                .filter(
                    event -> event.shard == shard && event.revision > from && event.revision <= to)
                .toList(),
            to);
        long limit = merge.complete() + random.nextInt(-3, 4);
        taken.addAll(merge.take(limit));
        long through =
            Math.max(
                taken.isEmpty() ? 0 : taken.getLast().revision, Math.min(limit, merge.complete()));
        assertThat(taken)
            .isEqualTo(all.stream().filter(event -> event.revision <= through).toList());
        assertThat(through)
            .isLessThanOrEqualTo(
                Math.min(merge.position(0), Math.min(merge.position(1), merge.position(2))));
      }

      taken.addAll(merge.take(Long.MAX_VALUE));
      assertThat(taken).isEqualTo(all);
      assertThat(merge.newest()).isZero();
    }
  }
}
