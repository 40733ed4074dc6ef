package io.concordkv.bench.kubernetes;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.grpc.Channel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.HdrHistogram.Recorder;

/// The steady requests of a cluster, until it is closed. Of 11 writes, 5 update a pod, 5 renew the
/// lease object of a node, and one creates an event. A thousand events share a lease.
final class ClusterActivity implements AutoCloseable {
  static final int WRITERS = 16;

  /// Latencies in nanoseconds.
  final Recorder updates = new Recorder(2);

  final Recorder gets = new Recorder(2);

  private final List<CompletableFuture<?>> clients = new ArrayList<>();
  private volatile boolean closed;

  /// @param rate the writes a second. A client that is late skips the writes that it has missed
  ClusterActivity(
      Channel channel,
      StoredResource pods,
      StoredResource nodes,
      List<CacheWatch> watches,
      int rate) {
    for (var resource : List.of(pods, nodes)) {
      IntStream.range(0, WRITERS)
          .forEach(own ->
              repeat(
                  rate * 5.0 / 11 / WRITERS,
                  _ ->
                      timed(
                          updates,
                          () -> resource.write(any(resource.count / WRITERS) * WRITERS + own))));
    }
    var lease = new AtomicLong();
    repeat(
        rate / 11.0,
        turn -> {
          if (turn % 1000 == 0) {
            lease.set(
                LeaseGrpc.newBlockingStub(channel)
                    .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(3660).build())
                    .getID());
          }
          var key = ByteString.copyFromUtf8("/registry/events/namespace/" + lease + "." + turn);
          var _ =
              pods.kv()
                  .put(
                      PutRequest.newBuilder()
                          .setKey(key)
                          .setValue(nodes.body(turn, 0))
                          .setLease(lease.get())
                          .build());
        });
    repeat(rate / 11.0, _ -> timed(gets, () -> pods.get(any(pods.count))));
    repeat(10, _ -> watches.forEach(CacheWatch::requestProgress));
  }

  private static int any(int bound) {
    return ThreadLocalRandom.current().nextInt(bound);
  }

  private static void timed(Recorder latencies, Runnable call) {
    long start = System.nanoTime();
    call.run();
    latencies.recordValue(System.nanoTime() - start);
  }

  private void repeat(double perSecond, IntConsumer call) {
    long period = (long) (1e9 / perSecond);
    clients.add(
        CompletableFuture.runAsync(
            () -> {
              long due = System.nanoTime() + ThreadLocalRandom.current().nextLong(period);
              for (int turn = 0; !closed; ) {
                long early = due - System.nanoTime();
                if (early > 0) {
                  LockSupport.parkNanos(Math.min(early, 50_000_000));
                } else {
                  call.accept(turn++);
                  due = Math.max(due + period, System.nanoTime());
                }
              }
            },
            Thread::startVirtualThread));
  }

  /// Throws the failure of any call.
  @Override
  public void close() {
    closed = true;
    clients.forEach(CompletableFuture::join);
  }
}
