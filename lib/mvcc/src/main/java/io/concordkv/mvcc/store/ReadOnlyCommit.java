package io.concordkv.mvcc.store;

import io.concordkv.base.Check;
import io.concordkv.base.ConcordException;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.index.LiveView;
import java.util.ArrayList;
import java.util.function.Supplier;

/// A guarded commit that writes nothing, evaluated against frozen data. It holds a view of the
/// engine until it has run or is closed.
public final class ReadOnlyCommit implements Supplier<Result.Committed>, AutoCloseable {
  private final Operation.GuardedCommit commit;
  private final LiveView live;
  final VersionReader versions;
  private final long revision;
  private final long compactRevision;

  private boolean closed;

  ReadOnlyCommit(
      Operation.GuardedCommit commit,
      LiveView live,
      VersionReader versions,
      long revision,
      long compactRevision) {
    this.commit = commit;
    this.live = live;
    this.versions = versions;
    this.revision = revision;
    this.compactRevision = compactRevision;
  }

  @Override
  public Result.Committed get() {
    try (this) {
      return run(
          BranchSelector.choose(
              commit, compare -> BranchSelector.holds(compare, live, versions::value)));
    }
  }

  /// Call it in place of [#get()].
  @Override
  public void close() {
    if (!closed) {
      closed = true;
      versions.view.close();
    }
  }

  private Result.Committed run(BranchSelector.Choice choice) {
    var results = new ArrayList<Result>();
    int inner = 0;
    for (var operation : choice.operations()) {
      switch (operation) {
        case Operation.Range range -> results.add(range(range.query()));
        case Operation.GuardedCommit _ -> results.add(run(choice.nested().get(inner++)));
        case Operation.Put _ -> Check.that(false, "a read-only commit contains no put");
        case Operation.DeleteRange _ ->
            Check.that(false, "a read-only commit contains no deletion");
      }
    }
    return new Result.Committed(revision, choice.succeeded(), results);
  }

  private Result.Ranged range(RangeQuery query) {
    var wrong = RangeArrangement.wrong(query, revision, compactRevision);
    if (wrong != null) {
      throw new ConcordException(wrong);
    }
    var scan = new FrozenRange(query, revision, versions, live, null).scan();
    return RangeArrangement.arrange(query, scan.pairs(), scan.count(), revision);
  }
}
