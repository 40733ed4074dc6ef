package io.concordkv.bench.tenants;

import io.concordkv.bench.AnswerCounter;
import io.concordkv.bench.BenchCluster;
import io.concordkv.bench.ClientChannels;
import io.concordkv.bench.LoadDriver;
import io.concordkv.bench.RawMethods;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;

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
  private final List<LoadDriver> loads = new ArrayList<>();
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
    var load = LoadDriver.paced(channels, new AnswerCounter(), perSecond, this::send);
    start(load.limit((long) Math.ceil(perSecond * seconds)));
    awaitAll(LoadDriver::stopped);
    return this;
  }

  /// Keeps `calls` in flight on each connection. Returns at once.
  TimedCalls closedLoop(int calls, double seconds) {
    var load =
        LoadDriver.closed(channels, new AnswerCounter(), calls * channels.count(), 0, this::send);
    start(load);
    var _ =
        channels
            .loop()
            .schedule(load::stop, (long) (1e9 * (seconds - now())), TimeUnit.NANOSECONDS);
    return this;
  }

  private void start(LoadDriver load) {
    loads.add(load);
    channels.run(load::start);
  }

  private void send(int number, Consumer<Status> ended) {
    int connection = number % channels.count();
    double sent = now();
    var options = CallOptions.DEFAULT.withDeadlineAfter(5, TimeUnit.SECONDS);
    RawMethods.send(
        channels.get(connection).newCall(method, options),
        tenant.headers(),
        request,
        status -> {
          outcomes.add(new Outcome(connection, sent, now(), status.getCode()));
          ended.accept(status);
        });
  }

  /// Waits for the end of all calls.
  List<Outcome> await() {
    awaitAll(LoadDriver::idle);
    return List.copyOf(outcomes);
  }

  private void awaitAll(Predicate<LoadDriver> condition) {
    while (!channels.ask(() -> loads.stream().allMatch(condition))) {
      BenchCluster.pause(10);
    }
  }
}
