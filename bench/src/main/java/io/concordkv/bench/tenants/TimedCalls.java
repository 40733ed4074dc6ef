package io.concordkv.bench.tenants;

import io.concordkv.bench.BenchCluster;
import io.concordkv.bench.ClientChannels;
import io.concordkv.bench.RawMethods;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/// Sends transactions with etcdctl's deadline of 5 s, and records their outcomes. Times are in
/// seconds since its creation.
final class TimedCalls {
  record Outcome(int connection, double sent, double ended, Status.Code code) {
    boolean isOk() {
      return code == Status.Code.OK;
    }

    double millis() {
      return 1000 * (ended - sent);
    }
  }

  private final MethodDescriptor<byte[], byte[]> method = RawMethods.of(KVGrpc.getTxnMethod());
  private final Queue<Outcome> outcomes = new ConcurrentLinkedQueue<>();
  private final AtomicInteger open = new AtomicInteger();
  private final long startNanos = System.nanoTime();
  private final ClientChannels channels;
  private final BenchTenant tenant;
  private final byte[] request;

  /// @param puts the size of each transaction
  TimedCalls(ClientChannels channels, BenchTenant tenant, int puts) {
    this.channels = channels;
    this.tenant = tenant;
    request = tenant.puts("timed", 0, puts, 16).toByteArray();
  }

  private double now() {
    return (System.nanoTime() - startNanos) / 1e9;
  }

  /// Sends at a fixed rate on all connections, whatever the responses are. Blocks.
  TimedCalls openLoop(double perSecond, double seconds) {
    double first = now();
    for (int i = 0; i < perSecond * seconds; i++) {
      LockSupport.parkNanos((long) (1e9 * (first + i / perSecond - now())));
      send(i % channels.count(), 0);
    }
    return this;
  }

  /// Keeps `calls` in flight on each connection. Returns at once.
  TimedCalls closedLoop(int calls, double seconds) {
    for (int i = 0; i < calls * channels.count(); i++) {
      send(i % channels.count(), seconds);
    }
    return this;
  }

  private void send(int connection, double repeatUntil) {
    double sent = now();
    open.incrementAndGet();
    var call =
        channels
            .get(connection)
            .newCall(method, CallOptions.DEFAULT.withDeadlineAfter(5, TimeUnit.SECONDS));
    call.start(
        new ClientCall.Listener<byte[]>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            outcomes.add(new Outcome(connection, sent, now(), status.getCode()));
            if (now() < repeatUntil) {
              send(connection, repeatUntil);
            }
            open.decrementAndGet();
          }
        },
        tenant.headers());
    call.request(1);
    call.sendMessage(request);
    call.halfClose();
  }

  /// Waits for the end of all calls.
  List<Outcome> await() {
    while (open.get() > 0) {
      BenchCluster.pause(10);
    }
    return List.copyOf(outcomes);
  }
}
