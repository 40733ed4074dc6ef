package io.concordkv.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.CommitObstacle;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.EtcdModel;
import io.concordkv.mvcc.MapEngine;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.RandomMutations;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Repetitions;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Compares the shortcuts of a change with the plain way: computed deletions, previous pairs from
/// the cache, and the prediction of a commit, on which the vote of a participant rests.
final class StoreShortcutsProperty {
  private static final MvccOptions OPTIONS = new MvccOptions(1, 1, 5, 16).withSizes(4, 2, 50);

  @Test
  @Tag("scaled")
  void shortcuts_give_the_sizes_events_and_outcomes_of_the_plain_way() {
    var seen = new TreeSet<String>();
    Gen.check(Repetitions.of(6, 96), gen -> run(gen, seen));
    assertThat(seen)
        .containsExactly(
            "cached pair", "commit", "computed deletion", "failure", "false condition");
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
