package io.concordkv.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.EtcdModel;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.MapEngine;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.PurgeStep;
import io.concordkv.mvcc.RandomMutations;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Revision;
import io.concordkv.mvcc.Span;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.testkit.Gen;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Compares the store with three others: [EtcdModel], a twin that applies mutations one by one and
/// never purges, and a store that applies [ChangeOnly] mutations.
final class MvccStoreProperty {
  private static final Span ALL = Span.prefix(Bytes.EMPTY);

  @Test
  void a_store_answers_like_etcd() {
    Gen.check(10, gen -> new Run(gen).run());
  }

  private static final class Run {
    private final Gen gen;
    private final RandomMutations draw;
    private final MapEngine engine = new MapEngine();
    private final MapEngine twinEngine = new MapEngine();
    private final MvccOptions options =
        new MvccOptions(
            7,
            3,
            5,
            16,
            MvccOptions.MAX_ANSWER_BYTES,
            4,
            2,
            50,
            MvccOptions.DEFAULT.longDeletion());
    private final EtcdModel model = new EtcdModel();
    private MvccStore store = MvccStore.open(engine, options.withLongDeletion(3));
    private MvccStore twin = MvccStore.open(twinEngine, options);
    private final MapEngine silentEngine = new MapEngine();
    private final MvccStore silent = MvccStore.open(silentEngine, options.withLongDeletion(2));

    Run(Gen gen) {
      this.gen = gen;
      draw = new RandomMutations(gen);
    }

    void run() {
      for (int round = 0; round < 140; round++) {
        var mutations = new ArrayList<Mutation>();
        for (int i = gen.below(6); i >= 0; i--) {
          mutations.add(draw.mutation(model.revision));
        }
        applyToAll(mutations);
        if (gen.below(4) == 0) {
          purgeOnce();
        }
        if (gen.below(10) == 0) {
          reopen();
        }
        for (int i = 0; i < 4; i++) {
          ranges(draw.query(model.revision));
        }
        numbers();
        if (gen.below(5) == 0) {
          hashes(gen.below((int) model.revision + 2));
        }
      }
      assertThat(engine.openViews()).isZero();
      while (purgeOnce()) {}
      hashes(0);
      onlyReadableRowsAreStored();
    }

    private void applyToAll(List<Mutation> mutations) {
      int logged = model.log.size();
      var expected = mutations.stream().map(model::apply).toList();
      var applied = apply(store, engine, mutations);
      assertThat(applied.outcomes()).isEqualTo(expected);
      sameEvents(applied.revisions(), model.log.subList(logged, model.log.size()));
      for (int i = 0; i < mutations.size(); i++) {
        var mutation = mutations.get(i);
        long answerBytes = twin.footprint(mutation).answerBytes();
        assertThat(apply(twin, twinEngine, List.of(mutation)).outcomes())
            .containsExactly(expected.get(i));
        if (expected.get(i) instanceof Outcome.Done(var result) && !readsOldRevision(mutation)) {
          assertThat(answerBytes).isGreaterThanOrEqualTo(bytes(result));
        }
      }
      var changes = mutations.stream().map(ChangeOnly::of).toList();
      assertThat(
              apply(silent, silentEngine, changes).outcomes().stream().map(Run::refusal).toList())
          .isEqualTo(expected.stream().map(Run::refusal).toList());
      assertThat(silentEngine.content()).isEqualTo(twinEngine.content());
    }

    private static @Nullable ErrorCode refusal(Outcome outcome) {
      return outcome instanceof Outcome.Rejected(var code) ? code : null;
    }

    /// Whether the operation contains a range at an explicit revision.
    private static boolean readsOldRevision(Object operation) {
      return switch (operation) {
        case Operation.Range(var query) -> query.revision() > 0;
        case Operation.GuardedCommit commit ->
            commit.success().stream().anyMatch(Run::readsOldRevision)
                || commit.failure().stream().anyMatch(Run::readsOldRevision);
        default -> false;
      };
    }

    private static long bytes(Result result) {
      return switch (result) {
        case Result.Ranged ranged -> bytes(ranged.pairs());
        case Result.Deleted deleted -> bytes(deleted.previous());
        case Result.PutDone(_, var previous) -> previous == null ? 0 : bytes(List.of(previous));
        case Result.Committed committed -> committed.results().stream().mapToLong(Run::bytes).sum();
        case Result.Compacted _, Result.Granted _, Result.Revoked _ -> 0;
      };
    }

    private static long bytes(List<KeyValue> pairs) {
      return pairs.stream()
          .mapToLong(
              pair -> RequestFootprint.PAIR_BYTES + pair.key().length() + pair.value().length())
          .sum();
    }

    /// Reads like a node: caches the pairs that were not in memory.
    private static Result.Ranged read(MvccStore store, RangeQuery query) {
      var read = store.range(query);
      var result = read.run();
      store.fillCache(read);
      store.remember(query, result);
      return result;
    }

    private static MvccStore.Applied apply(
        MvccStore store, MapEngine engine, List<Mutation> mutations) {
      var loaded =
          switch (store.prepare(mutations)) {
            case MvccStore.Prepared.Ready(var ready) -> ready;
            case MvccStore.Prepared.ToLoad(var load) -> load.get();
          };
      var batch = new WriteBatch();
      var applied = store.apply(mutations, loaded, batch);
      engine.write(batch);
      return applied;
    }

    private static void sameEvents(List<Revision> actual, List<Revision> expected) {
      assertThat(actual.stream().map(Run::withoutPrevious).toList())
          .isEqualTo(expected.stream().map(Run::withoutPrevious).toList());
      for (int i = 0; i < actual.size(); i++) {
        for (int j = 0; j < actual.get(i).events().size(); j++) {
          var previous = actual.get(i).events().get(j).previous();
          if (previous != null) {
            assertThat(previous).isEqualTo(expected.get(i).events().get(j).previous());
          }
        }
      }
    }

    private static Revision withoutPrevious(Revision revision) {
      return new Revision(
          revision.number(),
          revision.events().stream()
              .map(event -> new Event(event.kind(), event.pair(), null))
              .toList());
    }

    private void ranges(RangeQuery query) {
      var wrong = model.wrong(query);
      Object expected = wrong == null ? model.range(query) : wrong;
      assertThat(answer(() -> read(store, query))).as("%s", query).isEqualTo(expected);
      var commit =
          new Operation.GuardedCommit(List.of(), List.of(new Operation.Range(query)), List.of());
      Object committed =
          wrong == null
              ? new Result.Committed(model.revision, true, List.of(model.range(query)))
              : wrong;
      assertThat(answer(() -> store.read(commit).get())).as("%s", query).isEqualTo(committed);
    }

    private static Object answer(java.util.function.Supplier<Object> reading) {
      try {
        return reading.get();
      } catch (ConcordException e) {
        return e.code();
      }
    }

    private void numbers() {
      assertThat(store.revision()).isEqualTo(model.revision);
      assertThat(store.compactRevision()).isEqualTo(model.compacted);
      assertThat(store.leases().stream().map(lease -> lease.id()).toList())
          .isEqualTo(new ArrayList<>(model.leases.keySet()));
      for (var lease : store.leases()) {
        assertThat(store.leaseKeys(lease.id())).isEqualTo(model.leaseKeys(lease.id()));
      }
    }

    /// The next purge step, with the rows that it deletes as of the previous one.
    private @Nullable PurgeStep nextStep;

    private List<Bytes> nextRows = List.of();

    private boolean purgeOnce() {
      var step = store.purgeStep();
      if (step == null) {
        return false;
      }
      var batch = new WriteBatch();
      var found = Objects.requireNonNull(store.purge(step)).get();
      if (step.equals(nextStep)) {
        assertThat(found.deletions).as("rows found earlier for %s", step).isEqualTo(nextRows);
      }
      store.purged(found, batch);
      engine.write(batch);
      nextStep = store.purgeStep();
      nextRows =
          nextStep == null
              ? List.of()
              : Objects.requireNonNull(store.purge(nextStep)).get().deletions;
      return true;
    }

    private void reopen() {
      store = MvccStore.open(engine, options.withLongDeletion(gen.oneOf(1, 3, 5000)));
      twin = MvccStore.open(twinEngine, options);
    }

    private void hashes(long revision) {
      assertThat(answer(() -> store.hash(revision).get()))
          .isEqualTo(answer(() -> twin.hash(revision).get()));
    }

    /// After a complete purge, only readable rows are stored.
    private void onlyReadableRowsAreStored() {
      apply(store, engine, List.of(new Mutation.Compact(store.revision())));
      while (purgeOnce()) {}
      long live = model.all(ALL, model.revision).size();
      long newest = model.log.getLast().events().size();
      long tombstones =
          model.log.getLast().events().stream()
              .filter(event -> event.kind() == Event.Kind.DELETE)
              .count();
      long data = engine.content().keySet().stream().filter(key -> key.at(0) == 1).count();
      long history = engine.content().keySet().stream().filter(key -> key.at(0) == 2).count();
      assertThat(data).isEqualTo(live + tombstones);
      assertThat(history).isEqualTo(newest);
    }
  }
}
