package io.concordkv.bench;

import com.google.protobuf.ByteString;
import io.concordkv.bench.process.ServerCpu;
import io.concordkv.bench.report.Medians;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.function.ObjDoubleConsumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// One round of the [ProductionBench]: the loads, in sequence, on one new cluster. A failed call
/// fails the run.
final class ProductionRun {
  enum Step {
    START,
    PUTS,
    PACED,
    LISTS,
    CLIENTS,
    WATCHES,
    RESTART;

    /// Parses names such as `lists,watches`. An empty text selects all steps.
    static Set<Step> parse(String names) {
      var all = EnumSet.allOf(Step.class);
      try {
        return names.isEmpty()
            ? all
            : EnumSet.copyOf(
                Stream.of(names.split(",", -1))
                    .map(name -> valueOf(name.strip().toUpperCase(Locale.ROOT)))
                    .toList());
      } catch (IllegalArgumentException unknown) {
        throw new IllegalArgumentException(
            "STEPS must be some of " + all.toString().toLowerCase(Locale.ROOT), unknown);
      }
    }
  }

  private static final int KEYS = 5000;
  private static final int VALUE_BYTES = 2048;
  private static final int CONNECTIONS = 12;
  private static final int RATE = 200;
  private static final long RESTART_MILLIS = 12_000;
  private static final Duration TIMEOUT = Duration.ofMinutes(10);
  private static final RangeRequest ALL =
      RangeRequest.newBuilder().setKey(key(0)).setRangeEnd(key(KEYS)).build();

  private final BenchCluster cluster;
  private final ClientChannels channels;
  private final ObjDoubleConsumer<String> report;
  private final SplittableRandom random = new SplittableRandom(1);
  private int written;

  private ProductionRun(
      BenchCluster cluster, ClientChannels channels, ObjDoubleConsumer<String> report) {
    this.cluster = cluster;
    this.channels = channels;
    this.report = report;
  }

  /// Without this, the first system would pay for the compilation of the load program.
  static void warmUpClient(FirstMinute.Target target, BenchCertificates certificates) {
    try (var cluster = BenchCluster.launch(target, 1, certificates)) {
      cluster.awaitHealthy();
      try (var channels = cluster.connect(CONNECTIONS)) {
        new ProductionRun(cluster, channels, (_, _) -> {}).put(KEYS);
      }
    }
  }

  static void measure(
      FirstMinute.Target target,
      BenchCertificates certificates,
      Set<Step> steps,
      ObjDoubleConsumer<String> report) {
    long startNanos = System.nanoTime();
    try (var cluster = BenchCluster.launch(target, BenchCluster.NODES, certificates)) {
      cluster.awaitHealthy();
      report.accept("start of three members until healthy, ms", millisSince(startNanos));
      try (var channels = cluster.connect(CONNECTIONS)) {
        channels.awaitResponses("");
        steps.forEach(new ProductionRun(cluster, channels, report)::take);
      }
    }
  }

  private void take(Step step) {
    switch (step) {
      case START -> {}
      case PUTS -> measurePuts();
      case PACED -> measurePacedPuts();
      case LISTS -> measureLists();
      case CLIENTS -> report.accept("100 new clients: CPU ms", cpuMillis(this::connectClients));
      case WATCHES -> measureWatches();
      case RESTART -> measureRestart();
    }
  }

  private void measurePuts() {
    report.accept(
        "first 30,000 puts, 100 clients: CPU us per put", cpuMillis(() -> put(30_000)) / 30);
    put(15_000);
    long startNanos = System.nanoTime();
    report.accept("warm puts, 100 clients: CPU us per put", cpuMillis(() -> put(15_000)) / 15);
    report.accept("the same: ms per 1,000 puts", millisSince(startNanos) / 15);
  }

  private void measurePacedPuts() {
    measurePacedPuts("200 puts per second, from 12 s");
    measurePacedPuts("200 puts per second, from 36 s");
  }

  private void measurePacedPuts(String row) {
    var tally = new AnswerCounter();
    double micros =
        cpuMicrosEach(LoadDriver.paced(channels, tally, RATE, retriedPuts()), tally, 12_000);
    report.accept(row + ": CPU us per put", micros);
    report.accept(row + ": median latency, ms", millisAt(tally, 50));
    report.accept(row + ": p99, ms", millisAt(tally, 99));
  }

  private void measureLists() {
    fill();
    int listed = KVGrpc.newBlockingStub(channels.get(0)).range(ALL).getKvsCount();
    if (listed != KEYS) {
      throw new IllegalStateException("a list has " + listed + " keys");
    }
    Runnable lists = () -> send(60, BenchCluster.NODES, KVGrpc.getRangeMethod(), ALL::toByteArray);
    report.accept("first 60 lists of 10 MB: CPU ms per list", cpuMillis(lists) / 60);
    report.accept("next 120 lists: CPU ms per list", (cpuMillis(lists) + cpuMillis(lists)) / 120);
  }

  private void connectClients() {
    try (var clients = cluster.connect(100)) {
      clients.awaitResponses("");
    }
  }

  private void measureWatches() {
    var tally = new AnswerCounter();
    var load = new WatchLoad(channels, tally, 1000, ByteString.copyFromUtf8("seen"), value());
    report.accept("1,000 watches: CPU us per event", cpuMicrosEach(load, tally, 5000));
  }

  private void measureRestart() {
    fill();
    var _ = cluster.lead(0);
    var tally = new AnswerCounter();
    tally.count(true);
    var reads = new AnswerCounter();
    var putCalls = retriedPuts();
    var puts = LoadDriver.paced(channels, tally, RATE, putCalls);
    var page = ALL.toBuilder().setLimit(500).build();
    var pageCalls = new RetriedCalls(channels, KVGrpc.getRangeMethod(), page::toByteArray);
    var pages = LoadDriver.paced(channels, reads, 1, pageCalls);
    var create =
        WatchCreateRequest.newBuilder()
            .setKey(ALL.getKey())
            .setRangeEnd(ALL.getRangeEnd())
            .setStartRevision(revision() + 1);
    var watch = new ResumingWatch(channels, reads, create.build());
    Stream.of(watch, puts, pages).forEach(load -> channels.run(load::start));
    var starts = IntStream.range(0, BenchCluster.NODES).mapToObj(this::restart).toList();
    stop(puts, tally);
    stop(pages, reads);
    long last = revision();
    await(() -> watch.hasSeen(last));
    stop(watch, reads);
    report.accept("rolling restart: p99 of puts, ms", millisAt(tally, 99));
    report.accept("the same: slowest put, ms", millisAt(tally, 100));
    report.accept("the same: retried calls", putCalls.retries() + pageCalls.retries());
    report.accept("the same: start of a member until healthy, ms", Medians.of(starts));
  }

  /// Returns the milliseconds from the start of the new process until it is healthy.
  private double restart(int member) {
    long stopNanos = System.nanoTime();
    cluster.terminate(member);
    long startNanos = System.nanoTime();
    cluster.restart(member);
    cluster.awaitServing(member, member + 1);
    double millis = millisSince(startNanos);
    BenchCluster.pause(
        Math.max(RESTART_MILLIS / 4, RESTART_MILLIS - (long) millisSince(stopNanos)));
    return millis;
  }

  private long revision() {
    var request = RangeRequest.newBuilder().setKey(key(0)).build();
    return KVGrpc.newBlockingStub(channels.connected(0)).range(request).getHeader().getRevision();
  }

  /// Gives each key the 12 versions that it has after [Step#PUTS].
  private void fill() {
    while (written < 12 * KEYS) {
      var batch = TxnRequest.newBuilder();
      for (int i = 0; i < 100; i++) {
        batch.addSuccessBuilder().setRequestPut(nextPut());
      }
      var _ = KVGrpc.newBlockingStub(channels.get(0)).txn(batch.build());
    }
  }

  private void put(int count) {
    send(count, 100, KVGrpc.getPutMethod(), () -> nextPut().toByteArray());
  }

  private RetriedCalls retriedPuts() {
    return new RetriedCalls(channels, KVGrpc.getPutMethod(), () -> nextPut().toByteArray());
  }

  private PutRequest nextPut() {
    // A prime stride visits all keys in a scattered order.
    int number = (int) (written++ * 1237L % KEYS);
    return PutRequest.newBuilder().setKey(key(number)).setValue(value()).build();
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("/registry/pods/default/pod-" + (10_000 + number));
  }

  private ByteString value() {
    var bytes = new byte[VALUE_BYTES];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  private void send(int count, int clients, MethodDescriptor<?, ?> method, Supplier<byte[]> next) {
    var tally = new AnswerCounter();
    var load = new UnaryCalls(channels, clients, method, next).load(tally).limit(count);
    channels.run(load::start);
    await(load::idle);
    stop(load, tally);
  }

  /// Warms up for `millis`, and measures for as long.
  private double cpuMicrosEach(ClientLoad load, AnswerCounter tally, long millis) {
    channels.run(load::start);
    BenchCluster.pause(millis);
    channels.run(() -> tally.count(true));
    double cpuMillis =
        cpuMillis(() -> {
          BenchCluster.pause(millis);
          stop(load, tally);
        });
    return cpuMillis * 1000 / tally.nanos().getTotalCount();
  }

  private void stop(ClientLoad load, AnswerCounter tally) {
    channels.run(load::stop);
    await(load::idle);
    if (tally.errors() > 0) {
      throw new IllegalStateException(
          "%s: %d calls failed: %s".formatted(cluster.name, tally.errors(), tally.lastError()));
    }
  }

  private void await(Callable<Boolean> condition) {
    long startNanos = System.nanoTime();
    while (!channels.ask(condition)) {
      if (millisSince(startNanos) > TIMEOUT.toMillis()) {
        throw new IllegalStateException(cluster.name + ": responses or events are missing");
      }
      BenchCluster.pause(20);
    }
  }

  private double cpuMillis(Runnable work) {
    long before = ServerCpu.micros(cluster.processIds());
    work.run();
    return (ServerCpu.micros(cluster.processIds()) - before) / 1000.0;
  }

  private static double millisAt(AnswerCounter tally, double percentile) {
    return tally.nanos().getValueAtPercentile(percentile) / 1e6;
  }

  private static double millisSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e6;
  }
}
