package io.concordkv.edge.metrics;

import io.grpc.Metadata;
import io.grpc.Status;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.regex.Pattern;

/// The metrics of etcd that follow from the calls of its API. Any thread may call it.
final class RequestMetrics {
  private static final Metadata.Key<String> VERSION =
      Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER);
  private static final Pattern VERSION_FORMAT = Pattern.compile("[0-9.]{1,12}");
  private static final int MAX_VERSIONS = 16;

  private final LabelCounts requests = new LabelCounts();
  private final Clients unknown = clients("unknown");
  private final Map<String, Clients> byVersion = new ConcurrentHashMap<>();
  private final Map<String, DurationHistogram> succeeded = new ConcurrentHashMap<>();
  private final Map<String, DurationHistogram> failed = new ConcurrentHashMap<>();
  private final DurationHistogram hashes = DurationHistogram.doubling(0.01, 15);
  private final DurationHistogram revisionHashes = DurationHistogram.doubling(0.01, 15);
  private final DurationHistogram snapshots = DurationHistogram.doubling(0.01, 17);
  private final LongAdder promotions = new LongAdder();
  private final LabelCounts failedPromotions = new LabelCounts();

  private record Clients(LongAdder unary, LongAdder stream) {}

  private Clients clients(String version) {
    return new Clients(
        requests.of("client_api_version", version, "type", "unary"),
        requests.of("client_api_version", version, "type", "stream"));
  }

  void started(boolean unary, Metadata headers) {
    var version = headers.get(VERSION);
    var clients = version == null ? unknown : byVersion.get(version);
    if (version != null && clients == null) {
      boolean counted =
          byVersion.size() < MAX_VERSIONS && VERSION_FORMAT.matcher(version).matches();
      clients = counted ? byVersion.computeIfAbsent(version, this::clients) : unknown;
    }
    var of = clients == null ? unknown : clients;
    (unary ? of.unary : of.stream).increment();
  }

  /// @param method the name of a method of etcd, without its service
  void ended(String method, Status status, long nanos) {
    switch (method) {
      case "Range", "Put", "DeleteRange", "Txn", "LeaseGrant", "LeaseRevoke", "Authenticate" ->
          request(method, status, nanos);
      case "Compact" -> request("Compaction", status, nanos);
      case "Hash" -> work(hashes, status, nanos);
      case "HashKV" -> work(revisionHashes, status, nanos);
      case "Snapshot" -> work(snapshots, status, nanos);
      case "MemberPromote" -> {
        if (status.isOk()) {
          promotions.increment();
        } else if (!failedPromotions.add("Reason", String.valueOf(status.getDescription()))) {
          failedPromotions.of("Reason", "other").increment();
        }
      }
      default -> {}
    }
  }

  private void request(String type, Status status, long nanos) {
    (status.isOk() ? succeeded : failed)
        .computeIfAbsent(type, _ -> DurationHistogram.doubling(0.001, 14))
        .add(nanos);
  }

  private static void work(DurationHistogram durations, Status status, long nanos) {
    if (status.isOk()) {
      durations.add(nanos);
    }
  }

  void collect(MetricSamples out) {
    requests.collect(out, "etcd_server_client_requests_total", "Calls, by version of the client.");
    var name = "etcd_server_request_duration_seconds";
    var help = "Duration of requests.";
    succeeded.forEach(
        (type, each) -> out.histogram(name, help, each, "success", "true", "type", type));
    failed.forEach(
        (type, each) -> out.histogram(name, help, each, "success", "false", "type", type));
    out.histogram("etcd_mvcc_hash_duration_seconds", "Duration of Hash.", hashes);
    out.histogram("etcd_mvcc_hash_rev_duration_seconds", "Duration of HashKV.", revisionHashes);
    out.histogram(
        "etcd_disk_backend_snapshot_duration_seconds", "Duration of Snapshot.", snapshots);
    out.counter("etcd_server_learner_promote_successes", "Promoted learners.", promotions.sum());
    failedPromotions.collect(out, "etcd_server_learner_promote_failures", "Refused promotions.");
  }
}
