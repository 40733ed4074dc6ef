package io.concordkv.mvcc.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import io.concordkv.testkit.Gen;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// Several lists read pages at two revisions. A count may be forgotten, but never be wrong.
final class RemainingCountsProperty {
  private static final int KEYS = 12;

  @Test
  void each_known_count_is_that_of_its_span_and_revision() {
    Gen.check(50, RemainingCountsProperty::once);
  }

  private static void once(Gen gen) {
    // Only a few long keys fit.
    var prefix = "p".repeat(gen.oneOf(1, 3000));
    var keys =
        IntStream.rangeClosed(0, KEYS).mapToObj(i -> Bytes.of(prefix + (char) ('a' + i))).toList();
    var counts = new RemainingCounts();
    for (int step = 0; step < 100; step++) {
      long revision = gen.between(1, 2);
      int end = gen.between(KEYS - 1, KEYS);
      int first = gen.between(1, end - 2);
      var span = new Span(keys.get(first - 1).successor(), keys.get(end));
      var known = counts.find(revision, span);
      if (known != null) {
        assertThat(known.span().end()).isEqualTo(span.end());
        assertThat(known.span().key()).isLessThanOrEqualTo(span.key());
        assertThat(known.count()).isEqualTo(count(keys, known.span(), revision));
      }
      var last = keys.get(gen.between(first, end - 2));
      var rest = new Span(last.successor(), span.end());
      long count = count(keys, rest, revision);
      counts.add(revision, span, last, count);
      assertThat(counts.find(revision, rest))
          .isEqualTo(new RemainingCounts.Known(revision, rest, count));
    }
  }

  /// The revisions have different counts.
  private static long count(List<Bytes> keys, Span span, long revision) {
    return revision * keys.stream().filter(span::contains).count();
  }
}
