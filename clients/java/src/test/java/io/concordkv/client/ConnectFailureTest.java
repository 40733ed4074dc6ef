package io.concordkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.client.internal.failure.ConnectFailure;
import io.concordkv.client.internal.failure.ConnectFailure.Cause;
import io.concordkv.client.internal.failure.FailureText;
import io.grpc.Status;
import java.net.ConnectException;
import java.net.UnknownHostException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ConnectFailureTest {
  @ParameterizedTest
  @CsvSource({
    "Connection refused: refused.example/10.0.0.9:2379, REFUSED",
    "finishConnect(..) failed with error(-111): Connection refused: /10.0.0.9:2379, REFUSED",
    "connection timed out after 2000 ms: refused.example/10.0.0.9:2379, TIMED_OUT",
    "finishConnect(..) failed with error(-113): No route to host: /10.0.0.9:2379, NO_ROUTE",
    "Network is unreachable, NO_ROUTE",
    "Verbindungsaufbau abgelehnt, OTHER",
    "'http, none, proxy => etcd, status: 503 Connection refused', OTHER",
    ", OTHER"
  })
  void only_a_refusal_of_the_host_is_called_one(String message, Cause cause) {
    var failure = new ConnectException(message);
    assertThat(ConnectFailure.of(failure)).extracting("cause").isEqualTo(cause);
    assertThat(FailureText.of(Status.UNAVAILABLE.withCause(failure)).equals("connection refused"))
        .isEqualTo(cause == Cause.REFUSED);
  }

  @ParameterizedTest
  @CsvSource({
    "etcd: Name or service not known, NO_SUCH_NAME",
    "etcd: No address associated with hostname, NO_SUCH_NAME",
    "etcd: Name does not resolve, NO_SUCH_NAME",
    "Unable to resolve host etcd in hosts file /hosts, NO_SUCH_NAME",
    "Unable to resolve host etcd as hosts file /hosts not found, RESOLVER_FAILED",
    "etcd: Temporary failure in name resolution, RESOLVER_FAILED",
    "etcd: Try again, RESOLVER_FAILED",
    "etcd, UNRESOLVED",
    ", UNRESOLVED"
  })
  void a_missing_name_differs_from_a_failed_resolver(String message, Cause cause) {
    var failure = new UnknownHostException(message);
    assertThat(ConnectFailure.of(failure)).extracting("cause").isEqualTo(cause);
    assertThat(FailureText.of(Status.UNAVAILABLE.withCause(failure)))
        .isEqualTo(
            cause == Cause.RESOLVER_FAILED
                ? "unknown host (the resolver has failed: " + message + ")"
                : "unknown host");
  }
}
