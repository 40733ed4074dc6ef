package io.concordkv.node.keyed;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import io.concordkv.testkit.Gen;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

final class SpanUnionProperty {
  private static Bytes key(Gen gen) {
    return Bytes.of((char) ('a' + gen.below(26)) + (gen.oneIn(4) ? "\0" : ""));
  }

  private static Span span(Gen gen) {
    return switch (gen.weighted(8, 4, 1)) {
      case 0 -> Span.of(key(gen));
      case 1 -> new Span(key(gen), key(gen));
      default -> new Span(key(gen), Bytes.of("\0"));
    };
  }

  @Test
  void a_span_overlaps_the_union_if_it_overlaps_one_of_its_spans() {
    Gen.check(
        300,
        gen -> {
          var union = new SpanUnion();
          var added = new ArrayList<Span>();
          for (int i = 0; i < 10; i++) {
            added.add(span(gen));
            union.add(added.getLast());
            for (int j = 0; j < 10; j++) {
              var asked = span(gen);
              assertThat(union.overlaps(asked))
                  .as("%s in %s", asked, added)
                  .isEqualTo(added.stream().anyMatch(asked::overlaps));
            }
          }
        });
  }
}
