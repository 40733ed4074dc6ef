package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Addition;
import io.concordkv.mvcc.CommitObstacle;
import io.concordkv.mvcc.DeletedEvents;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.EventParts;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Revision;
import io.concordkv.mvcc.SortedKeys;
import io.concordkv.mvcc.index.LiveEntry;
import io.concordkv.mvcc.index.LiveView;
import io.concordkv.mvcc.lease.StoredLease;
import io.concordkv.mvcc.store.KeyspaceFormat.Version;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Applies a batch of mutations. Each mutation is fully checked before its first change, so a
/// rejected one changes nothing.
final class BatchEvaluation {
  private static final long MAX_TTL_SECONDS = 9_000_000_000L;

  /// A lease with keys of this total length ends with [DeletionRows], which do not copy them.
  private static final long COMPUTED_KEY_BYTES = 4 << 20;

  private final ResidentKeyspace keyspace;
  private final KeyspaceFormat format;
  private final BatchReads reads;
  private final WriteBatch batch;
  private final ArrayList<Revision> revisions = new ArrayList<>();

  /// Keys and values of the history rows, which follow the data rows in the batch: memtables insert
  /// ascending keys of one table without a search.
  private final ArrayList<Bytes> history = new ArrayList<>();

  // State of the current mutation: its revision, 0 until its first change, and its changes.
  private long main;

  /// The revision that the current mutation has brought, or 0 if it takes the next one.
  private long given;

  /// The events of the mutation that is being applied.
  private List<Event> events = new ArrayList<>(1);

  /// Whether the events get their previous pairs if those are in memory.
  boolean offersPrevious;

  /// The number of keys from which a deletion writes [DeletionRows].
  private final int computedFrom;

  BatchEvaluation(
      ResidentKeyspace keyspace,
      KeyspaceFormat format,
      BatchReads reads,
      WriteBatch batch,
      int longDeletion) {
    computedFrom = reads.tracksVersions() ? Integer.MAX_VALUE : longDeletion;
    this.keyspace = keyspace;
    this.format = format;
    this.reads = reads;
    this.batch = batch;
  }

  /// Makes room for `mutations` with one change each.
  void expect(int mutations) {
    revisions.ensureCapacity(mutations);
    history.ensureCapacity(2 * mutations);
  }

  List<Revision> revisions() {
    return revisions;
  }

  /// Completes the batch after the last mutation.
  void end() {
    for (int i = 0; i < history.size(); i += 2) {
      batch.put(history.get(i), history.get(i + 1));
    }
  }

  /// @param revision that of the mutation, or 0 if it takes the next one
  Outcome apply(Mutation mutation, long revision) {
    main = 0;
    given = revision;
    keyspace.revisions.raiseTo(given - 1);
    var outcome =
        switch (mutation) {
          case Operation.Put put -> put(put);
          case Operation.DeleteRange delete -> new Outcome.Done(delete(delete));
          case Operation.GuardedCommit commit -> commit(commit);
          case Mutation.Compact compact -> compact(compact);
          case Mutation.GrantLease grant -> grant(grant);
          case Mutation.RevokeLease revoke -> revoke(revoke);
        };
    keyspace.revisions.raiseTo(given);
    if (main != 0) {
      if (events.size() == 1 && !(events instanceof EventParts)) {
        revisions.add(new Revision(main, List.of(events.getFirst())));
        events.clear();
      } else {
        revisions.add(new Revision(main, events));
        events = new ArrayList<>(1);
      }
    }
    return outcome;
  }

  private Outcome put(Operation.Put put) {
    // A single put checks the lease first; inside a guarded commit the key is checked first.
    if (put.lease() != 0 && keyspace.leases.get(put.lease()) == null) {
      return new Outcome.Rejected(ErrorCode.LEASE_NOT_FOUND);
    }
    var before = keyspace.live.seek(put.key());
    if (before == null && (put.ignoreValue() || put.ignoreLease())) {
      return new Outcome.Rejected(ErrorCode.KEY_NOT_FOUND);
    }
    return new Outcome.Done(put(put, before));
  }

  /// @param before the result of the last search in the live index, which was for this key
  private Result.PutDone put(Operation.Put put, @Nullable LiveEntry before) {
    var previous = put.previous() && before != null ? reads.pair(before) : null;
    var value = put.value();
    if (put.ignoreValue() && before != null) {
      value = previous == null ? reads.value(before) : previous.value();
    }
    long lease = put.ignoreLease() && before != null ? before.lease() : put.lease();
    long revision = draw();
    long created = before == null ? revision : before.createRevision();
    long version = before == null ? 1 : before.version() + 1;
    // A copy for the index and the cache: the key of the request may be a slice of a large frame.
    var key = before == null ? put.key().detached() : before.key();
    var entry =
        new LiveEntry(key, created, revision, events.size(), version, lease, value.length());
    var stored = write(key, new Version(false, created, version, lease, value));
    // The value as a slice of the stored row, so that the request buffer can be released.
    var pair = entry.pair(stored.slice(stored.length() - value.length()));
    events.add(new Event(Event.Kind.PUT, pair, previous(before, previous)));
    keyspace.recent.add(pair);
    keyspace.leases.move(put.key(), before == null ? 0 : before.lease(), lease);
    if (before != null) {
      keyspace.supersede(before, revision, false);
    }
    keyspace.live.putSought(entry);
    return new Result.PutDone(revision, previous);
  }

  private Result.Deleted delete(Operation.DeleteRange delete) {
    if (keyspace.live.now().count(delete.span()) >= computedFrom) {
      return deleteMany(delete);
    }
    var entries = keyspace.live.now().entries(delete.span(), RangeArrangement.ALL);
    var previous = new ArrayList<KeyValue>();
    events = main == 0 ? new ArrayList<>(entries.size()) : events;
    for (var entry : entries) {
      var pair = delete.previous() ? reads.pair(entry) : null;
      if (pair != null) {
        previous.add(pair);
      }
      delete(entry, pair);
    }
    keyspace.live.removeAll(delete.span());
    return new Result.Deleted(keyspace.revision(), entries.size(), previous);
  }

  /// Deletes a range in a time that does not grow with the number of keys, unless the response has
  /// their pairs.
  private Result.Deleted deleteMany(Operation.DeleteRange delete) {
    var before = keyspace.live.freeze();
    var previous = new ArrayList<KeyValue>();
    if (delete.previous()) {
      before
          .entries(delete.span(), RangeArrangement.ALL)
          .forEach(entry -> previous.add(reads.pair(entry)));
    }
    var keys = before.keys(delete.span());
    keyspace.live.removeAll(delete.span());
    keyspace.leases.detachAll(delete.span());
    write(keys, before, delete.previous() ? previous : null);
    return new Result.Deleted(keyspace.revision(), keys.size(), previous);
  }

  /// Writes the deletion of `keys`, which are no longer in the live index.
  private void write(SortedKeys keys, LiveView before, @Nullable List<KeyValue> previous) {
    long revision = draw();
    var gone = before.extent().minus(keyspace.live.now().extent());
    Check.that(gone.keys() == keys.size(), "all keys of a deletion are live");
    batch.putAll(new DeletionRows(format, keys, revision, events.size(), gone.keyBytes()));
    var parts = EventParts.of(events);
    parts.append(new DeletedEvents(keys, revision, previous));
    events = parts;
    keyspace.supersede(gone, revision);
  }

  /// Writes the deletion of an entry. The caller removes it from the live index.
  private void delete(LiveEntry entry, @Nullable KeyValue previous) {
    long revision = draw();
    var _ = write(entry.key(), Version.TOMBSTONE);
    var gone = new KeyValue(entry.key(), 0, revision, 0, 0, Bytes.EMPTY);
    events.add(new Event(Event.Kind.DELETE, gone, previous(entry, previous)));
    keyspace.leases.move(entry.key(), entry.lease(), 0);
    keyspace.supersede(entry, revision, true);
  }

  /// The previous pair of an event is that before its revision; null if it is not in memory.
  ///
  /// @param read the pair of `entry`, if the result needed it
  private @Nullable KeyValue previous(@Nullable LiveEntry entry, @Nullable KeyValue read) {
    if (entry == null || entry.main() == main) {
      return null;
    }
    return read == null && offersPrevious ? keyspace.recent.find(entry) : read;
  }

  private Outcome commit(Operation.GuardedCommit commit) {
    var choice = BranchSelector.choose(commit, reads::holds);
    var wrong = check(choice);
    return wrong == null ? new Outcome.Done(run(choice)) : new Outcome.Rejected(wrong);
  }

  /// The reason why `commit` could not apply its first branch now, or null if it could. Changes
  /// nothing.
  @Nullable CommitObstacle obstacle(Operation.GuardedCommit commit) {
    for (int i = 0; i < commit.compares().size(); i++) {
      var condition = commit.compares().get(i);
      var add = Addition.of(condition);
      var obstacle = add == null ? null : new SumEvaluation(keyspace, reads).obstacle(add, i);
      if (obstacle != null) {
        return obstacle;
      } else if (!reads.holds(condition)) {
        return new CommitObstacle.FalseCondition(i);
      }
    }
    // An add to an existing key does not need its lease.
    var writes =
        Addition.hasExpiry(commit.compares(), commit.success())
            ? new SumEvaluation(keyspace, reads).withSums(commit).success()
            : commit.success();
    var wrong = check(new BranchSelector.Choice(true, writes, List.of()));
    return wrong == null ? null : new CommitObstacle.Failure(wrong);
  }

  private @Nullable ErrorCode check(BranchSelector.Choice choice) {
    int inner = 0;
    for (var operation : choice.operations()) {
      var wrong =
          switch (operation) {
            case Operation.Range range ->
                RangeArrangement.wrong(
                    range.query(), keyspace.revision(), keyspace.compactRevision);
            case Operation.Put put -> check(put);
            case Operation.DeleteRange _ -> null;
            case Operation.GuardedCommit _ -> check(choice.nested().get(inner++));
          };
      if (wrong != null) {
        return wrong;
      }
    }
    return null;
  }

  private @Nullable ErrorCode check(Operation.Put put) {
    if (put.lease() != 0 && keyspace.leases.get(put.lease()) == null) {
      return ErrorCode.LEASE_NOT_FOUND;
    }
    return (put.ignoreValue() || put.ignoreLease()) && keyspace.live.find(put.key()) == null
        ? ErrorCode.KEY_NOT_FOUND
        : null;
  }

  private Result.Committed run(BranchSelector.Choice choice) {
    var results = new ArrayList<Result>(choice.operations().size());
    int inner = 0;
    for (var operation : choice.operations()) {
      results.add(
          switch (operation) {
            case Operation.Range range -> reads.range(range.query());
            case Operation.Put put -> put(put, keyspace.live.seek(put.key()));
            case Operation.DeleteRange delete -> delete(delete);
            case Operation.GuardedCommit _ -> run(choice.nested().get(inner++));
          });
    }
    return new Result.Committed(keyspace.revision(), choice.succeeded(), results);
  }

  private Outcome compact(Mutation.Compact compact) {
    if (compact.revision() <= keyspace.compactRevision) {
      return new Outcome.Rejected(ErrorCode.COMPACTED);
    }
    if (compact.revision() > keyspace.revision()) {
      return new Outcome.Rejected(ErrorCode.FUTURE_REVISION);
    }
    keyspace.previousCompactRevision = keyspace.compactRevision;
    keyspace.compactRevision = compact.revision();
    if (keyspace.superseded != null) {
      keyspace.superseded.compact(compact.revision());
    }
    return new Outcome.Done(new Result.Compacted(keyspace.revision()));
  }

  private Outcome grant(Mutation.GrantLease grant) {
    if (grant.id() == 0) {
      return new Outcome.Rejected(ErrorCode.LEASE_NOT_FOUND);
    }
    if (grant.ttlSeconds() > MAX_TTL_SECONDS) {
      return new Outcome.Rejected(ErrorCode.LEASE_TTL_TOO_LARGE);
    }
    if (keyspace.leases.get(grant.id()) != null) {
      return new Outcome.Rejected(ErrorCode.LEASE_EXISTS);
    }
    keyspace.leases.grant(new StoredLease(grant.id(), grant.ttlSeconds()));
    batch.put(format.leaseKey(grant.id()), format.lease(grant.ttlSeconds()));
    return new Outcome.Done(
        new Result.Granted(keyspace.revision(), grant.id(), grant.ttlSeconds()));
  }

  private Outcome revoke(Mutation.RevokeLease revoke) {
    if (keyspace.leases.get(revoke.id()) == null) {
      return new Outcome.Rejected(ErrorCode.LEASE_NOT_FOUND);
    }
    var keys = keyspace.leases.keys(revoke.id());
    if (keys.size() >= computedFrom || (!reads.tracksVersions() && areLong(keys))) {
      var before = keyspace.live.freeze();
      var sorted = SortedKeys.of(keys);
      keyspace.live.removeAll(sorted);
      write(sorted, before, null);
    } else {
      for (var key : keys) {
        var entry = keyspace.live.find(key);
        if (entry != null) {
          delete(entry, null);
          keyspace.live.remove(key);
        }
      }
    }
    keyspace.leases.revoke(revoke.id());
    batch.delete(format.leaseKey(revoke.id()));
    return new Outcome.Done(new Result.Revoked(keyspace.revision()));
  }

  private static boolean areLong(List<Bytes> keys) {
    return keys.stream().mapToLong(Bytes::length).sum() >= COMPUTED_KEY_BYTES;
  }

  /// The revision of the current mutation, allocated by its first change.
  private long draw() {
    if (main == 0) {
      main = given == 0 ? keyspace.revisions.next() : given;
      keyspace.revisions.raiseTo(main);
    }
    return main;
  }

  /// Writes the next change of the current mutation. `events` holds one event for each earlier
  /// change.
  ///
  /// @return the version as stored in the engine
  private Bytes write(Bytes key, Version version) {
    int sub = events.size();
    var stored = format.version(version);
    batch.put(format.dataKey(key, main, sub), stored);
    history.add(format.historyKey(main, sub));
    history.add(key);
    reads.wrote(key, main, version);
    return stored;
  }
}
