package io.concordkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.client.MemberConnection.Health;
import io.concordkv.proto.health.HealthGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Each check of a member that refuses connections resets its channel.
final class ReconnectionIT {
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  /// Nothing listens at this port, and no other program gets it.
  private final Socket port = new Socket();

  private ClientOptions options;

  @BeforeEach
  void reserve() throws IOException {
    port.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    var endpoint = Endpoint.parse("http://127.0.0.1:" + port.getLocalPort());
    options =
        ClientOptions.of(List.of(endpoint)).withDialTimeout(PATIENCE).withCallTimeout(PATIENCE);
  }

  @AfterEach
  void release() throws IOException {
    port.close();
  }

  private static Health check(MemberConnection member) {
    return member.check().orTimeout(2 * PATIENCE.toSeconds(), TimeUnit.SECONDS).join();
  }

  @Test
  void calls_start_while_the_channel_is_reset() {
    try (var calls = new CallRouter(options, channel -> {})) {
      var member = calls.members().get(0);
      var checks =
          CompletableFuture.runAsync(() -> {
            for (int i = 0; i < 300; i++) {
              assertThat(check(member)).isInstanceOf(Health.Unreachable.class);
            }
          });
      while (!checks.isDone()) {
        var call = member.call(HealthGrpc.getCheckMethod(), CallOptions.DEFAULT, false, "");
        call.start(new ClientCall.Listener<>() {}, new Metadata());
        call.cancel("it has started", null);
      }
      checks.join();
    }
  }

  @Test
  void a_check_that_cannot_start_does_not_block_later_checks() {
    var broken = new AtomicBoolean(true);
    var interceptor =
        new ClientInterceptor() {
          @Override
          public <Q, A> ClientCall<Q, A> interceptCall(
              MethodDescriptor<Q, A> method, CallOptions given, Channel next) {
            if (broken.getAndSet(false)) {
              throw new IllegalStateException("no credentials yet");
            }
            return next.newCall(method, given);
          }
        };
    try (var calls = new CallRouter(options, channel -> channel.intercept(interceptor))) {
      var member = calls.members().get(0);
      assertThat(check(member).toString()).contains("Unreachable", "no credentials yet");
      assertThat(check(member).toString()).contains("Unreachable", "refused");
    }
  }
}
