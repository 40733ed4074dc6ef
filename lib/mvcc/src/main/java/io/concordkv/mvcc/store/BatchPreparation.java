package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.index.LiveEntry;
import io.concordkv.mvcc.index.LiveView;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Determines which values a batch may read from the engine, and loads them.
///
/// The branches of the first mutation are known, so it loads no more than its [RequestFootprint].
/// Later mutations may get too many values, never too few: the effects of earlier ones are unknown
/// here, only the keys that they may change. So a mutation that [#needsExactState] should be first.
///
/// A compared value is not kept, only the verdict. If it is not in memory, a worker makes the plan.
public final class BatchPreparation {
  /// Limit of earlier deletions up to which conditions are evaluated in advance.
  private static final int FEW = 16;

  private final long revision;
  private final long compactRevision;
  private final LiveView live;
  private final LinkedHashMap<Compare, Boolean> verdicts = new LinkedHashMap<>();
  private final LinkedHashMap<Bytes, LiveEntry> values = new LinkedHashMap<>();

  /// The ranges at past revisions. Each is read once, with the number of its copies in the
  /// response.
  private final LinkedHashMap<RangeQuery, Integer> scans = new LinkedHashMap<>();

  private final TreeMap<Bytes, LiveEntry> base = new TreeMap<>();
  private final EarlierWrites earlier = new EarlierWrites();

  /// Whether an earlier mutation of the batch may delete keys that the plan does not know.
  private boolean clearedAnything;

  /// The number of mutations that are planned so far.
  private int earlierMutations;

  /// The present values of the first mutation if it reads ranges, whose footprint may be a guess.
  private long firstBytes;

  /// The size of the needed values, counted for each operation that needs them.
  private long neededBytes;

  /// Whether a planned read covers a range or a past revision.
  private boolean readsRanges;

  /// Whether a compared value was not in memory, which makes this plan invalid.
  private boolean undecided;

  private BatchPreparation(ResidentKeyspace keyspace, LiveView live, long revision) {
    this.revision = revision;
    compactRevision = keyspace.compactRevision;
    this.live = live;
  }

  /// Finds the stored values that `mutations` read, for [MvccStore#prepare(List, long)].
  ///
  /// @param base the revision before the first mutation. The store has no change above its own
  static MvccStore.Prepared prepare(
      MvccStore store, List<Mutation> mutations, long base, long pastBytes) {
    if (!reads(mutations)) {
      return new MvccStore.Prepared.Ready(LoadedValues.NOTHING);
    }
    var keyspace = store.keyspace;
    var onLoop = new BatchPreparation(keyspace, keyspace.live.now(), base);
    onLoop.plan(mutations, entry -> onLoop.cached(entry, keyspace.recent));
    var resident = onLoop.resident(keyspace.recent);
    if (resident != null) {
      return new MvccStore.Prepared.Ready(resident);
    }
    // Without a plan or a scan, the worker does not read the index.
    var frozen = onLoop.undecided || !onLoop.scans.isEmpty() ? keyspace.live.freeze() : onLoop.live;
    var plan = onLoop.undecided ? new BatchPreparation(keyspace, frozen, base) : onLoop;
    var view = store.engine.view();
    return new MvccStore.Prepared.ToLoad(() -> {
      try (view) {
        var versions = new VersionReader(view, store.format, pastBytes);
        if (onLoop.undecided) {
          plan.plan(mutations, versions::value);
        }
        return plan.load(versions, frozen);
      } catch (ConcordException refused) {
        if (refused.code() != ErrorCode.ANSWER_TOO_LARGE) {
          throw refused;
        }
        return LoadedValues.TOO_LARGE;
      }
    });
  }

  /// Whether `mutation` may take more memory than its footprint unless it is first in its batch.
  public static boolean needsExactState(Mutation mutation) {
    return mutation instanceof Operation operation && isInexact(operation);
  }

  private static boolean isInexact(Operation operation) {
    return switch (operation) {
      case Operation.Range(var query) -> !query.span().single() || query.revision() > 0;
      case Operation.Put put -> put.ignoreValue();
      case Operation.DeleteRange _ -> false;
      case Operation.GuardedCommit(var compares, var success, var failure) -> {
        for (var compare : compares) {
          if (compare.target() == Compare.Target.VALUE && !compare.span().single()) {
            yield true;
          }
        }
        yield isInexact(success)
            || isInexact(failure)
            || (readsInside(success) && readsInside(failure));
      }
    };
  }

  private static boolean isInexact(List<Operation> operations) {
    for (var operation : operations) {
      if (isInexact(operation)) {
        return true;
      }
    }
    return false;
  }

  /// Whether any of `mutations` reads a value. If so, the writes of the batch have to be tracked.
  static boolean reads(List<? extends Mutation> mutations) {
    for (var mutation : mutations) {
      boolean reads =
          switch (mutation) {
            case Operation.Put put -> put.previous() || put.ignoreValue();
            case Operation.DeleteRange delete -> delete.previous();
            case Operation.GuardedCommit commit -> readsInside(commit);
            case Mutation.Compact _ -> false;
            case Mutation.GrantLease _ -> false;
            case Mutation.RevokeLease _ -> false;
          };
      if (reads) {
        return true;
      }
    }
    return false;
  }

  private static boolean readsInside(Operation.GuardedCommit commit) {
    for (var compare : commit.compares()) {
      if (compare.target() == Compare.Target.VALUE || compare.target() == Compare.Target.SUM) {
        return true;
      }
    }
    return readsInside(commit.success()) || readsInside(commit.failure());
  }

  private static boolean readsInside(List<Operation> operations) {
    for (var operation : operations) {
      boolean reads =
          switch (operation) {
            case Operation.Range _ -> true;
            case Operation.Put put -> put.previous() || put.ignoreValue();
            case Operation.DeleteRange delete -> delete.previous();
            case Operation.GuardedCommit commit -> readsInside(commit);
          };
      if (reads) {
        return true;
      }
    }
    return false;
  }

  private void plan(List<Mutation> mutations, Function<LiveEntry, Bytes> stored) {
    for (var mutation : mutations) {
      int branch = earlier.deletions();
      switch (mutation) {
        case Operation.Put put -> add(put);
        case Operation.DeleteRange delete -> add(delete);
        case Operation.GuardedCommit commit when earlierMutations == 0 ->
            run(BranchSelector.choose(commit, compare -> holds(compare, stored)));
        case Operation.GuardedCommit commit -> {
          decide(commit, stored);
          run(commit);
        }
        case Mutation.RevokeLease _ -> clearedAnything = true;
        case Mutation.Compact _, Mutation.GrantLease _ -> {}
      }
      earlier.endBranch(branch);
      if (earlierMutations++ == 0 && readsRanges) {
        firstBytes = neededBytes;
      }
    }
  }

  private Bytes cached(LiveEntry entry, RecentPairs recent) {
    var pair = undecided ? null : recent.find(entry);
    undecided = pair == null;
    return pair == null ? Bytes.EMPTY : pair.value();
  }

  private boolean holds(Compare compare, Function<LiveEntry, Bytes> stored) {
    var summand = compare.target() == Compare.Target.SUM ? live.find(compare.span().key()) : null;
    if (summand != null && SumEvaluation.mayBeInteger(summand)) {
      need(summand);
    }
    boolean holds = BranchSelector.holds(compare, live, stored);
    if (compare.target() == Compare.Target.VALUE || !compare.span().single()) {
      verdicts.put(compare, holds);
    }
    return holds;
  }

  /// All needed values if they are in memory, otherwise null.
  private @Nullable LoadedValues resident(RecentPairs recent) {
    if (undecided || !scans.isEmpty() || !base.isEmpty()) {
      return null;
    }
    var found = new HashMap<Bytes, Bytes>(values.size() * 2);
    for (var entry : values.values()) {
      var pair = recent.find(entry);
      if (pair == null) {
        return null;
      }
      found.put(entry.key(), pair.value());
    }
    return new LoadedValues(revision, verdicts, found, new HashMap<>(), new TreeMap<>());
  }

  private LoadedValues load(VersionReader versions, LiveView frozen) {
    versions.count(firstBytes);
    var loaded = new HashMap<Bytes, Bytes>(values.size() * 2);
    for (var entry : values.values()) {
      loaded.put(entry.key(), versions.value(entry));
    }
    var scanned = new HashMap<RangeQuery, VersionReader.Scan>();
    scans.forEach((query, copies) -> {
      var scan = new FrozenRange(query, revision, versions, frozen, null).scan();
      versions.count((copies - 1) * RequestFootprint.bytes(scan.pairs()));
      scanned.put(query, scan);
    });
    SortedMap<Bytes, KeyValue> pairs = new TreeMap<>();
    for (var entry : base.values()) {
      pairs.put(entry.key(), entry.pair(versions.value(entry)));
    }
    return new LoadedValues(revision, verdicts, loaded, scanned, pairs);
  }

  private void add(Operation.Put put) {
    if (put.previous() || put.ignoreValue()) {
      need(live.find(put.key()));
    }
    earlier.add(put);
  }

  private void add(Operation.DeleteRange delete) {
    if (delete.previous()) {
      live.entries(delete.span(), RangeArrangement.ALL).forEach(this::need);
    }
    earlier.add(delete);
  }

  private void add(RangeQuery query) {
    readsRanges |= !query.span().single() || query.revision() > 0;
    // Each mutation creates at most one revision.
    if (RangeArrangement.wrong(query, revision + earlierMutations, compactRevision) != null) {
      return;
    }
    if (query.revision() > revision) {
      for (var entry : live.entries(query.span(), RangeArrangement.ALL)) {
        need(entry);
        base.put(entry.key(), entry);
      }
    } else if (query.revision() > 0) {
      scans.merge(query, 1, Integer::sum);
    } else if (RangeArrangement.needsValues(query) && clearedAnything) {
      live.entries(query.span(), RangeArrangement.ALL).forEach(this::need);
    } else if (RangeArrangement.needsValues(query)) {
      for (var part : earlier.parts(query, live)) {
        RangeArrangement.select(query, live, part.span(), part.limit()).forEach(this::need);
      }
    }
  }

  /// Adds the values that the conditions compare. All conditions are evaluated before the first
  /// operation.
  private void decide(Operation.GuardedCommit commit, Function<LiveEntry, Bytes> stored) {
    for (var compare : commit.compares()) {
      if (compare.target() == Compare.Target.VALUE && compare.span().single()) {
        var _ = holds(compare, stored);
      } else if (compare.target() == Compare.Target.VALUE) {
        live.entries(compare.span(), RangeArrangement.ALL).forEach(this::need);
      }
    }
    for (var operation : commit.success()) {
      if (operation instanceof Operation.GuardedCommit inner) {
        decide(inner, stored);
      }
    }
    for (var operation : commit.failure()) {
      if (operation instanceof Operation.GuardedCommit inner) {
        decide(inner, stored);
      }
    }
  }

  private void run(BranchSelector.Choice choice) {
    var nested = choice.nested().iterator();
    for (var operation : choice.operations()) {
      if (operation instanceof Operation.GuardedCommit) {
        run(nested.next());
      } else {
        run(operation);
      }
    }
  }

  private void run(Operation.GuardedCommit commit) {
    int branch = earlier.deletions();
    var succeeds = known(commit);
    if (succeeds == null || succeeds) {
      commit.success().forEach(this::run);
      earlier.endBranch(branch);
    }
    if (succeeds == null || !succeeds) {
      commit.failure().forEach(this::run);
      earlier.endBranch(branch);
    }
  }

  private void run(Operation operation) {
    switch (operation) {
      case Operation.Range range -> add(range.query());
      case Operation.Put put -> add(put);
      case Operation.DeleteRange delete -> add(delete);
      case Operation.GuardedCommit commit -> run(commit);
    }
  }

  /// Whether the conditions hold; null if that is not known yet.
  private @Nullable Boolean known(Operation.GuardedCommit commit) {
    for (var compare : commit.compares()) {
      var key = compare.span().key();
      if (compare.target() == Compare.Target.VALUE
          || !compare.span().single()
          || clearedAnything
          || earlier.deletions() > FEW
          || earlier.mayChange(key)) {
        return null;
      }
    }
    for (var compare : commit.compares()) {
      if (!BranchSelector.holds(compare, live, _ -> Bytes.EMPTY)) {
        return false;
      }
    }
    return true;
  }

  private void need(@Nullable LiveEntry entry) {
    if (entry != null) {
      values.put(entry.key(), entry);
      neededBytes += entry.valueBytes();
    }
  }
}
