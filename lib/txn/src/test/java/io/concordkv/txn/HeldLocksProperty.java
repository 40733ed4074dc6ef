package io.concordkv.txn;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import io.concordkv.testkit.Gen;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

/// The index of locks equals a list after each step, with few keys and ranges that touch.
final class HeldLocksProperty {
  private record Held(TransactionRank rank, Span span, boolean exclusive) {
    static Held of(HeldLocks.Lock lock) {
      return new Held(lock.owner().rank, lock.span(), lock.exclusive());
    }
  }

  private static Span span(Gen gen) {
    int first = gen.below(4);
    var key = Bytes.of("k" + first);
    return gen.flag() ? Span.of(key) : new Span(key, Bytes.of("k" + (first + gen.between(1, 2))));
  }

  @Test
  void locks_equal_those_of_a_list() {
    Gen.check(200, HeldLocksProperty::once);
  }

  private static void once(Gen gen) {
    var locks = new HeldLocks();
    var model = new HashSet<Held>();
    for (int step = 0; step < 60; step++) {
      var rank = new TransactionRank(Priority.NORMAL, 0, 1, gen.below(3));
      var wanted =
          new PartLocks(gen.list(2, HeldLocksProperty::span), gen.list(2, HeldLocksProperty::span));
      var conflicts = model.stream().filter(each -> excludes(each, rank, wanted)).toList();
      assertThat(locks.conflicts(rank, wanted).stream().map(Held::of).distinct())
          .containsExactlyInAnyOrderElementsOf(conflicts);
      var first = locks.conflict(rank, wanted);
      assertThat(first == null ? conflicts.isEmpty() : conflicts.contains(Held.of(first))).isTrue();
      assertThat(locks.covers(rank, wanted))
          .isEqualTo(
              model.stream().anyMatch(each -> each.rank.equals(rank))
                  && wanted.exclusive().stream()
                      .allMatch(span -> model.contains(new Held(rank, span, true))));

      if (gen.oneIn(4)) {
        locks.remove(rank);
        model.removeIf(each -> each.rank.equals(rank));
      } else if (first != null) {
        locks.remove(first);
        locks.remove(first);
        model.remove(Held.of(first));
      } else if (wanted.shared().size() + wanted.exclusive().size() > 0) {
        locks.add(rank, 1, wanted, step);
        wanted.shared().forEach(span -> model.add(new Held(rank, span, false)));
        wanted.exclusive().forEach(span -> model.add(new Held(rank, span, true)));
        var all = Set.copyOf(model);
        model.removeIf(
            each -> !each.exclusive && all.contains(new Held(each.rank, each.span, true)));
      }
      assertThat(locks.size()).isEqualTo(model.size());
      assertThat(locks.owners().stream().map(owner -> owner.rank))
          .containsExactlyInAnyOrderElementsOf(model.stream().map(Held::rank).distinct().toList());
    }
  }

  private static boolean excludes(Held held, TransactionRank rank, PartLocks wanted) {
    return !held.rank.equals(rank)
        && (wanted.exclusive().stream().anyMatch(held.span::overlaps)
            || (held.exclusive && wanted.shared().stream().anyMatch(held.span::overlaps)));
  }
}
