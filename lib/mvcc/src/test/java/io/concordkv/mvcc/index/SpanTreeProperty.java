package io.concordkv.mvcc.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Repetitions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Compares the tree with a list after each change. A wrong highest end in a node hides ranges, so
/// a watch would miss events, or a write would pass a lock.
final class SpanTreeProperty {
  private static final int KEYS = 40;

  private record Entry(Span span, int value) {}

  @Test
  @Tag("scaled")
  void it_finds_exactly_the_ranges_with_a_key_after_each_change() {
    Gen.check(Repetitions.seeds(6, 100), SpanTreeProperty::run);
  }

  private static Bytes key(int number) {
    return Bytes.wrap(new byte[] {(byte) (number + 1)});
  }

  /// Most ranges are short, so that a single long one decides the highest end of its subtree.
  private static Span span(Gen gen) {
    int from = gen.below(KEYS);
    return switch (gen.weighted(4, 10, 3, 1)) {
      case 0 -> Span.of(key(from));
      case 1 -> new Span(key(from), key(from + gen.between(1, 3)));
      case 2 -> new Span(key(from), key(gen.below(KEYS)));
      default -> new Span(key(from), Bytes.wrap(new byte[1]));
    };
  }

  private static void run(Gen gen) {
    var tree = new SpanTree<Entry>();
    var model = new ArrayList<Entry>();
    var keys = IntStream.range(0, KEYS + 3).mapToObj(SpanTreeProperty::key).toList();
    for (int step = 0; step < 300; step++) {
      if (model.size() <= gen.below(step < 200 ? 60 : 1)) {
        model.add(new Entry(span(gen), step));
        tree.add(model.getLast().span, model.getLast());
      } else {
        var removed = gen.oneIn(10) ? new Entry(span(gen), -1) : gen.oneOf(model);
        model.remove(removed);
        tree.remove(removed.span, removed);
      }
      var asked = span(gen);
      var meeting = new TreeSet<Integer>();
      for (var key : keys) {
        var expected = model.stream().filter(entry -> entry.span.contains(key)).toList();
        var found = new ArrayList<Entry>();
        tree.find(key, found);
        found.sort(Comparator.comparingInt(Entry::value));
        if (!found.equals(expected)) {
          throw new AssertionError("the ranges of " + key + " are " + expected + ", not " + found);
        } else if (asked.contains(key)) {
          expected.forEach(entry -> meeting.add(entry.value));
        }
      }
      var visited = new TreeSet<Integer>();
      assertThat(tree.first(asked, entry -> !visited.add(entry.value))).isNull();
      assertThat(visited).isEqualTo(meeting);
      assertThat(tree.first(asked, _ -> true) == null).isEqualTo(meeting.isEmpty());
    }
  }
}
