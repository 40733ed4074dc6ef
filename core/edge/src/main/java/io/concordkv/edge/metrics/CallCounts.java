package io.concordkv.edge.metrics;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Predicate;

/// Counts gRPC calls by method and status, also those of the JSON gateway.
public final class CallCounts extends ServerStreamTracer.Factory implements MetricSource {
  /// The names of the status codes in Go, by number.
  private static final String[] CODES = {
    "OK",
    "Canceled",
    "Unknown",
    "InvalidArgument",
    "DeadlineExceeded",
    "NotFound",
    "AlreadyExists",
    "PermissionDenied",
    "ResourceExhausted",
    "FailedPrecondition",
    "Aborted",
    "OutOfRange",
    "Unimplemented",
    "Internal",
    "Unavailable",
    "DataLoss",
    "Unauthenticated"
  };

  private static final ServerStreamTracer NOTHING = new ServerStreamTracer() {};

  private final Map<String, Method> methods = new TreeMap<>();
  private final Predicate<Metadata> passed;
  private final boolean durations;
  private final RequestMetrics requests = new RequestMetrics();

  /// @param durations whether to measure the duration of calls, too
  /// @param passed whether another member has passed a call on
  public CallCounts(boolean durations, Predicate<Metadata> passed) {
    this.passed = passed;
    this.durations = durations;
  }

  /// Adds the methods of services. Call it before the first call arrives.
  public void count(Collection<ServerServiceDefinition> services) {
    for (var service : services) {
      for (var method : service.getMethods()) {
        var descriptor = method.getMethodDescriptor();
        methods.put(
            descriptor.getFullMethodName(),
            new Method(descriptor.getFullMethodName(), descriptor.getType()));
      }
    }
  }

  /// The counts of one method.
  private static final class Method {
    private final String[] labels;
    private final boolean unary;

    /// The name without the service; empty unless it is a method of etcd.
    private final String etcdName;

    private final LongAdder started = new LongAdder();
    private final LongAdder received = new LongAdder();
    private final LongAdder sent = new LongAdder();
    private final LongAdder receivedBytes = new LongAdder();
    private final LongAdder sentBytes = new LongAdder();
    private final LatencyCounts latencies = new LatencyCounts();
    private final LongAdder errors = new LongAdder();
    private final LongAdder[] handled = new LongAdder[CODES.length];
    private final DurationHistogram duration = DurationHistogram.ofCalls();

    Method(String fullName, MethodType type) {
      int slash = fullName.indexOf('/');
      unary = type == MethodType.UNARY;
      etcdName = fullName.startsWith("etcdserverpb.") ? fullName.substring(slash + 1) : "";
      labels =
          new String[] {
            "grpc_method", fullName.substring(slash + 1),
            "grpc_service", fullName.substring(0, slash),
            "grpc_type", name(type)
          };
      for (int i = 0; i < handled.length; i++) {
        handled[i] = new LongAdder();
      }
    }

    private static String name(MethodType type) {
      return switch (type) {
        case UNARY, UNKNOWN -> "unary";
        case CLIENT_STREAMING -> "client_stream";
        case SERVER_STREAMING -> "server_stream";
        case BIDI_STREAMING -> "bidi_stream";
      };
    }
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
    var method = methods.get(fullMethodName);
    if (method == null) {
      return NOTHING;
    }
    requests.started(method.unary, headers);
    return new Call(method, method.unary && !passed.test(headers), System.nanoTime());
  }

  private final class Call extends ServerStreamTracer {
    private final Method method;
    private final boolean direct;
    private final long startNanos;

    Call(Method method, boolean direct, long startNanos) {
      this.direct = direct;
      this.method = method;
      this.startNanos = startNanos;
      method.started.increment();
    }

    @Override
    public void inboundMessageRead(int number, long wireBytes, long bytes) {
      method.received.increment();
      method.receivedBytes.add(bytes);
    }

    @Override
    public void outboundMessageSent(int number, long wireBytes, long bytes) {
      method.sent.increment();
      method.sentBytes.add(bytes);
    }

    @Override
    public void streamClosed(Status status) {
      method.handled[status.getCode().value()].increment();
      long nanos = System.nanoTime() - startNanos;
      requests.ended(method.etcdName, status, nanos);
      if (direct) {
        method.latencies.add(nanos);
        if (!status.isOk() && status.getCode() != Status.Code.CANCELLED) {
          method.errors.increment();
        }
      }
      if (durations) {
        method.duration.add(nanos);
      }
    }
  }

  /// The unary calls of a method that clients have sent to this member itself.
  ///
  /// @param buckets those of [LatencyCounts]
  @SuppressWarnings("ArrayRecordComponent")
  public record Completed(long[] buckets, long errors) {}

  /// The chosen unary methods that had calls, by full name.
  public Map<String, Completed> completed(Predicate<String> chosen) {
    var used = new TreeMap<String, Completed>();
    methods.forEach((name, method) -> {
      if (method.unary && method.started.sum() > 0 && chosen.test(name)) {
        var buckets = method.latencies.addTo(new long[LatencyCounts.BUCKETS]);
        used.put(name, new Completed(buckets, method.errors.sum()));
      }
    });
    return used;
  }

  /// The size of all requests of the chosen methods.
  public long receivedBytes(Predicate<String> chosen) {
    return sum(chosen, method -> method.receivedBytes);
  }

  /// The size of all responses of the chosen methods.
  public long sentBytes(Predicate<String> chosen) {
    return sum(chosen, method -> method.sentBytes);
  }

  private long sum(Predicate<String> chosen, Function<Method, LongAdder> count) {
    long sum = 0;
    for (var method : methods.entrySet()) {
      sum += chosen.test(method.getKey()) ? count.apply(method.getValue()).sum() : 0;
    }
    return sum;
  }

  /// The writes that this member could not complete.
  private long failedWrites() {
    long failed = 0;
    for (var name : new String[] {"Put", "DeleteRange", "Txn", "Compact"}) {
      var method = methods.get("etcdserverpb.KV/" + name);
      failed += method == null ? 0 : method.handled[Status.Code.UNAVAILABLE.value()].sum();
    }
    return failed;
  }

  @Override
  public void collect(MetricSamples out) {
    requests.collect(out);
    methods.values().forEach(method -> collect(out, method));
    out.counter(
        "etcd_network_client_grpc_received_bytes_total",
        "Bytes of requests.",
        receivedBytes(_ -> true));
    out.counter(
        "etcd_network_client_grpc_sent_bytes_total", "Bytes of responses.", sentBytes(_ -> true));
    out.counter(
        "etcd_server_proposals_failed_total",
        "Writes that this member could not complete.",
        failedWrites());
  }

  private void collect(MetricSamples out, Method method) {
    var labels = method.labels;
    out.counter("grpc_server_started_total", "Started calls.", method.started.sum(), labels);
    out.counter("grpc_server_msg_received_total", "Requests.", method.received.sum(), labels);
    out.counter("grpc_server_msg_sent_total", "Responses.", method.sent.sum(), labels);
    for (int code = 0; code < CODES.length; code++) {
      var withCode = Arrays.copyOf(labels, labels.length + 2);
      withCode[labels.length] = "grpc_code";
      withCode[labels.length + 1] = CODES[code];
      long count = method.handled[code].sum();
      out.counter("grpc_server_handled_total", "Completed calls, by status code.", count, withCode);
    }
    if (durations) {
      out.histogram("grpc_server_handling_seconds", "Duration of calls.", method.duration, labels);
    }
  }
}
