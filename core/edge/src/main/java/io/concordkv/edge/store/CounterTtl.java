package io.concordkv.edge.store;

import io.concordkv.base.Bytes;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.LeaseTimeToLiveRequest;
import io.concordkv.proto.etcdserverpb.LeaseTimeToLiveResponse;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;

/// Reads the remaining TTL of a counter after a rejected add, with the caller's permissions.
final class CounterTtl {
  private CounterTtl() {}

  /// Passes the seconds to `found`, rounded up. It passes 0 if the key has no lease, and after a
  /// failure or `timeoutMillis`, because the client needs the definite error more than the TTL.
  static void read(
      KeyspaceCalls request, String keyspace, Bytes key, long timeoutMillis, LongConsumer found) {
    var seconds = new CompletableFuture<Long>();
    var calls = request.separate(_ -> seconds.complete(0L));
    var _ =
        seconds
            .completeOnTimeout(0L, timeoutMillis, TimeUnit.MILLISECONDS)
            .thenAccept(found::accept);
    // A read with `keys_only` would omit the lease.
    calls.call(
        keyspace,
        ShardQueries.ONLY,
        KVGrpc.getRangeMethod(),
        RangeRequest.newBuilder().setKey(ByteStrings.of(key)).build(),
        range -> {
          long lease = range.getKvsCount() == 0 ? 0 : range.getKvs(0).getLease();
          if (lease == 0) {
            seconds.complete(0L);
          } else {
            calls.call(
                keyspace,
                ShardQueries.ONLY,
                LeaseGrpc.getLeaseTimeToLiveMethod(),
                LeaseTimeToLiveRequest.newBuilder().setID(lease).build(),
                state -> seconds.complete(roundedUp(state)));
          }
        });
  }

  /// The response has whole seconds, rounded down. A lease that has just ended has the TTL -1.
  private static long roundedUp(LeaseTimeToLiveResponse lease) {
    return Math.max(1, Math.min(lease.getTTL() + 1, lease.getGrantedTTL()));
  }
}
