package io.concordkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.concordkv.proto.health.HealthGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors.CheckedForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/// A proxy that reloads can end a health check with GOAWAY, although its members serve.
final class RefusedCheckTest {
  private static final Duration LONG = Duration.ofMinutes(1);
  private static final Status GOAWAY =
      Status.UNAVAILABLE.withDescription(
          "Abrupt GOAWAY closed sent stream. HTTP/2 error code: NO_ERROR");

  private record RefusingChecks(AtomicInteger left) implements ClientInterceptor {
    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      return new CheckedForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        protected void checkedStart(Listener<A> listener, Metadata headers) throws StatusException {
          if (HealthGrpc.SERVICE_NAME.equals(method.getServiceName())
              && left.getAndDecrement() > 0) {
            throw GOAWAY.asException();
          }
          delegate().start(listener, headers);
        }
      };
    }
  }

  private static void put(TestMember member, int refusedChecks) {
    var options =
        ClientOptions.of(List.of(Endpoint.parse(member.endpoint())))
            .withDialTimeout(LONG)
            .withCallTimeout(LONG);
    var refusing = new RefusingChecks(new AtomicInteger(refusedChecks));
    try (var client = ConcordClient.open(options, channel -> channel.intercept(refusing))) {
      client.kv().put("k", "v");
    }
  }

  @Test
  void a_check_that_goaway_has_ended_is_repeated() {
    try (var member = new TestMember()) {
      put(member, 2);
      assertThat(member.writes).hasValue(1);
    }
  }

  @Test
  void a_member_whose_checks_are_always_refused_is_unreachable() {
    try (var member = new TestMember()) {
      assertThatExceptionOfType(ClientException.Unreachable.class)
          .isThrownBy(() -> put(member, Integer.MAX_VALUE));
      assertThat(member.writes).hasValue(0);
    }
  }
}
