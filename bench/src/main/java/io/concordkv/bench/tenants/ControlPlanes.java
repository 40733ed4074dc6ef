package io.concordkv.bench.tenants;

import com.google.protobuf.MessageLite;
import io.concordkv.bench.BenchCluster;
import io.concordkv.bench.ClientChannels;
import io.concordkv.bench.RawMethods;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/// The load of small control planes. Each has 500 objects of 2 KiB in 50 watched folders, and makes
/// 5 puts, 4 gets and 1 list a second.
final class ControlPlanes implements AutoCloseable {
  private static final int FOLDERS = 50;
  private static final int OBJECTS = 10;
  private static final int OBJECT_BYTES = 2048;
  private static final long INTERVAL_MILLIS = 100;

  private final MethodDescriptor<byte[], byte[]> put = RawMethods.of(KVGrpc.getPutMethod());
  private final MethodDescriptor<byte[], byte[]> range = RawMethods.of(KVGrpc.getRangeMethod());
  private final List<ClientChannels> connections = new ArrayList<>();
  private final AtomicLong failures = new AtomicLong();

  /// Starts `count` tenants in `cluster`.
  void add(BenchCluster cluster, int count) {
    var channels = cluster.connect(count);
    connections.add(channels);
    for (int i = 0; i < count; i++) {
      var tenant = BenchTenant.create(channels, "plane-" + i);
      for (int folder = 0; folder < FOLDERS; folder++) {
        tenant.fill(channels, "type" + folder, OBJECTS, OBJECT_BYTES);
        tenant.watch(channels, i, "type" + folder, 1);
      }
      int connection = i;
      var sent = new AtomicInteger();
      var _ =
          channels
              .loop()
              .scheduleAtFixedRate(
                  () -> send(channels, connection, tenant, sent.getAndIncrement()),
                  i % INTERVAL_MILLIS,
                  INTERVAL_MILLIS,
                  TimeUnit.MILLISECONDS);
    }
  }

  private void send(ClientChannels channels, int connection, BenchTenant tenant, int number) {
    var folder = "type" + number / 10 % FOLDERS;
    boolean writes = number % 2 == 0;
    MessageLite request;
    if (writes) {
      request = tenant.put(folder, number % OBJECTS, OBJECT_BYTES);
    } else if (number % 10 == 1) {
      request = tenant.list(folder);
    } else {
      request = RangeRequest.newBuilder().setKey(tenant.key(folder, number % OBJECTS)).build();
    }
    tenant.call(
        channels,
        connection,
        writes ? put : range,
        request.toByteArray(),
        status -> failures.addAndGet(status.isOk() ? 0 : 1));
  }

  long failures() {
    return failures.get();
  }

  @Override
  public void close() {
    connections.forEach(ClientChannels::close);
  }
}
