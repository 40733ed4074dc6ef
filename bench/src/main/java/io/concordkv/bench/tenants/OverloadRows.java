package io.concordkv.bench.tenants;

import io.concordkv.bench.BenchCluster;
import io.concordkv.bench.ClientChannels;
import io.concordkv.bench.tenants.TimedCalls.Outcome;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.v1.AlterKeyspaceRequest;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.KeyspacesGrpc;
import io.grpc.Status;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Measures a tenant that sends more than its rate limit or the member allows. Each method returns
/// the text of its row.
///
/// @param prepare the seconds of load before the measurement
/// @param measured the seconds of the measurement
record OverloadRows(BenchCluster cluster, double prepare, double measured) {
  private static final int LIMIT = 100;
  private static final int PROBES_PER_SECOND = 20;
  private static final int RECOVERY_SECONDS = 8;

  /// The latency up to which a call after the flood counts as normal.
  private static final int NORMAL_MILLIS = 100;

  String aboveLimit(int factor, int connections) {
    try (var channels = cluster.connect(connections)) {
      return flood(channels, limited(channels), 1, LIMIT, factor);
    }
  }

  String aboveCapacity() {
    try (var channels = cluster.connect(10)) {
      var tenant = BenchTenant.create(channels, "busy");
      var row = flood(channels, tenant, 64, capacity(channels, tenant), 2);
      // The flood adds millions of versions, which may lower the capacity.
      return String.format(
          Locale.ROOT, "%s; capacity afterwards %,.0f/s", row, capacity(channels, tenant));
    }
  }

  private double capacity(ClientChannels channels, BenchTenant tenant) {
    var closed = new TimedCalls(channels, tenant, 64).closedLoop(10, prepare + measured).await();
    return acknowledged(closed).count() / measured;
  }

  String shares() {
    try (var channels = cluster.connect(50);
        var other = cluster.connect(1)) {
      var tenant = limited(channels);
      var load = new TimedCalls(channels, tenant, 1).closedLoop(4, prepare + measured);
      BenchCluster.pause((long) (1000 * prepare));
      var quiet = new TimedCalls(other, tenant, 1).openLoop(1, measured).await();
      var all = load.await();
      return String.format(
          Locale.ROOT,
          "%s; %d failed; slowest call %.0f ms, of a quiet client %.0f ms",
          shares(all, channels),
          Stream.concat(all.stream(), quiet.stream()).filter(call -> !call.isOk()).count(),
          all.stream().mapToDouble(Outcome::millis).max().orElse(0),
          quiet.stream().mapToDouble(Outcome::millis).max().orElse(0));
    }
  }

  private String shares(List<Outcome> all, ClientChannels channels) {
    var shares =
        IntStream.range(0, channels.count())
            .mapToLong(id -> acknowledged(all).filter(call -> call.connection() == id).count())
            .summaryStatistics();
    return shares.getMin() + " to " + shares.getMax() + " calls a connection";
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

  private String flood(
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
    return String.format(
        Locale.ROOT,
        "acknowledged %.0f %% of %,.0f/s; %.1f %% of applied writes unacknowledged; %d timed out; %s; normal after %.1f s",
        100 * acknowledged(all).count() / measured / possible,
        possible,
        100.0 * (applied - all.stream().filter(Outcome::isOk).count()) / applied,
        all.stream().filter(call -> call.code() == Status.Code.DEADLINE_EXCEEDED).count(),
        shares(all, channels),
        Math.max(0, lastSlow - end));
  }

  /// Each applied transaction adds one.
  private static long revision(ClientChannels channels, BenchTenant tenant) {
    return KVGrpc.newBlockingStub(channels.in(tenant.name(), 0))
        .range(tenant.list("none"))
        .getHeader()
        .getRevision();
  }
}
