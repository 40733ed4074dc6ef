package io.concordkv.bench.tenants;

import io.concordkv.bench.BenchCluster;
import io.concordkv.bench.ClientChannels;
import io.concordkv.bench.report.TablePrinter;
import io.concordkv.bench.tenants.TimedCalls.Outcome;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.v1.AlterKeyspaceRequest;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.grpc.Status;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Measures a tenant that sends more than its rate limit or the member allows. Each measurement
/// completes the current row of `table`.
///
/// @param prepare the seconds of load before the measurement
/// @param measured the seconds of the measurement
record OverloadRows(BenchCluster cluster, double prepare, double measured, TablePrinter table) {
  private static final String CAPACITY_AFTERWARDS = "capacity afterwards, writes/s";
  private static final int LIMIT = 100;
  private static final int PROBES_PER_SECOND = 20;
  private static final int RECOVERY_SECONDS = 8;

  /// The latency up to which a call after the flood counts as normal.
  private static final int NORMAL_MILLIS = 100;

  void aboveLimit(int factor, int connections) {
    try (var channels = cluster.connect(connections)) {
      flood(channels, limited(channels), 1, LIMIT, factor)
          .number(CAPACITY_AFTERWARDS, Double.NaN, 0)
          .endRow();
    }
  }

  void aboveCapacity() {
    try (var channels = cluster.connect(10)) {
      var tenant = BenchTenant.create(channels, "busy");
      var row = flood(channels, tenant, 64, capacity(channels, tenant), 2);
      // The flood adds millions of versions, which may lower the capacity.
      row.number(CAPACITY_AFTERWARDS, capacity(channels, tenant), 0).endRow();
    }
  }

  private double capacity(ClientChannels channels, BenchTenant tenant) {
    var closed = new TimedCalls(channels, tenant, 64).closedLoop(10, prepare + measured).await();
    return acknowledged(closed).count() / measured;
  }

  void shares() {
    try (var channels = cluster.connect(50);
        var other = cluster.connect(1)) {
      var tenant = limited(channels);
      var load = new TimedCalls(channels, tenant, 1).closedLoop(4, prepare + measured);
      BenchCluster.pause((long) (1000 * prepare));
      var quiet = new TimedCalls(other, tenant, 1).openLoop(1, measured).await();
      var all = load.await();
      table
          .text("calls per connection", shares(all, channels))
          .count(
              "failed",
              Stream.concat(all.stream(), quiet.stream()).filter(call -> !call.isOk()).count())
          .number("slowest call, ms", slowestMillis(all), 0)
          .number("slowest call of the quiet client, ms", slowestMillis(quiet), 0)
          .endRow();
    }
  }

  private String shares(List<Outcome> all, ClientChannels channels) {
    var shares =
        IntStream.range(0, channels.count())
            .mapToLong(id -> acknowledged(all).filter(call -> call.connection() == id).count())
            .summaryStatistics();
    return shares.getMin() + " to " + shares.getMax();
  }

  private static double slowestMillis(List<Outcome> calls) {
    return calls.stream().mapToDouble(Outcome::millis).max().orElse(0);
  }

  private static BenchTenant limited(ClientChannels channels) {
    var tenant = BenchTenant.create(channels, "busy");
    var _ = new TimedCalls(channels, tenant, 1).openLoop(LIMIT, 2).await();
    var limit = KeyspaceSettings.newBuilder().setRateLimit(LIMIT);
    var _ =
        KeyspacesGrpc.newBlockingStub(channels.get(0))
            .alter(
                AlterKeyspaceRequest.newBuilder()
                    .setName(tenant.name())
                    .setSettings(limit)
                    .build());
    return tenant;
  }

  private Stream<Outcome> acknowledged(List<Outcome> all) {
    return all.stream()
        .filter(
            call -> call.isOk() && call.ended() >= prepare && call.ended() < prepare + measured);
  }

  private TablePrinter flood(
      ClientChannels channels, BenchTenant tenant, int puts, double possible, int factor) {
    long before = revision(channels, tenant);
    double end = prepare + measured;
    var all =
        new TimedCalls(channels, tenant, puts)
            .openLoop(factor * possible, end)
            .openLoop(PROBES_PER_SECOND, RECOVERY_SECONDS)
            .await();
    long applied = revision(channels, tenant) - before;
    double lastSlow =
        all.stream()
            .filter(call -> !call.isOk() || call.millis() > NORMAL_MILLIS)
            .mapToDouble(Outcome::sent)
            .max()
            .orElse(0);
    long unacknowledged = applied - all.stream().filter(Outcome::isOk).count();
    return table
        .number("limit or capacity, writes/s", possible, 0)
        .number("acknowledged, % of that", 100 * acknowledged(all).count() / measured / possible, 0)
        .number("applied but unacknowledged, %", 100.0 * unacknowledged / applied, 1)
        .count(
            "timed out",
            all.stream().filter(call -> call.code() == Status.Code.DEADLINE_EXCEEDED).count())
        .text("calls per connection", shares(all, channels))
        .number("normal after, s", Math.max(0, lastSlow - end), 1);
  }

  /// Each applied transaction adds one.
  private static long revision(ClientChannels channels, BenchTenant tenant) {
    return KVGrpc.newBlockingStub(channels.in(tenant.name(), 0))
        .range(tenant.list("none"))
        .getHeader()
        .getRevision();
  }
}
