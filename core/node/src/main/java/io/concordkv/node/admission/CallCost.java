package io.concordkv.node.admission;

import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.mvcc.store.RequestFootprint;
import java.util.List;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// The estimated work of a call.
///
/// @param rows the weight in admission control: 1 for each operation, each watch that gets its
///   events, each KiB that it writes, and each 4 KiB of memory that it reads
/// @param writtenBytes the size of its keys and values
/// @param released identifies the object that a [Kind#CLEANUP] frees. It is null if that is unknown
public record CallCost(Kind kind, long rows, long writtenBytes, @Nullable Object released) {
  /// The read of one key.
  public static final CallCost GET = CallCost.of(Kind.READ, 1, 0);

  /// The grant of a lease.
  public static final CallCost GRANT = CallCost.of(Kind.WRITE, 1, 0);

  private static final int WRITTEN_ROW_BYTES = 1 << 10;
  private static final int READ_ROW_BYTES = 4 << 10;

  /// Limit of a call's weight. An oversized request can have any size, and is rejected only after
  /// its admission.
  private static final long MAX_ROWS = 1 << 20;

  /// How a call is counted and admitted.
  public enum Kind {
    READ,
    WRITE,
    /// A release ([ReleaseRules]). It is never rejected, and waits only for the earlier calls of
    /// its own connection.
    CLEANUP
  }

  public CallCost {
    rows = Math.clamp(rows, 1, MAX_ROWS);
  }

  /// The cost of a call that releases no known object.
  public static CallCost of(Kind kind, long rows, long writtenBytes) {
    return new CallCost(kind, rows, writtenBytes, null);
  }

  /// This cost of `mutation`, as a [Kind#CLEANUP] exactly if it releases something in `store`.
  /// Internal.
  public CallCost classify(Mutation mutation, MvccStore store) {
    var object = ReleaseRules.released(mutation, store);
    return new CallCost(object == null ? Kind.WRITE : Kind.CLEANUP, rows, writtenBytes, object);
  }

  /// The cost of a read whose response takes `answerBytes` of memory.
  public static CallCost ofRead(long answerBytes) {
    return CallCost.of(Kind.READ, 1 + answerBytes / READ_ROW_BYTES, 0);
  }

  /// The cost of a guarded commit that only reads.
  public static CallCost ofRead(Operation.GuardedCommit commit, RequestFootprint footprint) {
    return CallCost.of(Kind.READ, operations(commit) + readRows(footprint), 0);
  }

  /// @param watches the number of watches that a change reaches at present
  public static CallCost ofWrite(Mutation mutation, RequestFootprint footprint, long watches) {
    if (!(mutation instanceof Operation operation)) {
      return mutation instanceof Mutation.GrantLease ? GRANT : CallCost.of(Kind.CLEANUP, 1, 0);
    }
    long bytes = bytes(operation);
    return CallCost.of(
        Kind.WRITE,
        operations(operation) + watches + bytes / WRITTEN_ROW_BYTES + readRows(footprint),
        bytes);
  }

  private static long readRows(RequestFootprint footprint) {
    return (footprint.answerBytes() + footprint.changeBytes()) / READ_ROW_BYTES;
  }

  private static long operations(Operation operation) {
    if (!(operation instanceof Operation.GuardedCommit commit)) {
      return 1;
    }
    return Math.max(
        sum(commit.success(), CallCost::operations), sum(commit.failure(), CallCost::operations));
  }

  private static long bytes(Operation operation) {
    return switch (operation) {
      case Operation.Put put -> (long) put.key().length() + put.value().length();
      case Operation.GuardedCommit commit ->
          Math.max(sum(commit.success(), CallCost::bytes), sum(commit.failure(), CallCost::bytes));
      case Operation.Range _, Operation.DeleteRange _ -> 0;
    };
  }

  /// The size of the keys and values that a result returns.
  static long returnedBytes(Result result) {
    return switch (result) {
      case Result.Ranged ranged -> sum(ranged.pairs(), CallCost::pairBytes);
      case Result.Committed committed -> sum(committed.results(), CallCost::returnedBytes);
      case Result.PutDone put -> pairBytes(put.previous());
      case Result.Deleted deleted -> sum(deleted.previous(), CallCost::pairBytes);
      case Result.Compacted _, Result.Granted _, Result.Revoked _ -> 0;
    };
  }

  private static long pairBytes(@Nullable KeyValue pair) {
    return pair == null ? 0 : (long) pair.key().length() + pair.value().length();
  }

  private static <T> long sum(List<T> all, ToLongFunction<T> value) {
    long sum = 0;
    for (var each : all) {
      sum += value.applyAsLong(each);
    }
    return sum;
  }
}
