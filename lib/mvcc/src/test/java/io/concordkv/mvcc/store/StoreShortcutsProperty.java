package io.concordkv.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.mvcc.CommitObstacle;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.EtcdModel;
import io.concordkv.mvcc.MapEngine;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.RandomMutations;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.SortedKeys;
import io.concordkv.mvcc.Span;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Repetitions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Compares the shortcuts of a change with the plain way: computed deletions, previous pairs from
/// the cache, and the prediction of a commit, on which the vote of a participant rests.
final class StoreShortcutsProperty {
  private static final MvccOptions OPTIONS =
      MvccOptions.DEFAULT.withPurgeBatch(5).withRecentPairs(16).withSizes(4, 2, 50);

  @Test
  @Tag("scaled")
  void shortcuts_give_the_sizes_events_and_outcomes_of_the_plain_way() {
    var seen = new TreeSet<String>();
    Gen.check(Repetitions.of(6, 96), gen -> run(gen, seen));
    assertThat(seen)
        .containsExactly(
            "cached pair", "commit", "computed deletion", "failure", "false condition");
  }

  /// Such commits bypass the log. The quota relies on the predicted growth.
  @Test
  void read_only_commits_equal_the_model_and_no_change_grows_more_than_predicted() {
    Gen.check(
        10,
        gen -> {
          var draw = new RandomMutations(gen);
          var model = new EtcdModel();
          var opened = Opened.with(OPTIONS);
          for (int step = 0; step < 200; step++) {
            var mutation = draw.mutation(model.revision);
            long limit = opened.store.residentBytes() + opened.store.residentGrowth(mutation);
            assertThat(opened.apply(mutation).outcomes()).containsExactly(model.apply(mutation));
            assertThat(opened.store.residentBytes()).as("%s", mutation).isLessThanOrEqualTo(limit);

            var commit = draw.readOnly(model.revision);
            Outcome read;
            try {
              read = new Outcome.Done(opened.store.read(commit).get());
            } catch (ConcordException refused) {
              read = new Outcome.Rejected(refused.code());
            }
            assertThat(read).as("%s", commit).isEqualTo(model.apply(commit));
          }
        });
  }

  @Test
  void a_computed_deletion_finds_exactly_its_own_rows() {
    var format = new KeyspaceFormat(1, 1);
    var keys = Stream.of("a", "bb", "c").map(Bytes::of).toList();
    var rows = new DeletionRows(format, SortedKeys.of(keys), 7, 2, 4);
    var own = LongStream.range(0, rows.size()).mapToObj(rows::key).toList();
    var stored = new ArrayList<>(List.of(format.metaKey()));
    for (int main = 6; main <= 8; main++) {
      for (int sub = 0; sub <= 6; sub++) {
        stored.add(format.historyKey(main, sub));
        for (var key : keys) {
          stored.add(format.dataKey(key, main, sub));
        }
      }
    }
    assertThat(stored).containsAll(own).allMatch(key -> rows.find(key) == own.indexOf(key));
    assertThat(rows.bytes())
        .isEqualTo(
            LongStream.range(0, rows.size())
                .map(at -> rows.key(at).length() + (long) rows.value(at).length())
                .sum());
  }

  /// Few keys have many versions, also two in one revision. A purge skips over them. A complete
  /// purge leaves only the rows that a read or a watch needs.
  @Test
  @Tag("scaled")
  void no_step_of_a_purge_changes_the_readable_history() {
    Gen.check(Repetitions.seeds(12, 100), StoreShortcutsProperty::purge);
  }

  private static void purge(Gen gen) {
    var options = MvccOptions.DEFAULT.withPurgeBatch(gen.between(1, 9)).withRecentPairs(16);
    var purged = Opened.with(options);
    var kept = Opened.with(options);
    for (int step = 0; step < 150; step++) {
      var key = Bytes.of("k" + gen.below(3));
      var put = new Operation.Put(key, Bytes.of("v" + step), 0, false, false, false);
      var delete = new Operation.DeleteRange(Span.of(key), false);
      Mutation change =
          switch (gen.weighted(4, 2, 3, 2)) {
            case 0 -> put;
            case 1 -> delete;
            case 2 ->
                new Operation.GuardedCommit(
                    List.of(), gen.<Operation>list(4, _ -> gen.flag() ? put : delete), List.of());
            default -> new Mutation.Compact(Math.max(1, kept.store.revision() - gen.below(4)));
          };
      assertThat(purged.apply(change).outcomes()).isEqualTo(kept.apply(change).outcomes());
      var next = purged.store.purgeStep();
      if (next != null) {
        var batch = new WriteBatch();
        purged.store.purged(Objects.requireNonNull(purged.store.purge(next)).get(), batch);
        purged.engine.write(batch);
        assertThat(readable(purged.store)).isEqualTo(readable(kept.store));
        if (purged.store.purgeStep() == null) {
          assertThat(rows(purged.engine)).isEqualTo(needed(kept, next.target()));
        }
      }
    }
  }

  /// The keys of all versions and history rows.
  private static List<Bytes> rows(MapEngine engine) {
    var rows = new ArrayList<Bytes>();
    try (var view = engine.view();
        var cursor = view.scan(KeyRange.ALL, Order.ASCENDING)) {
      while (cursor.next()) {
        int table = KeyspaceFormat.table(cursor.key());
        if (table == KeyspaceFormat.DATA || table == KeyspaceFormat.HISTORY) {
          rows.add(cursor.key());
        }
      }
    }
    return rows;
  }

  /// The rows from `target` on, and the versions that a read at `target` returns.
  private static List<Bytes> needed(Opened unpurged, long target) {
    var query = RangeQuery.of(Span.prefix(Bytes.EMPTY)).at(target);
    var visible = new TreeMap<Bytes, Long>();
    unpurged
        .store
        .range(query)
        .run()
        .pairs()
        .forEach(pair -> visible.put(pair.key(), pair.modRevision()));
    var format = unpurged.store.format;
    var needed = new ArrayList<Bytes>();
    for (var row : rows(unpurged.engine)) {
      if (KeyspaceFormat.table(row) == KeyspaceFormat.HISTORY) {
        if (format.readHistoryKey(row).main() >= target) {
          needed.add(row);
        }
        continue;
      }
      // The versions of a key are stored newest first.
      var at = format.readDataKey(row);
      if (visible.remove(at.key(), at.main()) || at.main() >= target) {
        needed.add(row);
      }
    }
    return needed;
  }

  /// The leader shortens a step, and the followers repeat the shortened one from the log.
  @Test
  void a_step_that_long_keys_shorten_deletes_the_same_rows_on_each_replica() {
    var opened = Opened.with(MvccOptions.DEFAULT.withPurgeBatch(100).withRecentPairs(16));
    for (int i = 0; i < 10; i++) {
      var key = Bytes.of("k" + i % 3).plus(Bytes.wrap(new byte[300 << 10]));
      var _ = opened.apply(new Operation.Put(key, Bytes.EMPTY, 0, false, false, false));
    }
    var _ = opened.apply(new Mutation.Compact(opened.store.revision()));
    var lengths = new ArrayList<Integer>();
    for (var next = opened.store.purgeStep(); next != null; next = opened.store.purgeStep()) {
      var found = Objects.requireNonNull(opened.store.purge(next, true)).get();
      var repeated = Objects.requireNonNull(opened.store.purge(found.step())).get();
      assertThat(repeated.deletions).isEqualTo(found.deletions);
      assertThat(repeated.isComplete()).isEqualTo(found.isComplete());
      lengths.add(found.step().rows());
      var batch = new WriteBatch();
      opened.store.purged(found, batch);
      opened.engine.write(batch);
      assertThat(found.isComplete()).isEqualTo(opened.store.purgeStep() == null);
    }
    assertThat(lengths).containsExactly(4, 4, 100);
  }

  private static List<Object> readable(MvccStore store) {
    long oldest = store.compactRevision();
    return List.of(
        store.range(RangeQuery.of(Span.prefix(Bytes.EMPTY)).at(oldest)).run(),
        store.history(oldest, 1000, _ -> true, false).get(),
        store.hash(0).get());
  }

  private record Opened(MvccStore store, MapEngine engine) {
    static Opened with(MvccOptions options) {
      var engine = new MapEngine();
      var store = MvccStore.open(engine, options);
      store.offerPrevious(true);
      // An empty store has no superseded versions to find.
      var _ = store.count();
      return new Opened(store, engine);
    }

    LoadedValues load(Mutation mutation) {
      return switch (store.prepare(List.of(mutation))) {
        case MvccStore.Prepared.Ready(var ready) -> ready;
        case MvccStore.Prepared.ToLoad(var load) -> load.get();
      };
    }

    MvccStore.Applied apply(Mutation mutation) {
      var batch = new WriteBatch();
      var applied = store.apply(List.of(mutation), load(mutation), batch);
      engine.write(batch);
      return applied;
    }
  }

  private static void run(Gen gen, Set<String> seen) {
    var draw = new RandomMutations(gen);
    var model = new EtcdModel();
    var plain = Opened.with(OPTIONS);
    var computed = Opened.with(OPTIONS.withLongDeletion(2));
    for (int step = 0; step < 300; step++) {
      var mutation = gen.oneIn(4) ? part(gen, draw) : draw.mutation(model.revision);
      var expected = model.apply(mutation);
      if (mutation instanceof Operation.GuardedCommit commit && isPart(commit)) {
        seen.add(checkObstacle(plain.store.obstacle(commit, plain.load(commit)), expected));
      } else if (mutation instanceof Operation.DeleteRange delete
          && computed.store.isLong(delete)) {
        seen.add("computed deletion");
      }
      assertThat(computed.apply(mutation).outcomes()).containsExactly(expected);
      for (var revision : plain.apply(mutation).revisions()) {
        for (int i = 0; i < revision.events().size(); i++) {
          var event = revision.events().get(i);
          if (event.previous() != null) {
            assertThat(event).isEqualTo(model.log.getLast().events().get(i));
            if (mutation instanceof Operation.Put put && !put.previous()) {
              seen.add("cached pair");
            }
          }
        }
      }
      assertThat(computed.store.bytes()).isEqualTo(plain.store.bytes());
      assertThat(computed.store.liveBytes()).isEqualTo(plain.store.liveBytes());
    }
  }

  private static Operation.GuardedCommit part(Gen gen, RandomMutations draw) {
    var compares =
        gen.list(
            2,
            _ ->
                new Compare(
                    Span.of(draw.key()),
                    Compare.Target.VERSION,
                    Compare.Result.EQUAL,
                    0,
                    Bytes.EMPTY));
    return new Operation.GuardedCommit(compares, List.of(draw.put()), List.of());
  }

  private static boolean isPart(Operation.GuardedCommit commit) {
    return commit.failure().isEmpty()
        && commit.success().stream().allMatch(Operation.Put.class::isInstance);
  }

  /// Returns the kind of the outcome.
  private static String checkObstacle(@Nullable CommitObstacle obstacle, Outcome outcome) {
    if (outcome instanceof Outcome.Rejected(var code)) {
      assertThat(obstacle).isEqualTo(new CommitObstacle.Failure(code));
      return "failure";
    } else if (outcome instanceof Outcome.Done(Result.Committed done) && done.succeeded()) {
      assertThat(obstacle).isNull();
      return "commit";
    }
    assertThat(obstacle).isInstanceOf(CommitObstacle.FalseCondition.class);
    return "false condition";
  }
}
