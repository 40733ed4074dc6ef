package io.concordkv.node.intent;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.index.SpanTree;
import io.concordkv.txn.TransactionId;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// The locks of all intents of a shard. They exclude these operations of others:
///
/// | lock | on | excludes |
/// |---|---|---|
/// | shared | compared keys | writes |
/// | shared | leases of puts | the end of the lease |
/// | exclusive | written keys | writes, and linearizable reads |
///
/// In an ordered shard, a writing intent also excludes compactions from its revision on, and reads
/// of its keys at such revisions.
final class IntentLocks {
  /// All locks count.
  static final Predicate<TransactionId> NONE = _ -> false;

  private final SpanTree<Lock> keys = new SpanTree<>();
  private final TreeMap<Long, List<TransactionId>> leases = new TreeMap<>();
  private final LongFunction<List<Bytes>> leaseKeys;

  /// The intents that can write late, by their revisions.
  private final TreeMap<Long, TransactionId> lateWriters = new TreeMap<>();

  /// @param revision that of the intent
  private record Lock(TransactionId holder, boolean exclusive, long revision) {}

  /// @param leaseKeys returns the keys of a lease; none if it does not exist
  IntentLocks(LongFunction<List<Bytes>> leaseKeys) {
    this.leaseKeys = leaseKeys;
  }

  void add(Intent intent) {
    var holder = intent.transaction();
    if (intent.writesLate()) {
      lateWriters.put(intent.revision(), holder);
    }
    for (var compare : intent.part().compares()) {
      keys.add(compare.span(), new Lock(holder, false, intent.revision()));
    }
    for (var write : intent.part().success()) {
      keys.add(written(write), new Lock(holder, true, intent.revision()));
      if (write instanceof Operation.Put put && put.lease() != 0) {
        leases.computeIfAbsent(put.lease(), _ -> new ArrayList<>(1)).add(holder);
      }
    }
  }

  void remove(Intent intent) {
    var holder = intent.transaction();
    lateWriters.remove(intent.revision());
    for (var compare : intent.part().compares()) {
      keys.remove(compare.span(), new Lock(holder, false, intent.revision()));
    }
    for (var write : intent.part().success()) {
      keys.remove(written(write), new Lock(holder, true, intent.revision()));
      if (write instanceof Operation.Put put && put.lease() != 0) {
        var holders = leases.get(put.lease());
        if (holders != null && holders.remove(holder) && holders.isEmpty()) {
          leases.remove(put.lease());
        }
      }
    }
  }

  /// The keys of a put or a deletion.
  static Span written(Operation write) {
    return switch (write) {
      case Operation.Put put -> Span.of(put.key());
      case Operation.DeleteRange delete -> delete.span();
      case Operation.Range _, Operation.GuardedCommit _ ->
          throw new IllegalArgumentException("a part of a transaction has only puts and deletions");
    };
  }

  /// A transaction whose locks exclude `mutation`; null if there is none.
  ///
  /// @param ignored accepts the transactions whose locks do not count
  @Nullable TransactionId holder(Predicate<TransactionId> ignored, Mutation mutation) {
    return switch (mutation) {
      case Operation.Put put -> holder(ignored, Span.of(put.key()), true);
      case Operation.DeleteRange delete -> holder(ignored, delete.span(), true);
      case Operation.GuardedCommit commit -> holder(ignored, commit);
      case Mutation.RevokeLease(var lease) -> holderOfLease(lease);
      case Mutation.Compact(var revision) ->
          revision > beforeLateWrites() ? lateWriters.firstEntry().getValue() : null;
      case Mutation.GrantLease _ -> null;
    };
  }

  /// Both branches count: the conditions may depend on pending writes.
  private @Nullable TransactionId holder(
      Predicate<TransactionId> ignored, Operation.GuardedCommit commit) {
    for (var compare : commit.compares()) {
      var holder = holder(ignored, compare.span(), false);
      if (holder != null) {
        return holder;
      }
    }
    var holder = holder(ignored, commit.success());
    return holder == null ? holder(ignored, commit.failure()) : holder;
  }

  private @Nullable TransactionId holder(
      Predicate<TransactionId> ignored, List<Operation> operations) {
    for (var operation : operations) {
      var holder =
          switch (operation) {
            case Operation.Range(var query) -> reader(ignored, query);
            case Operation.Put put -> holder(ignored, (Mutation) put);
            case Operation.DeleteRange delete -> holder(ignored, (Mutation) delete);
            case Operation.GuardedCommit commit -> holder(ignored, commit);
          };
      if (holder != null) {
        return holder;
      }
    }
    return null;
  }

  /// A transaction whose pending writes may belong into the result of `query`, or null.
  @Nullable TransactionId reader(Predicate<TransactionId> ignored, RangeQuery query) {
    if (query.revision() <= 0) {
      return holder(ignored, query.span(), false);
    } else if (query.revision() <= beforeLateWrites()) {
      return null;
    }
    var lock =
        keys.first(
            query.span(),
            each ->
                each.exclusive && each.revision <= query.revision() && !ignored.test(each.holder));
    return lock == null ? null : lock.holder;
  }

  /// The revision before the oldest intent that can write late, or [Long#MAX_VALUE] without one.
  long beforeLateWrites() {
    return lateWriters.isEmpty() ? Long.MAX_VALUE : lateWriters.firstKey() - 1;
  }

  /// The same for the intents that write keys of `span`.
  long beforeLateWrites(Span span) {
    var revisions = LongStream.builder();
    var _ =
        keys.first(
            span,
            each -> {
              if (each.exclusive && each.revision > 0) {
                revisions.add(each.revision - 1);
              }
              return false;
            });
    return revisions.build().min().orElse(Long.MAX_VALUE);
  }

  private @Nullable TransactionId holderOfLease(long lease) {
    var holders = leases.get(lease);
    if (holders != null) {
      return holders.getFirst();
    }
    for (var key : leaseKeys.apply(lease)) {
      var holder = holder(NONE, Span.of(key), true);
      if (holder != null) {
        return holder;
      }
    }
    return null;
  }

  private @Nullable TransactionId holder(
      Predicate<TransactionId> ignored, Span span, boolean exclusive) {
    var lock =
        keys.first(span, each -> (exclusive || each.exclusive) && !ignored.test(each.holder));
    return lock == null ? null : lock.holder;
  }
}
