package io.concordkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.client.transaction.TransactionOptions;
import io.concordkv.client.transaction.TransactionPriority;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.AuthenticateResponse;
import io.concordkv.proto.etcdserverpb.LeaseGrantRequest;
import io.concordkv.proto.etcdserverpb.LeaseGrantResponse;
import io.concordkv.proto.etcdserverpb.LeaseGrpc;
import io.concordkv.proto.v1.ReadRequest;
import io.grpc.BindableService;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
final class TransactionRequestsTest {
  private static final Duration DEADLINE = Duration.ofMillis(300);

  /// A token is the name of its user. Responses wait for `gate`.
  private static final class Logins extends AuthGrpc.AuthImplBase {
    final CompletableFuture<Boolean> gate = new CompletableFuture<>();
    final AtomicInteger count = new AtomicInteger();

    @Override
    public void authenticate(
        AuthenticateRequest request, StreamObserver<AuthenticateResponse> observer) {
      count.incrementAndGet();
      var _ =
          gate.thenRun(() -> {
            observer.onNext(AuthenticateResponse.newBuilder().setToken(request.getName()).build());
            observer.onCompleted();
          });
    }
  }

  /// Responds as a sharded keyspace, and notes the keyspace and the token of each grant.
  private static final class Grants extends LeaseGrpc.LeaseImplBase implements ServerInterceptor {
    final List<String> callers = new CopyOnWriteArrayList<>();

    @Override
    public void leaseGrant(LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> observer) {
      observer.onNext(LeaseGrantResponse.newBuilder().setID(request.getTTL()).build());
      observer.onCompleted();
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      var token = headers.get(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER));
      callers.add(token + "@" + headers.get(KeyspaceClient.HEADER));
      return next.startCall(
          new SimpleForwardingServerCall<>(call) {
            @Override
            public void sendHeaders(Metadata sent) {
              sent.put(ShardDiscovery.MEMBER, "1");
              super.sendHeaders(sent);
            }
          },
          headers);
    }
  }

  private static ClientOptions options(TestMember member) {
    return ClientOptions.of(member.endpoint()).withCallTimeout(Duration.ofHours(1));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void the_deadline_ends_the_wait_for_a_login_but_not_the_login(boolean own) {
    var logins = new Logins();
    try (var member = new TestMember(0, logins);
        var client =
            ConcordClient.open(
                own
                    ? options(member).withUser("ann", "secret")
                    : options(member).withUserOf("other", "ann", "secret"))) {
      assertThatThrownBy(() ->
              client.transact(
                  TransactionOptions.DEFAULT
                      .withPriority(TransactionPriority.HIGH)
                      .withTimeout(DEADLINE),
                  tx -> tx.get("k")))
          .isInstanceOf(ClientException.Overdue.class)
          .hasMessageContaining("nothing was written");

      logins.gate.complete(true);
      assertThatThrownBy(() -> client.internal().store().read(ReadRequest.getDefaultInstance()))
          .hasMessageContaining("Method not found");
      assertThat(logins.count).hasValue(1);
    }
  }

  @Test
  void a_timeout_must_be_positive_and_may_be_huge() {
    try (var member = new TestMember();
        var client = ConcordClient.open(options(member))) {
      assertThatThrownBy(() -> client.transact(Duration.ZERO, tx -> 0))
          .isInstanceOf(IllegalArgumentException.class);
      int result = client.transact(Duration.ofSeconds(Long.MAX_VALUE), tx -> 7);
      assertThat(result).isEqualTo(7);
    }
  }

  @Test
  void a_grant_in_another_keyspace_uses_its_user_and_does_not_describe_the_own_keyspace() {
    var logins = new Logins();
    logins.gate.complete(true);
    var grants = new Grants();
    BindableService service = () -> ServerInterceptors.intercept(grants, grants);
    try (var member = new TestMember(0, logins, service).withHistory();
        var calls =
            new CallRouter(
                options(member)
                    .withKeyspace("own")
                    .withUser("ann", "secret")
                    .withUserOf("other", "bob", "secret"),
                unchanged -> {})) {
      var requests = TransactionRequests.of(calls);
      assertThat(requests.grant("other", 60)).isEqualTo(60);
      assertThat(requests.sharded()).isFalse();
      assertThat(requests.grant("", 5)).isEqualTo(5);
      assertThat(requests.sharded()).isTrue();
      assertThat(grants.callers).containsExactly("bob@other", "ann@own");
    }
  }
}
