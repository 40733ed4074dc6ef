package io.concordkv.client;

import io.concordkv.client.failure.RetryBackoff;
import io.concordkv.client.transaction.StoreCalls;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.CommitResponse;
import io.concordkv.proto.v1.LockRequest;
import io.concordkv.proto.v1.LockResponse;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.ReadResponse;
import io.concordkv.proto.v1.TransactionRank;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// The requests of a transaction. After `TOO_MANY_REQUESTS`, each is repeated with a backoff until
/// its timeout, so that the work of the block is not lost.
record OverloadRetries(StoreClient store, Duration timeout) implements StoreCalls {
  static <A> A send(Duration timeout, Supplier<A> request) {
    long startNanos = System.nanoTime();
    for (int retries = 0; ; retries++) {
      try {
        return request.get();
      } catch (ClientException.Rejected refused) {
        long pause = RetryBackoff.millis(retries);
        long spent = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
        if (!refused.errorName().equals("TOO_MANY_REQUESTS")
            || spent + pause > timeout.toMillis()) {
          throw refused;
        }
        CallRouter.pause(pause);
      }
    }
  }

  @Override
  public ReadResponse read(ReadRequest request) {
    return send(timeout, () -> store.read(request));
  }

  @Override
  public CommitResponse commit(CommitRequest request) {
    return send(timeout, () -> store.commit(request));
  }

  CommitResponse commitWithoutLocks(CommitRequest request) {
    return send(timeout, () -> store.commit(request, 0));
  }

  @Override
  public LockResponse lock(LockRequest request) {
    return send(timeout, () -> store.lock(request));
  }

  @Override
  public void release(TransactionRank rank) {
    store.release(rank);
  }

  @Override
  public boolean isLockFailure(RuntimeException failure) {
    return store.isLockFailure(failure);
  }

  @Override
  public boolean isConflict(RuntimeException failure) {
    return store.isConflict(failure);
  }
}
