package io.concordkv.server.grpc;

import static io.concordkv.server.grpc.WiredClient.headers;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.budget.MemoryUse;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/// Pings, the end of a connection, and clients that read nothing.
class GrpcConnectionTest {
  private static final Duration DELAY = Duration.ofMillis(ConnectionPings.MAX_DELAY_MILLIS);

  private final WiredClient client = new WiredClient();

  @AfterEach
  void close() {
    client.close();
  }

  @Test
  void the_reply_to_a_ping_leaves_with_the_next_answer() {
    var served = client.start(1, headers("Stream"), 1);
    client.ping(false, 7);
    assertThat(client.frames()).isEmpty();

    served.call.sendHeaders(new Metadata());
    served.call.sendMessage(new byte[1]);
    assertThat(client.frames()).contains("reply 7", "1 data 6");
  }

  @Test
  void a_reply_waits_only_for_a_moment_and_only_alone() {
    client.ping(false, 1);
    client.pass(DELAY);
    assertThat(client.frames()).containsExactly("reply 1");

    client.ping(false, 2);
    client.ping(false, 3);
    assertThat(client.frames()).containsExactly("reply 2", "reply 3");
  }

  @Test
  void a_client_that_receives_a_large_answer_may_ping_and_gets_replies_at_once() {
    var served = client.start(1, headers("Stream"), 1);
    served.call.sendHeaders(new Metadata());
    served.call.sendMessage(new byte[1 << 20]);
    var _ = client.frames();
    for (int i = 0; i < 10; i++) {
      client.ping(false, i);
      assertThat(client.frames()).containsExactly("reply " + i);
    }
  }

  @Test
  void a_client_that_pings_too_often_is_disconnected() {
    var served = client.start(1, headers("Stream"), 1);
    for (int i = 0; i < 10; i++) {
      client.pass(WiredClient.SHORTEST_PING);
      client.ping(false, i);
    }
    for (int i = 0; i < ConnectionPings.MAX_STRIKES; i++) {
      client.ping(false, i);
    }
    assertThat(client.server.isOpen()).isTrue();

    client.ping(false, 0);
    assertThat(client.frames()).endsWith("goaway 1 ENHANCE_YOUR_CALM");
    assertThat(served.events).containsExactly("cancel");
  }

  @Test
  void a_client_without_calls_may_hardly_ping() {
    for (int i = 0; i <= ConnectionPings.MAX_STRIKES + 1; i++) {
      assertThat(client.server.isOpen()).isTrue();
      client.pass(WiredClient.SHORTEST_PING);
      client.ping(false, i);
    }
    assertThat(client.server.isOpen()).isFalse();
  }

  @Test
  void a_silent_client_gets_pings_and_must_reply() {
    client.pass(WiredClient.PING_INTERVAL);
    assertThat(client.frames()).containsExactly("ping 0");
    client.ping(true, 0);
    client.pass(WiredClient.PING_TIMEOUT);
    assertThat(client.frames()).isEmpty();

    client.pass(WiredClient.PING_INTERVAL);
    assertThat(client.frames()).containsExactly("ping 0");
    client.pass(WiredClient.PING_TIMEOUT);
    assertThat(client.server.isOpen()).isFalse();
  }

  @Test
  void a_closing_connection_serves_the_calls_that_were_on_their_way() {
    var closed = client.server.pipeline().close();
    var frames = client.frames();
    assertThat(frames).hasSize(2).startsWith("goaway " + Integer.MAX_VALUE + " NO_ERROR");
    var served = client.start(1, headers("Stream"), 1);
    client.ping(true, Long.parseLong(frames.getLast().substring("ping ".length())));
    assertThat(client.frames()).containsExactly("goaway 1 NO_ERROR");
    client.headers(3, headers("Stream"), false);
    assertThat(client.frames()).containsExactly("3 reset REFUSED_STREAM");
    assertThat(closed.isDone()).isFalse();

    served.call.close(Status.OK, new Metadata());
    assertThat(client.frames()).first().asString().contains("grpc-status=0");
    assertThat(closed.isSuccess()).isTrue();
  }

  @Test
  void a_closing_connection_does_not_wait_long_for_a_silent_client() {
    var closed = client.server.pipeline().close();
    client.pass(Duration.ofSeconds(5));
    assertThat(closed.isSuccess()).isTrue();
  }

  @Test
  void a_client_may_cancel_thousands_of_calls_at_once() {
    for (int stream = 1; stream < 4000; stream += 2) {
      var _ = client.start(stream, headers("Stream"), 1);
      client.reset(stream);
    }
    assertThat(client.server.isOpen()).isTrue();
    assertThat(client.reservedBytes()).isZero();
  }

  @Test
  void responses_that_a_client_does_not_read_count_until_it_is_disconnected() {
    long others = client.budget.freeBytes(MemoryUse.REQUESTS) - (1 << 20);
    client.budget.charge(MemoryUse.REQUESTS, others);
    client.reading = false;
    int stream = 1;
    for (; client.server.isOpen() && stream < 20_000; stream += 2) {
      client.headers(stream, headers("Unary").set("grpc-timeout", "?"), true);
    }
    client.budget.release(MemoryUse.REQUESTS, others);
    assertThat(client.server.isOpen()).isFalse();
    assertThat(stream).isGreaterThan(1000);
  }
}
