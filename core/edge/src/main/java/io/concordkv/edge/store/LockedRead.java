package io.concordkv.edge.store;

import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.LockResponse;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.txn.TransactionRank;
import io.grpc.Status;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/// The read that a request for locks contains. It begins when the transaction has its locks. If it
/// fails, the response has no results, and the client reads again: it must learn that it has locks.
/// So this read does not wait for memory either.
public final class LockedRead {
  private final StoreGateway gateway;
  private final KeyspaceCalls calls;
  private final List<KeyRange> ranges;
  private final int operations;
  private final AssembledAnswer memory;
  private final Consumer<LockResponse> done;

  /// The response without the read, for the case that the read fails.
  private LockResponse locked = LockResponse.getDefaultInstance();

  /// Create it on the thread on which the request has arrived.
  ///
  /// @param calls creates the calls of the read from a receiver of failures
  /// @param operations maximum number of ranges in one call to a shard
  /// @param done gets the response
  public LockedRead(
      StoreGateway gateway,
      Function<Consumer<Status>, KeyspaceCalls> calls,
      List<KeyRange> ranges,
      int operations,
      AssembledAnswer memory,
      Consumer<LockResponse> done) {
    this.gateway = gateway;
    this.calls = calls.apply(_ -> done.accept(locked));
    this.ranges = ranges;
    this.operations = operations;
    this.memory = memory;
    this.done = done;
  }

  /// The transaction has its locks.
  public void start(TransactionRank rank) {
    locked = LockResponse.newBuilder().setRank(RankMessages.message(rank)).build();
    if (ranges.isEmpty()) {
      done.accept(locked);
      return;
    }
    new PointRead(
            calls,
            gateway,
            ReadRequest.newBuilder().addAllRanges(ranges).build(),
            operations,
            memory,
            read -> done.accept(locked.toBuilder().addAllResults(read.getResultsList()).build()),
            _ -> done.accept(locked))
        .start();
  }

  /// The client has ended its call.
  public void end() {
    calls.end();
  }
}
