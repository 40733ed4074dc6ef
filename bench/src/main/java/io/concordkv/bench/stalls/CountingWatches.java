package io.concordkv.bench.stalls;

import com.google.protobuf.ByteString;
import io.concordkv.bench.BenchCluster;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// A stream with many watches. It counts their events and ends with the connections of the store.
final class CountingWatches implements StreamObserver<WatchResponse> {
  private static final long LIMIT_SECONDS = 120;

  private final AtomicLong created = new AtomicLong();
  private final AtomicLong events = new AtomicLong();

  /// A watch of all keys with `prefix`.
  static CountingWatches ofRange(MeasuredStore store, String prefix) {
    return open(store, 1, 0, _ -> ByteString.copyFromUtf8(prefix + "/"), MeasuredStore.end(prefix));
  }

  /// A watch for each of the first `size` keys, from a revision on; 0: from now on.
  static CountingWatches ofKeys(MeasuredStore store, String prefix, int size, long revision) {
    return open(store, size, revision, i -> MeasuredStore.key(prefix, i), ByteString.EMPTY);
  }

  private static CountingWatches open(
      MeasuredStore store,
      int size,
      long revision,
      java.util.function.IntFunction<ByteString> key,
      ByteString end) {
    var watchers = new CountingWatches();
    var requests = WatchGrpc.newStub(store.channels().get(0)).watch(watchers);
    for (int i = 0; i < size; i++) {
      requests.onNext(
          WatchRequest.newBuilder()
              .setCreateRequest(
                  WatchCreateRequest.newBuilder()
                      .setKey(key.apply(i))
                      .setRangeEnd(end)
                      .setStartRevision(revision))
              .build());
    }
    await(watchers.created, size);
    return watchers;
  }

  void awaitEvents(long expected) {
    await(events, expected);
  }

  private static void await(AtomicLong counter, long expected) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(LIMIT_SECONDS);
    while (counter.get() < expected) {
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException(
            "after " + LIMIT_SECONDS + " s, " + counter + " of " + expected + " watches answered");
      }
      BenchCluster.pause(1);
    }
  }

  @Override
  public void onNext(WatchResponse answer) {
    events.addAndGet(answer.getEventsCount());
    created.addAndGet(answer.getCreated() ? 1 : 0);
  }

  @Override
  public void onError(Throwable end) {
    // The connections are closed.
  }

  @Override
  public void onCompleted() {
    // The server ends no stream.
  }
}
