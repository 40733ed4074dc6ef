package io.concordkv.bench.tenants;

import com.google.protobuf.MessageLite;
import io.concordkv.bench.AnswerCounter;
import io.concordkv.bench.BenchCluster;
import io.concordkv.bench.ClientChannels;
import io.concordkv.bench.LoadDriver;
import io.concordkv.bench.RawMethods;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.v1.StoreGrpc;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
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

  private record GroupLoad(ClientChannels channels, AnswerCounter tally, LoadDriver driver) {}

  private final BenchTenant tenant;
  private final List<ClientChannels> groups = new ArrayList<>();
  private final List<GroupLoad> loads = new ArrayList<>();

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
        repeat(1000, StoreGrpc.getCommitMethod(), i -> tenant.commit("commits", i).toByteArray());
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

  /// Starts clients that each repeat one request.
  private void start(int clients, MethodDescriptor<?, ?> method, IntFunction<MessageLite> request) {
    var encoded =
        IntStream.range(0, clients).mapToObj(i -> request.apply(i).toByteArray()).toList();
    repeat(clients, method, encoded::get);
  }

  private void repeat(int clients, MethodDescriptor<?, ?> method, IntFunction<byte[]> request) {
    var raw = RawMethods.of(method);
    for (var channels : groups) {
      var tally = new AnswerCounter();
      LoadDriver.Operation call =
          (client, ended) -> tenant.call(channels, client, raw, request.apply(client), ended);
      var driver = LoadDriver.closed(channels, tally, clients, RETRY_MILLIS, call);
      loads.add(new GroupLoad(channels, tally, driver));
      channels.run(driver::start);
    }
  }

  /// The number of successful calls so far.
  long calls() {
    return loads.stream().mapToLong(load -> load.channels.ask(load.tally::answers)).sum();
  }

  @Override
  public void close() {
    loads.forEach(load -> load.channels.run(load.driver::stop));
    groups.forEach(ClientChannels::close);
  }
}
