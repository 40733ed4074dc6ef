package io.concordkv.bench.tenants;

import com.google.protobuf.MessageLite;
import io.concordkv.bench.BenchCluster;
import io.concordkv.bench.ClientChannels;
import io.concordkv.bench.RawMethods;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.v1.StoreGrpc;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/// Clients of one tenant that send their next request as soon as they have a response.
final class TenantFlood implements AutoCloseable {
  private static final int CONNECTIONS = 100;
  private static final long RETRY_MILLIS = 100;

  /// The kinds of load.
  enum Kind {
    /// 1,000 clients send transactions of 64 puts.
    PUTS,
    COMMITS,
    /// 100 clients list 2,000 values of 1 KiB.
    LISTS,
    /// 100 clients put keys that have 1,000 watches.
    WATCHES,
    /// 1,000 clients with a connection each send single puts.
    CONNECTIONS
  }

  private final BenchTenant tenant;
  private final List<ClientChannels> groups = new ArrayList<>();
  private final AtomicLong calls = new AtomicLong();
  private volatile boolean stopped;

  /// Prepares the data, and starts the load.
  TenantFlood(BenchCluster cluster, BenchTenant tenant, Kind kind) {
    this.tenant = tenant;
    for (int i = 0; i < (kind == Kind.CONNECTIONS ? 10 : 1); i++) {
      groups.add(cluster.connect(CONNECTIONS));
    }
    var first = groups.getFirst();
    switch (kind) {
      case PUTS -> start(1000, KVGrpc.getTxnMethod(), i -> tenant.puts("puts", 64 * i, 64, 16));
      case COMMITS -> {
        tenant.allowTransactions(first);
        var commit = RawMethods.of(StoreGrpc.getCommitMethod());
        IntStream.range(0, 1000)
            .forEach(
                i -> repeat(first, i, commit, () -> tenant.commit("commits", i).toByteArray()));
      }
      case LISTS -> {
        tenant.fill(first, "lists", 2000, 1024);
        start(100, KVGrpc.getRangeMethod(), _ -> tenant.list("lists"));
      }
      case WATCHES -> {
        for (int i = 0; i < CONNECTIONS; i++) {
          tenant.watch(first, i, "watches", 10);
        }
        start(100, KVGrpc.getPutMethod(), i -> tenant.put("watches", i, 256));
      }
      case CONNECTIONS -> start(100, KVGrpc.getPutMethod(), i -> tenant.put("single", i, 256));
    }
  }

  private void start(int clients, MethodDescriptor<?, ?> method, IntFunction<MessageLite> request) {
    var raw = RawMethods.of(method);
    for (var channels : groups) {
      for (int client = 0; client < clients; client++) {
        var encoded = request.apply(client).toByteArray();
        repeat(channels, client, raw, () -> encoded);
      }
    }
  }

  private void repeat(
      ClientChannels channels,
      int client,
      MethodDescriptor<byte[], byte[]> method,
      Supplier<byte[]> request) {
    if (stopped) {
      return;
    }
    Runnable again = () -> repeat(channels, client, method, request);
    tenant.call(
        channels,
        client,
        method,
        request.get(),
        succeeded -> {
          if (succeeded) {
            calls.incrementAndGet();
            again.run();
          } else if (!stopped) {
            var _ = channels.loop().schedule(again, RETRY_MILLIS, TimeUnit.MILLISECONDS);
          }
        });
  }

  /// The number of successful calls so far.
  long calls() {
    return calls.get();
  }

  @Override
  public void close() {
    stopped = true;
    groups.forEach(ClientChannels::close);
  }
}
