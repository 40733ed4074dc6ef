package io.concordkv.node.shard;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.mvcc.PurgeStep;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.mvcc.store.PurgeRows;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Finds the rows that the next purge step deletes, before the log entry of that step arrives. The
/// search takes longer than the deletion, and no entry may wait for it.
///
/// The result depends only on the step and on rows that no other change touches. So members that
/// have not finished the search in time, and search when they apply the entry, delete the same
/// rows. On the loop.
public final class PurgeSearch {
  private final Env env;
  private final MvccStore store;
  private final CompactionHashes hashes;

  /// The step of the last search, or null.
  private @Nullable PurgeStep step;

  /// The store's era at that search.
  private long era;

  /// Whether a worker is searching.
  private boolean searching;

  /// The rows of `step`, or null until they are found.
  private @Nullable PurgeRows found;

  /// The task that waits for the running search, or null.
  private @Nullable Runnable whenFound;

  private boolean closed;

  PurgeSearch(Env env, MvccStore store, LongSupplier fileBytes, HashingLimit hashing) {
    this.env = env;
    this.store = store;
    hashes = new CompactionHashes(env, store, fileBytes, hashing);
  }

  /// The hashes of the rows before their purge.
  public CompactionHashes hashes() {
    return hashes;
  }

  /// Starts the search for the next step if there is one. Call it when no entry waits to be
  /// applied.
  void start() {
    hashes.start();
    var next = searching || closed ? null : store.purgeStep();
    if (next == null || (next.equals(step) && era == store.era())) {
      return;
    }
    step = next;
    era = store.era();
    found = null;
    var find = store.purge(next, true);
    if (find != null) {
      searching = true;
      StateReads.run(env, Lane.BACKGROUND, find, this::found, this::failed);
    }
  }

  /// Starts no other search. Call it before the engine closes.
  void close() {
    closed = true;
    hashes.close();
    whenFound = null;
  }

  private void found(PurgeRows result) {
    found = result;
    ended();
  }

  /// The search when the entry is applied fails, too. That one reports the damage.
  private void failed(CorruptionError damage) {
    ended();
  }

  private void ended() {
    searching = false;
    start();
    var then = whenFound;
    if (then != null && !searching) {
      whenFound = null;
      then.run();
    }
  }

  /// Runs `then` as soon as no search is in progress. One caller waits at a time.
  public void await(Runnable then) {
    start();
    if (searching) {
      whenFound = then;
    } else {
      then.run();
    }
  }

  /// The step to propose after [#await]: the next one of the store, with fewer rows if its keys are
  /// long. Null if none is left.
  public @Nullable PurgeStep next() {
    var known = known();
    return known == null ? store.purgeStep() : known.step();
  }

  /// The rows of the next step, if they have been found.
  private @Nullable PurgeRows known() {
    return step != null && era == store.era() && step.equals(store.purgeStep()) ? found : null;
  }

  /// Passes the rows of `wanted` to `then`: at once if they are known, else after a search. False
  /// if the step has nothing to delete.
  ///
  /// @param damaged called instead if the search meets damaged data
  boolean find(PurgeStep wanted, Consumer<PurgeRows> then, Consumer<CorruptionError> damaged) {
    var known = known();
    if (known != null && wanted.equals(known.step())) {
      found = null;
      then.accept(known);
      return true;
    }
    var find = store.purge(wanted);
    if (find == null) {
      return false;
    }
    env.reached(searching ? "purge/searched-twice" : "purge/searched-at-entry");
    StateReads.run(env, Lane.APPLY, find, then, damaged);
    return true;
  }
}
