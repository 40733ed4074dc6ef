package io.concordkv.node.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import io.concordkv.testkit.Gen;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// A set of spans contains a span exactly if it contains each of its keys.
final class KeySetProperty {
  /// Keys at which spans begin and end: a few short texts, and their direct successors.
  private static final List<Bytes> ENDS = ends();

  /// The keys of the model. Between two ends there is another key: the successor of the lower one.
  private static final List<Bytes> KEYS =
      ENDS.stream().flatMap(end -> Stream.of(end, end.successor())).distinct().sorted().toList();

  private static List<Bytes> ends() {
    var ends = new ArrayList<Bytes>();
    for (char first = 'a'; first <= 'd'; first++) {
      for (var key : List.of("" + first, first + "a", first + "c")) {
        ends.add(Bytes.of(key));
        ends.add(Bytes.of(key).successor());
      }
    }
    return ends;
  }

  @Test
  void a_union_contains_what_its_spans_cover_together() {
    Gen.check(
        2000,
        gen -> {
          var spans = new ArrayList<Span>();
          for (int i = gen.below(5); i > 0; i--) {
            spans.add(span(gen));
          }
          var union = new KeySet(spans);
          for (int i = 0; i < 20; i++) {
            var asked = span(gen);
            boolean contained = union.contains(asked);
            if (asked.isEmpty()) {
              assertThat(contained && !contains(spans, asked.key())).isFalse();
            } else {
              assertThat(contained).as("%s of %s", asked, spans).isEqualTo(covered(spans, asked));
              var gaps = union.gaps(asked);
              assertThat(gaps.isEmpty()).isEqualTo(contained);
              assertThat(KEYS.stream().filter(key -> contains(gaps, key)).toList())
                  .isEqualTo(
                      KEYS.stream()
                          .filter(key -> asked.contains(key) && !contains(spans, key))
                          .toList());
            }
          }
        });
  }

  private static boolean covered(List<Span> spans, Span asked) {
    if (asked.single()) {
      return contains(spans, asked.key());
    }
    return KEYS.stream().filter(asked::contains).allMatch(key -> contains(spans, key))
        && (asked.upper() != null || spans.stream().anyMatch(span -> span.upper() == null));
  }

  private static boolean contains(List<Span> spans, Bytes key) {
    return spans.stream().anyMatch(span -> span.contains(key));
  }

  private static Span span(Gen gen) {
    var key = ENDS.get(gen.below(ENDS.size()));
    return switch (gen.below(6)) {
      case 0, 1 -> Span.of(key);
      case 2 -> new Span(key, Bytes.wrap(new byte[1]));
      default -> new Span(key, ENDS.get(gen.below(ENDS.size())));
    };
  }

  @Test
  void a_span_without_keys_counts_as_the_keys_between_its_bounds() {
    var union = new KeySet(List.of(new Span(Bytes.of("a"), Bytes.of("c"))));
    assertThat(union.contains(new Span(Bytes.of("b"), Bytes.of("ab")))).isTrue();
    assertThat(union.contains(new Span(Bytes.of("b"), Bytes.of("a")))).isTrue();
    assertThat(union.contains(new Span(Bytes.of("b"), Bytes.of("A")))).isFalse();
    assertThat(union.contains(new Span(Bytes.of("d"), Bytes.of("b")))).isFalse();
  }
}
