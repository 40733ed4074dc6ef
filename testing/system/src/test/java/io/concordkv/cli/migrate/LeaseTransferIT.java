package io.concordkv.cli.migrate;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.source.MigrationLog;
import io.concordkv.client.ClientOptions;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrantResponse;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.LeaseTimeToLiveRequest;
import io.concordkv.proto.etcdserverpb.LeaseTimeToLiveResponse;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The responses of etcd around the end of a lease. A real server gives each only for a moment.
final class LeaseTransferIT {
  private static final long LEASE = 7;

  /// Reports one state of a lease, and records the grants.
  private static final class FixedLease extends LeaseGrpc.LeaseImplBase {
    final List<Long> grantedSeconds = new CopyOnWriteArrayList<>();
    private final LeaseTimeToLiveResponse state;

    FixedLease(LeaseTimeToLiveResponse state) {
      this.state = state;
    }

    @Override
    public void leaseTimeToLive(
        LeaseTimeToLiveRequest request, StreamObserver<LeaseTimeToLiveResponse> answer) {
      answer.onNext(state);
      answer.onCompleted();
    }

    @Override
    public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> answer) {
      grantedSeconds.add(request.getTTL());
      answer.onNext(
          LeaseGrantResponse.newBuilder().setID(request.getID()).setTTL(request.getTTL()).build());
      answer.onCompleted();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "60, 0, 60", // its last second
    "60, -2, 60", // expired, but not yet revoked
    "0, -1, 5", // revoked
    "3600, 0, 5",
    "3600, 999, 1000", // etcd cuts the fraction of a second off
    "3600, 3600, 3600"
  })
  void a_key_keeps_its_lease(long granted, long remaining, long expected) throws Exception {
    var leases =
        new FixedLease(
            LeaseTimeToLiveResponse.newBuilder().setGrantedTTL(granted).setTTL(remaining).build());
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    var server = NettyServerBuilder.forAddress(address).addService(leases).build().start();
    var options =
        ClientOptions.of("localhost:" + server.getPort()).withCallTimeout(Duration.ofMinutes(1));
    var log = new MigrationLog(System.err);
    try (var cluster = new PatientClient("etcd", options, log);
        var transfer = new LeaseTransfer(cluster, cluster)) {
      assertThat(transfer.inTarget(LEASE)).isEqualTo(LEASE);
      assertThat(leases.grantedSeconds).containsExactly(expected);
    } finally {
      server.shutdownNow();
    }
  }
}
