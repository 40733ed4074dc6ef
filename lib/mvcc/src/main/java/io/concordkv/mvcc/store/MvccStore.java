package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Addition;
import io.concordkv.mvcc.CommitObstacle;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.MvccOptions;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.PurgeStep;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.RangeRead;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Revision;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.index.LiveEntry;
import io.concordkv.mvcc.lease.LeasePage;
import io.concordkv.mvcc.lease.StoredLease;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// One keyspace of a shard, with the revisions of etcd.
///
/// The keyspace changes on an event loop that must never wait for the disk. Clients also read
/// values, old revisions and long ranges, which may be on disk. So the store keeps the live keys,
/// their metadata and the leases in memory, and all values and old versions in the engine.
///
/// A change takes these steps:
/// 1. [#prepare] determines which stored values the mutations read. A worker loads them if they are
///    not in memory.
/// 2. [#apply] evaluates the mutations in order. It updates the memory and adds all rows to a write
///    batch.
/// 3. The caller writes the batch to the engine, then publishes the new revisions to the watches.
///
/// A read takes two steps: [#range] checks the query on the loop and freezes the data that it
/// needs, and the returned [RangeRead] runs on any thread.
///
/// A compaction makes old revisions unreadable at once. [#purgeStep], [#purge] and [#purged] then
/// delete their rows in small steps.
///
/// An *ordered* store shares its revisions with the other shards of its keyspace. Each mutation
/// brings its revision, so there are holes. A transaction across shards can also write below the
/// newest revision. Three revisions then differ, which are otherwise equal:
///
/// | revision | meaning |
/// |---|---|
/// | [#revision()] | the highest one that was applied. It is stored, and equal on all replicas |
/// | [#readRevision()] | only pending writes can still get it or a lower one |
/// | [#resolvedRevision()] | no write can still get it or a lower one |
///
/// Invariants:
/// - A mutation that changes keys creates exactly one revision.
/// - The revisions of each key increase.
/// - Mutations have the same result on every member, whatever is in memory there.
/// - A rejected mutation changes nothing.
/// - Memory and engine agree whenever a batch has been written, except while the store reloads.
///
/// All methods are called on the loop. The returned suppliers and readings run once, on any thread.
public final class MvccStore {
  final Engine engine;
  final MvccOptions options;
  final KeyspaceFormat format;

  /// The state in memory. A reload after a snapshot replaces it.
  ResidentKeyspace keyspace;

  // Incremented when the content is replaced. Results from the old content are then invalid.
  long era;

  // Whether the content of the engine was replaced and is not in memory yet.
  private boolean reloading;

  final PurgeProgress purge = new PurgeProgress();

  /// Whether a watch wants previous key-value pairs, so that events carry those in memory.
  private boolean offersPrevious;

  /// See [#changes()].
  private long changes;

  /// Whether the revisions come from a sequencer.
  private boolean ordered;

  /// The highest revision up to which the shard is known to get no further command.
  private long horizon;

  /// The highest revision that no pending write can get, or [Long#MAX_VALUE] if none is pending.
  private long beforePending = Long.MAX_VALUE;

  /// @param withKeys is false if the rows are unchecked, and the caller will [#suspend] the store
  public MvccStore(Engine engine, MvccOptions options, boolean withKeys) {
    this.engine = engine;
    this.options = options;
    format = new KeyspaceFormat(options.keyspace(), options.shard());
    keyspace = ResidentKeyspace.read(engine, format, options, withKeys);
  }

  /// Opens the keyspace in `engine`. Blocks while it reads all keys.
  public static MvccStore open(Engine engine, MvccOptions options) {
    return new MvccStore(engine, options, true);
  }

  /// The highest applied revision.
  public long revision() {
    return keyspace.revision();
  }

  /// The newest revision for reads. The caller of a read must exclude pending writes of its keys.
  public long readRevision() {
    return Math.max(revision(), horizon);
  }

  /// The revision up to which the history is final.
  public long resolvedRevision() {
    return Math.min(readRevision(), beforePending);
  }

  /// The highest final revision that all replicas reach by their log alone.
  public long comparableRevision() {
    return Math.min(revision(), beforePending);
  }

  public boolean isOrdered() {
    return ordered;
  }

  /// Notes that the revisions come from a sequencer.
  public void joinOrder() {
    ordered = true;
  }

  /// Notes that the store has applied all commands up to `revision` that can ever take effect.
  public void extendHorizon(long revision) {
    horizon = Math.max(horizon, revision);
  }

  /// Sets the highest revision that no pending write can get. It is [Long#MAX_VALUE] without one.
  public void limitResolved(long revision) {
    beforePending = revision;
  }

  /// The number of revisions with a change since this object was created.
  public long changes() {
    return changes;
  }

  /// The last compact revision; -1 if never compacted.
  public long compactRevision() {
    return keyspace.compactRevision;
  }

  /// An upper bound for the create revisions of all deleted keys. Each key that was created after
  /// this revision still exists. Replicas may differ in it.
  public long deletedCreateRevision() {
    return keyspace.deletedCreateRevision;
  }

  /// The number of keys in `span`.
  public long count(Span span) {
    return keyspace.live.now().count(span);
  }

  /// The metadata of `key`, or null if it does not exist.
  public @Nullable LiveEntry liveEntry(Bytes key) {
    return keyspace.live.now().find(key);
  }

  /// Whether `delete` is a long deletion now, whose rows are computed when they are read.
  public boolean isLong(Operation.DeleteRange delete) {
    return count(delete.span()) >= options.longDeletion();
  }

  /// The cost of `query` in the current state. A range at an old revision may cost more.
  public RequestFootprint footprint(RangeQuery query) {
    return RequestFootprint.of(query, keyspace.live.now());
  }

  /// The cost of `mutation` if it were applied to the current state.
  public RequestFootprint footprint(Mutation mutation) {
    var cost = RequestFootprint.of(mutation, keyspace.live.now());
    // The rows of a long deletion are never in memory together.
    return mutation instanceof Operation.DeleteRange delete && isLong(delete)
        ? new RequestFootprint(cost.answerBytes(), 0, 0)
        : cost;
  }

  /// Whether the response to `mutation` is within the limit in the current state.
  public boolean answers(Mutation mutation) {
    return footprint(mutation).answerBytes() <= options.maxChangeAnswerBytes();
  }

  /// Checks the query and freezes the data that it reads. Run the reading once, on any thread.
  ///
  /// Throws [io.concordkv.base.ConcordException]: compacted, future revision, or a timeout while
  /// the store reloads.
  public RangeRead range(RangeQuery query) {
    return range(query, options.maxAnswerBytes());
  }

  /// Checks the query and freezes its data, with the errors of [#range(RangeQuery)]. The reading
  /// fails if it reads more than `mostBytes` from the engine.
  public RangeRead range(RangeQuery query, long mostBytes) {
    available();
    var wrong = RangeArrangement.wrong(query, readRevision(), compactRevision());
    if (wrong != null) {
      throw new ConcordException(wrong);
    }
    return FrozenRange.of(this, query, options.copiedKeys(), mostBytes);
  }

  /// Caches the pairs that a reading of this [#era()] has fetched, and the count for its next page.
  public void remember(RangeQuery query, Result.Ranged read) {
    if (read.more() && RangeArrangement.isInKeyOrder(query) && !query.filters()) {
      keyspace.counts.add(
          query.revision() > 0 ? query.revision() : read.revision(),
          query.span(),
          read.pairs().getLast().key(),
          read.count() - read.pairs().size());
    }
    if (!query.keysOnly() && !read.more() && read.pairs().size() <= options.copiedKeys()) {
      keyspace.remember(read.pairs());
    }
  }

  /// Fills free space in the cache with the pairs that a finished `read` has fetched.
  public void fillCache(RangeRead read) {
    if (read instanceof FrozenRange frozen) {
      frozen.versions.offerTo(keyspace);
    }
  }

  /// Fills free space in the cache with the pairs that a finished read-only commit has fetched.
  public void fillCache(ReadOnlyCommit read) {
    read.versions.offerTo(keyspace);
  }

  /// Freezes the data for a guarded commit that writes nothing (ranges and compares only). Its
  /// branch may depend on stored values, so the supplier throws the
  /// [io.concordkv.base.ConcordException].
  public Supplier<Result.Committed> read(Operation.GuardedCommit readOnly) {
    return read(readOnly, options.maxAnswerBytes());
  }

  /// Freezes the data for a guarded commit that writes nothing. The reading fails if it reads more
  /// than `mostBytes` from the engine.
  public ReadOnlyCommit read(Operation.GuardedCommit readOnly, long mostBytes) {
    available();
    return new ReadOnlyCommit(
        readOnly,
        keyspace.live.freeze(),
        new VersionReader(this, mostBytes),
        readRevision(),
        compactRevision());
  }

  /// Finds the stored values that `mutations` read. Pass each as [ChangeOnly] unless it [#answers].
  public Prepared prepare(List<Mutation> mutations) {
    return prepare(mutations, Long.MAX_VALUE);
  }

  /// @param pastBytes limit of the ranges of the first mutation, which may exceed its footprint.
  ///   Above it, the result is [LoadedValues#TOO_LARGE]
  public Prepared prepare(List<Mutation> mutations, long pastBytes) {
    return prepare(mutations, List.of(), pastBytes);
  }

  /// @param given as in [#apply(List, List, LoadedValues, WriteBatch, LongConsumer)]
  public Prepared prepare(List<Mutation> mutations, List<Long> given, long pastBytes) {
    Check.that(!reloading, "no mutation is applied while the store reloads");
    long base = given.isEmpty() ? revision() : Math.max(revision(), given.getFirst() - 1);
    return BatchPreparation.prepare(this, mutations, base, pastBytes);
  }

  /// Evaluates `mutations` in order and adds their changes to `batch`. The caller writes the batch
  /// to the engine before it calls any other method.
  public Applied apply(List<Mutation> mutations, LoadedValues loaded, WriteBatch batch) {
    return apply(mutations, List.of(), loaded, batch, _ -> {});
  }

  /// @param given the ascending revisions of the mutations, or none if each takes the next one. A
  ///   pending write may have a lower one than the store. It is alone, and reads nothing
  /// @param reached gets the revision behind each mutation
  public Applied apply(
      List<Mutation> mutations,
      List<Long> given,
      LoadedValues loaded,
      WriteBatch batch,
      LongConsumer reached) {
    Check.that(!reloading, "no mutation is applied while the store reloads");
    var before = keyspace.meta();
    keyspace.revisions.raiseTo(loaded.revision());
    var reads =
        new BatchReads(keyspace, loaded, BatchPreparation.reads(mutations), mutations.size() > 1);
    var evaluation = new BatchEvaluation(keyspace, format, reads, batch, options.longDeletion());
    evaluation.offersPrevious = offersPrevious;
    evaluation.expect(mutations.size());
    var outcomes = new ArrayList<Outcome>(mutations.size());
    for (var mutation : mutations) {
      // Earlier mutations of the batch may have made the response larger.
      boolean answered = answers(mutation);
      long revision = given.isEmpty() ? 0 : given.get(outcomes.size());
      var outcome = evaluation.apply(answered ? mutation : ChangeOnly.of(mutation), revision);
      reached.accept(revision());
      outcomes.add(
          answered || outcome instanceof Outcome.Rejected ? outcome : new Outcome.Unanswered());
    }
    evaluation.end();
    if (keyspace.compactRevision != before.compactRevision()) {
      purge.compacted();
    }
    if (!keyspace.meta().equals(before)) {
      batch.put(format.metaKey(), format.meta(keyspace.meta()));
    }
    changes += evaluation.revisions().size();
    return new Applied(outcomes, evaluation.revisions());
  }

  /// Raises the revision without a change of keys, unless it is at least `revision`.
  public void raise(long revision, WriteBatch batch) {
    if (revision > revision()) {
      keyspace.revisions.raiseTo(revision);
      batch.put(format.metaKey(), format.meta(keyspace.meta()));
    }
  }

  /// The reason why `commit` could not apply its first branch now; null if it could. Changes
  /// nothing. The branch has only puts and deletions.
  ///
  /// @param loaded from [#prepare], for this commit
  public @Nullable CommitObstacle obstacle(Operation.GuardedCommit commit, LoadedValues loaded) {
    var reads = new BatchReads(keyspace, loaded, false, false);
    return new BatchEvaluation(keyspace, format, reads, new WriteBatch(), options.longDeletion())
        .obstacle(commit);
  }

  /// Replaces each add of `commit` by the put of its sum. It requires that [#obstacle] finds none.
  public Operation.GuardedCommit withSums(Operation.GuardedCommit commit, LoadedValues loaded) {
    return Addition.isAmong(commit.compares())
        ? new SumEvaluation(keyspace, new BatchReads(keyspace, loaded, false, false))
            .withSums(commit)
        : commit;
  }

  /// The size of all readable versions and leases in bytes. A compaction reduces it at once. It
  /// includes superseded versions only since [#count()].
  public long bytes() {
    return keyspace.bytes();
  }

  /// The size of the live keys and the leases in bytes, without superseded versions.
  public long liveBytes() {
    return keyspace.liveBytes();
  }

  /// The memory of the live keys and the leases in bytes.
  public long residentBytes() {
    return keyspace.live.memoryBytes() + keyspace.leases.memoryBytes();
  }

  /// The most by which `mutation` would increase [#residentBytes()] now.
  public long residentGrowth(Mutation mutation) {
    return keyspace.growth(mutation);
  }

  /// Counts the cached pairs towards the limit of `pool`, or towards none if it is null.
  public void shareCache(RecentPairs.@Nullable Pool pool) {
    var _ = keyspace.recent.moveTo(pool);
  }

  /// Starts to count superseded versions in [#bytes()]. A worker runs the steps of the result,
  /// which finds the existing ones. Call it again after each change of [#era()].
  public SupersededScan count() {
    available();
    keyspace.superseded = new SupersededBytes();
    return new SupersededScan(engine.view(), format, compactRevision(), era);
  }

  /// Adds the versions that a complete `scan` has found.
  public void counted(SupersededScan scan) {
    if (scan.era == era && keyspace.superseded != null) {
      keyspace.superseded.addAll(scan.found);
      keyspace.superseded.compact(compactRevision());
    }
  }

  /// Freezes the keyspace for listings of keys and versions.
  public FrozenKeyspace freeze() {
    available();
    return new FrozenKeyspace(
        keyspace.live.freeze(), engine.view(), format, keyspace.meta(readRevision()));
  }

  /// Freezes the current pairs and leases for a copy in another format.
  public KeyspaceExport export() {
    available();
    return new KeyspaceExport(keyspace.live.freeze(), engine.view(), format, revision(), leases());
  }

  /// All leases in order of id.
  public List<StoredLease> leases() {
    return keyspace.leases.all();
  }

  public LeasePage leases(LeasePage.Query query) {
    return keyspace.leases.page(query);
  }

  public boolean hasLeases() {
    return keyspace.leases.size() > 0;
  }

  public @Nullable StoredLease lease(long id) {
    return keyspace.leases.get(id);
  }

  /// The keys attached to a lease, in order; none if the lease does not exist.
  public List<Bytes> leaseKeys(long id) {
    return keyspace.leases.keys(id);
  }

  /// The next step that deletes rows below the last compact revision; null once none are left.
  public @Nullable PurgeStep purgeStep() {
    return reloading ? null : purge.next(keyspace, options.purgeBatch());
  }

  /// Returns a supplier that finds the rows to delete in `step`, for a worker. The result depends
  /// only on the step and the stored rows. Null if the step belongs to another compaction, or all
  /// its rows are deleted.
  public @Nullable Supplier<PurgeRows> purge(PurgeStep step) {
    return purge(step, false);
  }

  /// Returns the search for the rows to delete in `step`, under the rules of [#purge(PurgeStep)].
  /// With `shortens`, long keys end it early: see [PurgeRows#step()].
  public @Nullable Supplier<PurgeRows> purge(PurgeStep step, boolean shortens) {
    Check.that(!reloading, "no row is purged while the store reloads");
    return purge.search(this, step, shortens);
  }

  /// Adds the deletions of a [#purge(PurgeStep)] to `batch`. Nothing may be written in between.
  public void purged(PurgeRows found, WriteBatch batch) {
    found.deletions.forEach(batch::delete);
    purge.advance(found);
    if (found.complete) {
      keyspace.purgedRevision = found.target;
      batch.put(format.metaKey(), format.meta(keyspace.meta()));
    }
  }

  /// Reads the changes from revision `from` on, in at most `limit` revisions, to keys that `wanted`
  /// accepts. Run the supplier on a worker; it calls `wanted` there.
  ///
  /// @param from at least the compact revision
  /// @param previous whether events include the pair before the change, unless that is compacted
  public Supplier<HistoryPage> history(
      long from, int limit, Predicate<Bytes> wanted, boolean previous) {
    return history(from, limit, wanted, previous, MvccOptions.MAX_ANSWER_BYTES);
  }

  /// Reads the changes from revision `from` on, under the rules of [#history(long, int, Predicate,
  /// boolean)]. The page ends before a revision whose events take more than `revisionBytes`, even
  /// if it is the first one.
  public Supplier<HistoryPage> history(
      long from, int limit, Predicate<Bytes> wanted, boolean previous, long revisionBytes) {
    var request =
        new HistoryPage.Request(
            from, limit, options.historyBytes(), wanted, previous, revisionBytes);
    var view = engine.view();
    long revision = resolvedRevision();
    long compactRevision = compactRevision();
    return () -> {
      try (view) {
        return HistoryPage.read(view, format, request, revision, compactRevision);
      }
    };
  }

  /// Reads the previous pairs of the first `events`, up to the size of one step. Run the supplier
  /// on a worker.
  public Supplier<List<Event>> withPrevious(List<Event> events) {
    var versions = new VersionReader(engine.view(), format);
    return () -> HistoryPage.previous(versions, events, options.historyBytes());
  }

  /// Whether the events of new revisions get their previous pairs if those are in memory.
  public void offerPrevious(boolean wanted) {
    offersPrevious = wanted;
  }

  /// The hash of everything readable up to `revision`, or up to the current one if that is 0. Run
  /// the supplier on a worker. Throws [io.concordkv.base.ConcordException] for a compacted or
  /// future revision.
  public Supplier<KeyspaceHash> hash(long revision) {
    available();
    var wrong =
        RangeArrangement.wrong(
            RangeQuery.of(Span.of(Bytes.EMPTY)).at(revision),
            resolvedRevision(),
            compactRevision());
    if (wrong != null) {
      throw new ConcordException(wrong);
    }
    long upTo = revision == 0 ? comparableRevision() : revision;
    return new KeyspaceHasher(engine.view(), format, compactRevision(), upTo)::finish;
  }

  /// Computes the hash that the compact revision had before its compaction. Null unless this store
  /// has applied that compaction, and no step of its purge.
  public @Nullable KeyspaceHasher hashBeforeCompaction() {
    long previous = keyspace.previousCompactRevision;
    return purge.hasAllRows()
        ? new KeyspaceHasher(engine.view(), format, previous, compactRevision())
        : null;
  }

  /// Stops all reads and changes until the end of a [#reload], so that the rows can be replaced.
  public void suspend() {
    reloading = true;
    era++;
    purge.reset();
    // Two indexes of a large keyspace do not fit into the heap.
    keyspace.live.removeAll(Span.prefix(Bytes.EMPTY));
  }

  /// Reloads the memory after the content of the engine was replaced. Run the supplier on a worker,
  /// and its result on the loop. Until then the store neither reads nor applies anything.
  public Supplier<Runnable> reload() {
    return reload(true);
  }

  /// @param withKeys as in the constructor
  public Supplier<Runnable> reload(boolean withKeys) {
    suspend();
    var view = engine.view();
    return () -> {
      try (view) {
        var read = ResidentKeyspace.read(view, format, options, withKeys);
        return () -> {
          var _ = read.recent.moveTo(keyspace.recent.moveTo(null));
          keyspace = read;
          reloading = false;
        };
      }
    };
  }

  /// Whether the content of the engine was replaced and is still being read.
  public boolean reloading() {
    return reloading;
  }

  /// Whether a [PartialCopy.Receiver] has begun and not ended.
  public boolean isIncomplete() {
    return keyspace.isIncomplete();
  }

  /// Stops or resumes the purge, for a [PartialCopy]. All replicas must do so at the same entry.
  public void keepRows(boolean keep) {
    purge.keepRows(keep);
  }

  /// A counter that grows whenever the content of the engine is replaced.
  public long era() {
    return era;
  }

  private void available() {
    if (reloading) {
      throw new ConcordException(ErrorCode.TIMEOUT, "the keyspace is being replaced by a snapshot");
    }
  }

  /// The stored values that [#apply] needs in addition to the mutations.
  public sealed interface Prepared {
    /// The values are in memory and valid until the next [#apply].
    record Ready(LoadedValues loaded) implements Prepared {}

    /// A worker has to read the values.
    record ToLoad(Supplier<LoadedValues> load) implements Prepared {}
  }

  /// The result of [#apply]: an outcome for each mutation, and the new revisions.
  public record Applied(List<Outcome> outcomes, List<Revision> revisions) {}

  /// @param compactRevision -1 if never compacted
  public record KeyspaceHash(int hash, long revision, long compactRevision) {}
}
