package io.concordkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrantResponse;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveResponse;
import io.concordkv.proto.etcdserverpb.LeaseRevokeRequest;
import io.concordkv.proto.etcdserverpb.LeaseRevokeResponse;
import io.concordkv.proto.health.HealthCheckRequest;
import io.concordkv.proto.health.HealthCheckResponse;
import io.concordkv.proto.health.HealthGrpc;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// The time during which the owner of a lease may rely on it.
final class LeaseTest {
  private static final long ID = 7;

  /// How a member treats renewals.
  private enum Mode {
    RENEW,
    SILENT,
    UNAVAILABLE,
    BROKEN,
    NOT_FOUND
  }

  /// A gRPC server in this process with one lease.
  private static final class Member extends LeaseGrpc.LeaseImplBase implements AutoCloseable {
    final int ttlSeconds;
    final AtomicInteger revocations = new AtomicInteger();
    final CountDownLatch asked = new CountDownLatch(1);
    volatile Mode mode = Mode.RENEW;

    /// Response to grants; null: success.
    volatile @Nullable Status refusal;

    /// Arrival time of the last successfully answered request.
    volatile long renewedNanos = System.nanoTime();

    private final Server server;

    Member(int ttlSeconds) throws IOException {
      this.ttlSeconds = ttlSeconds;
      server =
          NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
              .addService(this)
              .addService(new Health())
              .build()
              .start();
    }

    String endpoint() {
      return "127.0.0.1:" + server.getPort();
    }

    @Override
    public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> observer) {
      renewedNanos = System.nanoTime();
      var status = refusal;
      if (status != null) {
        observer.onError(status.asRuntimeException());
        return;
      }
      answer(observer, LeaseGrantResponse.newBuilder().setID(ID).setTTL(ttlSeconds).build());
    }

    @Override
    public void leaseRevoke(
        LeaseRevokeRequest request, StreamObserver<LeaseRevokeResponse> observer) {
      if (revocations.getAndIncrement() == 0) {
        answer(observer, LeaseRevokeResponse.getDefaultInstance());
      } else {
        observer.onError(Status.NOT_FOUND.asRuntimeException());
      }
    }

    @Override
    public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
        StreamObserver<LeaseKeepAliveResponse> observer) {
      return new StreamObserver<>() {
        @Override
        public void onNext(LeaseKeepAliveRequest request) {
          asked.countDown();
          switch (mode) {
            case RENEW -> {
              renewedNanos = System.nanoTime();
              answer(observer, kept(ttlSeconds));
            }
            case SILENT -> {}
            case UNAVAILABLE -> observer.onError(Status.UNAVAILABLE.asRuntimeException());
            case BROKEN -> observer.onError(Status.FAILED_PRECONDITION.asRuntimeException());
            case NOT_FOUND -> answer(observer, kept(0));
          }
        }

        @Override
        public void onError(Throwable ended) {}

        @Override
        public void onCompleted() {}
      };
    }

    private static LeaseKeepAliveResponse kept(int ttlSeconds) {
      return LeaseKeepAliveResponse.newBuilder().setID(ID).setTTL(ttlSeconds).build();
    }

    private static <A> void answer(StreamObserver<A> observer, A answer) {
      observer.onNext(answer);
      observer.onCompleted();
    }

    private static final class Health extends HealthGrpc.HealthImplBase {
      @Override
      public void check(HealthCheckRequest request, StreamObserver<HealthCheckResponse> observer) {
        answer(observer, HealthCheckResponse.getDefaultInstance());
      }
    }

    @Override
    public void close() throws InterruptedException {
      server.shutdownNow();
      server.awaitTermination();
    }
  }

  /// Waits until a lease is lost and returns the reason.
  private static Throwable watch(Lease lease, Member member) throws Exception {
    long ttlNanos = Duration.ofSeconds(member.ttlSeconds).toNanos();
    long now = System.nanoTime();
    while (lease.alive()) {
      assertThat(now - member.renewedNanos).as("age of a living lease").isLessThan(ttlNanos);
      Thread.onSpinWait();
      now = System.nanoTime();
    }
    return lease.lost().get(60, TimeUnit.SECONDS);
  }

  @Test
  void a_lease_ends_after_its_time_to_live_without_an_answer() throws Exception {
    for (var mode : new Mode[] {Mode.SILENT, Mode.UNAVAILABLE, Mode.BROKEN}) {
      try (var member = new Member(1);
          var client = ConcordClient.open(member.endpoint())) {
        member.mode = mode;
        long begun = System.nanoTime();
        member.renewedNanos = System.nanoTime();
        // A slow grant would renew the lease before it is returned.
        var reason = watch(new Lease(client.lease(), client.lease()::renew, ID, 1, begun), member);
        assertThat(System.nanoTime() - begun).isGreaterThanOrEqualTo(1_000_000_000L);
        assertThat(reason).as("%s", mode).isInstanceOf(ClientException.class);
      }
    }
  }

  @Test
  void an_unknown_lease_ends_at_once() throws Exception {
    try (var member = new Member(15);
        var client = ConcordClient.open(member.endpoint())) {
      member.mode = Mode.NOT_FOUND;
      var lease =
          new Lease(
              client.lease(), client.lease()::renew, ID, member.ttlSeconds, System.nanoTime());
      assertThat(lease.lost().get(60, TimeUnit.SECONDS))
          .isInstanceOf(ClientException.Rejected.class)
          .hasMessageContaining("lease not found");
      assertThat(lease.alive()).isFalse();
    }
  }

  /// The first member executes the grant, but its response is lost.
  @Test
  void a_grant_is_repeated_after_a_lost_answer() throws Exception {
    try (var first = new Member(3600);
        var second = new Member(3600);
        var client = ConcordClient.open(first.endpoint(), second.endpoint())) {
      first.refusal = Status.UNAVAILABLE;
      second.refusal =
          Status.FAILED_PRECONDITION.withDescription("etcdserver: lease already exists");
      var lease = client.lease().open(Duration.ofHours(1));
      assertThat(lease.alive()).isTrue();
      assertThat(second.asked.getCount()).as("the lease was renewed once").isZero();
    }
  }

  @Test
  void a_closed_lease_is_revoked_once_and_never_lost() throws Exception {
    try (var member = new Member(3600);
        var client = ConcordClient.open(member.endpoint())) {
      var lease = client.lease().open(Duration.ofHours(1));
      assertThat(lease.alive()).isTrue();
      lease.close();
      lease.close();
      assertThat(member.revocations).hasValue(1);
      assertThat(lease.alive()).isFalse();
      assertThat(lease.lost()).isNotDone();

      client.lease().open(Duration.ofHours(1)).close();
      assertThat(member.revocations).as("the member does not know the lease").hasValue(2);
      assertThatThrownBy(() -> client.lease().revoke(ID))
          .isInstanceOf(ClientException.Rejected.class);
    }
  }

  @Test
  void renewals_go_to_another_member_in_time() throws Exception {
    try (var silent = new Member(10);
        var other = new Member(10);
        var client = ConcordClient.open(silent.endpoint(), other.endpoint())) {
      silent.mode = Mode.SILENT;
      var lease =
          new Lease(
              client.lease(), client.lease()::renew, ID, silent.ttlSeconds, System.nanoTime());
      assertThat(other.asked.await(60, TimeUnit.SECONDS)).isTrue();
      assertThat(lease.lost()).isNotDone();
    }
  }
}
