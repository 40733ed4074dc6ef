package io.concordkv.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.EtcdModel;
import io.concordkv.mvcc.MapEngine;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntSupplier;
import org.junit.jupiter.api.Test;

/// A change responds like etcd, and loads no more than its footprint.
final class ChangeMemoryProperty {
  private static final int KEYS = 60;
  private static final int VALUE_BYTES = 10_000;
  private static final Span QUEUE = Span.prefix(Bytes.of("q"));

  private static final class Queue {
    final MapEngine engine = new MapEngine();
    final MvccStore store =
        MvccStore.open(
            engine, MvccOptions.DEFAULT.withPurgeBatch(10).withRecentPairs(4).withLongDeletion(9));
    final EtcdModel model = new EtcdModel();

    Queue(IntSupplier valueBytes) {
      for (int i = 0; i < KEYS; i++) {
        var _ = apply(List.of(put(i * 7 % KEYS, valueBytes.getAsInt())));
      }
    }

    LoadedValues load(List<Mutation> changes, long pastBytes) {
      return switch (store.prepare(changes, pastBytes)) {
        case MvccStore.Prepared.Ready(var ready) -> ready;
        case MvccStore.Prepared.ToLoad(var load) -> load.get();
      };
    }

    /// Returns the length of the loaded values.
    long apply(List<Mutation> changes) {
      var loaded = load(changes, Long.MAX_VALUE);
      var batch = new WriteBatch();
      assertThat(store.apply(changes, loaded, batch).outcomes())
          .isEqualTo(changes.stream().map(model::apply).toList());
      engine.write(batch);
      return loaded.valueBytes();
    }
  }

  @Test
  void a_change_loads_no_more_than_its_answer_reserves() {
    Gen.check(
        300,
        gen -> {
          var queue = new Queue(() -> gen.oneOf(1, VALUE_BYTES));
          var change = commit(gen, 2, new ArrayList<>());
          long reserved = queue.store.footprint(change).answerBytes();
          // As in a node, a read at a past revision asks for more before it loads a value.
          while (queue.load(List.of(change), reserved) == LoadedValues.TOO_LARGE) {
            reserved += VALUE_BYTES;
          }
          assertThat(queue.apply(List.of(change))).isLessThanOrEqualTo(reserved);
          var _ =
              queue.apply(
                  List.of(commit(gen, 2, new ArrayList<>()), commit(gen, 2, new ArrayList<>())));
        });
  }

  @Test
  void the_head_of_a_queue_costs_two_pairs_in_each_part_after_any_deletion() {
    for (var deleted : List.of(Span.of(key(0)), new Span(QUEUE.key(), key(40)))) {
      for (var order : RangeQuery.SortOrder.values()) {
        for (var target : List.of(RangeQuery.SortTarget.KEY, RangeQuery.SortTarget.CREATE)) {
          var queue = new Queue(() -> VALUE_BYTES);
          var head = new RangeQuery(QUEUE, 1, 0, order, target, false, false, 0, 0, 0, 0, 0);
          var pop = deleteAndRead(deleted, head);
          assertThat(queue.store.footprint(pop).answerBytes()).isLessThan(3 * VALUE_BYTES);
          assertThat(queue.apply(List.of(pop))).isEqualTo(2 * VALUE_BYTES);
        }
      }
    }
  }

  @Test
  void a_read_of_deleted_keys_ends_at_its_limit() {
    var queue = new Queue(() -> VALUE_BYTES);
    var _ = queue.apply(List.of(new Operation.DeleteRange(QUEUE, false)));
    var past = deleteAndRead(QUEUE, RangeQuery.of(QUEUE).at(KEYS));
    assertThat(queue.load(List.of(past), 9 * VALUE_BYTES)).isSameAs(LoadedValues.TOO_LARGE);
    assertThat(queue.engine.openViews()).isZero();
  }

  private static Mutation deleteAndRead(Span deleted, RangeQuery query) {
    return new Operation.GuardedCommit(
        List.of(),
        List.of(new Operation.DeleteRange(deleted, false), new Operation.Range(query)),
        List.of());
  }

  private static Operation.GuardedCommit commit(Gen gen, int depth, List<Bytes> puts) {
    var compare =
        new Compare(
            span(gen),
            gen.oneOf(Compare.Target.VALUE, Compare.Target.MOD),
            gen.oneOf(Compare.Result.values()),
            gen.below(KEYS),
            Bytes.EMPTY);
    return new Operation.GuardedCommit(
        List.of(compare), branch(gen, depth, puts), branch(gen, depth, puts));
  }

  private static List<Operation> branch(Gen gen, int depth, List<Bytes> puts) {
    var operations = new ArrayList<Operation>();
    for (int i = gen.below(5); i > 0; i--) {
      var span = span(gen);
      var put = put(gen.below(KEYS), 1);
      if (gen.oneIn(3) && puts.stream().noneMatch(span::contains)) {
        operations.add(new Operation.DeleteRange(span, gen.oneIn(10)));
      } else if (gen.oneIn(4) && !puts.contains(put.key())) {
        puts.add(put.key());
        operations.add(put);
      } else {
        operations.add(depth > 0 && gen.oneIn(3) ? commit(gen, depth - 1, puts) : read(gen));
      }
    }
    return operations;
  }

  private static Operation read(Gen gen) {
    return new Operation.Range(
        new RangeQuery(
            gen.flag() ? QUEUE : span(gen),
            1 + gen.below(3),
            gen.oneIn(6) ? KEYS + gen.oneOf(-30, 0, 1, 2) : 0,
            gen.oneOf(RangeQuery.SortOrder.values()),
            gen.flag() ? RangeQuery.SortTarget.KEY : gen.oneOf(RangeQuery.SortTarget.values()),
            gen.oneIn(8),
            gen.oneIn(8),
            0,
            gen.oneIn(6) ? gen.below(KEYS) : 0,
            0,
            0,
            0));
  }

  private static Span span(Gen gen) {
    int from = gen.below(gen.oneOf(3, KEYS));
    return gen.flag() ? Span.of(key(from)) : new Span(key(from), key(from + gen.below(30)));
  }

  private static Operation.Put put(int key, int bytes) {
    return new Operation.Put(key(key), Bytes.wrap(new byte[bytes]), 0, false, false, false);
  }

  private static Bytes key(int number) {
    return Bytes.of("q" + (100 + number));
  }
}
