package io.concordkv.bench.tenants;

import io.concordkv.bench.BenchCluster;
import io.concordkv.bench.ClientChannels;
import io.concordkv.bench.RawMethods;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.concordkv.proto.etcdserverpb.LeaseTimeToLiveRequest;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.StatusRuntimeException;
import java.util.concurrent.TimeUnit;

/// A lease of 3 seconds with a renewal each second, on a connection of its own.
final class TenantLease implements AutoCloseable {
  private static final long TTL_SECONDS = 3;

  private final ClientChannels channels;
  private final BenchTenant tenant;
  private final long id;

  TenantLease(BenchCluster cluster, BenchTenant tenant) {
    this.tenant = tenant;
    channels = cluster.connect(1);
    id = leases().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(TTL_SECONDS).build()).getID();
    var renewal = LeaseKeepAliveRequest.newBuilder().setID(id).build().toByteArray();
    var call =
        channels
            .get(0)
            .newCall(RawMethods.of(LeaseGrpc.getLeaseKeepAliveMethod()), CallOptions.DEFAULT);
    call.start(new ClientCall.Listener<byte[]>() {}, tenant.headers());
    call.request(Integer.MAX_VALUE);
    var _ =
        channels
            .loop()
            .scheduleAtFixedRate(() -> call.sendMessage(renewal), 0, 1, TimeUnit.SECONDS);
  }

  private LeaseGrpc.LeaseBlockingStub leases() {
    return LeaseGrpc.newBlockingStub(channels.in(tenant.name(), 0));
  }

  /// Says whether the lease still exists. An overloaded etcd may fail to tell.
  String state() {
    var question = LeaseTimeToLiveRequest.newBuilder().setID(id).build();
    try {
      return leases().leaseTimeToLive(question).getTTL() < 0 ? "EXPIRED" : "kept";
    } catch (StatusRuntimeException failed) {
      return "UNKNOWN (" + failed.getStatus().getCode() + ")";
    }
  }

  @Override
  public void close() {
    channels.close();
  }
}
