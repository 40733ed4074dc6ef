package io.concordkv.server.grpc;

import static io.concordkv.server.grpc.WiredClient.framed;
import static io.concordkv.server.grpc.WiredClient.headers;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.budget.MemoryUse;
import io.concordkv.edge.wire.NetworkLimits;
import io.grpc.Metadata;
import io.grpc.Status;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Random;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The course of a call, from its frames to the events of its service and back.
class NetworkCallTest {
  private static final byte[] SMALL = framed(0, new byte[3]);
  private static final Metadata.Key<byte[]> BINARY =
      Metadata.Key.of("x-bin", Metadata.BINARY_BYTE_MARSHALLER);

  private final WiredClient client = new WiredClient();

  @AfterEach
  void close() {
    client.close();
  }

  private static void answer(WiredClient.Served served, byte[] answer) {
    served.call.sendHeaders(new Metadata());
    served.call.sendMessage(answer);
  }

  @Test
  void a_unary_request_arrives_with_its_end_and_the_answer_leaves_with_the_status() {
    var served = client.start(1, headers("Unary"), 2);
    client.data(1, SMALL, false);
    assertThat(served.events).isEmpty();
    assertThat(client.reservedBytes()).isPositive();

    client.data(1, new byte[0], true);
    assertThat(served.events).containsExactly("message 3", "end");
    assertThat(client.reservedBytes()).isZero();

    answer(served, new byte[7]);
    assertThat(client.frames()).isEmpty();
    served.call.close(Status.OK, new Metadata());
    assertThat(client.frames())
        .containsExactly("1 headers :status=200", "1 data 12", "1 trailers grpc-status=0");
    assertThat(served.events).endsWith("complete");
    assertThat(client.counted).containsExactly(Status.Code.OK);
  }

  @Test
  void headers_can_end_the_requests() {
    client.headers(1, headers("Stream"), true);
    assertThat(client.calls.getFirst().events).containsExactly("ready", "end");

    var served = client.start(3, headers("Stream"), 1);
    client.headers(3, new DefaultHttp2Headers().add("trailer", "1"), true);
    assertThat(served.events).containsExactly("end");
  }

  @Test
  void a_byte_after_the_request_of_a_unary_call_fails_it_before_that_is_parsed() {
    var served = client.start(1, headers("Unary"), 2);
    client.data(1, SMALL, false);
    client.data(1, new byte[1], false);
    assertThat(served.events).containsExactly("cancel");
  }

  @Test
  void an_early_status_is_encoded_and_frees_the_stream() {
    var served = client.start(1, headers("Stream"), 1);
    var trailers = new Metadata();
    trailers.put(BINARY, new byte[] {-1});
    trailers.put(Metadata.Key.of("grpc-status", Metadata.ASCII_STRING_MARSHALLER), "0");
    trailers.put(Metadata.Key.of("broken", Metadata.ASCII_STRING_MARSHALLER), "a\nb");
    served.call.close(Status.ABORTED.withDescription(" 1 %\né "), trailers);
    served.call.close(Status.OK, new Metadata());

    assertThat(client.frames())
        .containsExactly(
            "1 trailers :status=200 x-bin=/w grpc-status=10 grpc-message=%201 %25%0A%C3%A9%20",
            "1 reset NO_ERROR");
    assertThat(served.events).containsExactly("complete");
    assertThat(client.handler.connection().numActiveStreams()).isZero();
  }

  @Test
  void a_stream_that_the_client_leaves_open_is_reset_after_its_answers() {
    var served = client.start(1, headers("Stream"), 1);
    answer(served, new byte[100_000]);
    served.call.close(Status.OK, new Metadata());
    assertThat(client.frames()).noneMatch(frame -> frame.matches("1 (reset|trailers).*"));
    assertThat(served.events).as("the answer still needs memory").isEmpty();

    client.window(1, 100_000);
    assertThat(client.frames()).endsWith("1 trailers grpc-status=0", "1 reset NO_ERROR");
    assertThat(served.events).containsExactly("complete");
  }

  @Test
  void binary_headers_are_decoded_with_and_without_padding() {
    var served = client.start(1, headers("Stream").add("x-bin", "AQ==, Ag").add("host", "h"), 1);
    assertThat(served.headers.getAll(BINARY)).containsExactly(new byte[] {1}, new byte[] {2});
    assertThat(served.call.getAuthority()).isEqualTo("h");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          content-type  | application/grpc-web | 415 | 13 | content-type
          :method       | GET                  | 405 | 13 | POST
          :path         | test/Unary           | 200 | 12 | malformed method name
          grpc-timeout  | 1                    | 400 | 13 | grpc-timeout
          grpc-timeout  | -1S                  | 400 | 13 | grpc-timeout
          grpc-timeout  | 123456789S           | 400 | 13 | grpc-timeout
          grpc-encoding | snappy               | 200 | 12 | grpc-accept-encoding=gzip
          x-bin         | ?                    | 400 | 13 | Base64
          x-bin         | ,,,,,,,,             | 400 | 13 | too many values
          """)
  void invalid_headers_start_no_call(String name, String value, int http, int code, String why) {
    client.headers(1, headers("Unary").set(name, value), false);

    var frames = client.frames();
    assertThat(frames.getFirst()).contains(":status=" + http, "grpc-status=" + code, why);
    assertThat(frames).endsWith("1 reset NO_ERROR");
    assertThat(client.calls).isEmpty();
  }

  @Test
  void requests_wait_for_the_service_and_hold_the_client_back() {
    var served = client.start(1, headers("Stream"), 0);
    var part = framed(0, new byte[10_000]);
    int count = NetworkLimits.GRPC_WINDOW_BYTES / part.length;
    for (int i = 0; i < count; i++) {
      client.data(1, part, false);
    }
    assertThat(client.frames()).isEmpty();
    assertThat(served.events).isEmpty();
    assertThat(client.reservedBytes()).isGreaterThan(count * 10_000L);

    served.call.request(1);
    assertThat(client.frames()).isEmpty();
    assertThat(served.events).hasSize(1);

    served.whenMessage = () -> served.call.request(1);
    served.call.request(1);
    assertThat(client.frames()).containsExactly("1 window");
    assertThat(served.events).hasSize(count);
    assertThat(client.reservedBytes()).isZero();
  }

  @Test
  void the_end_of_the_requests_follows_the_last_one() {
    var served = client.start(1, headers("Stream"), 0);
    client.data(1, SMALL, true);
    assertThat(served.events).isEmpty();

    served.call.request(1);
    var _ = client.frames();
    assertThat(served.events).containsExactly("message 3", "end");
  }

  @Test
  void a_message_may_be_larger_than_the_window() {
    var message = new byte[WiredClient.MESSAGE_BYTES];
    new Random(1).nextBytes(message);
    var served = client.start(1, headers("Unary"), 1);
    client.data(1, framed(0, message), true);
    assertThat(served.messages).containsExactly(message);

    var _ = client.frames();
    client.window(1, 2 * message.length);
    answer(served, message);
    served.call.close(Status.OK, new Metadata());
    assertThat(client.frames()).endsWith("1 trailers grpc-status=0");
    assertThat(client.data.toByteArray()).isEqualTo(framed(0, message));
  }

  @Test
  void a_call_is_not_ready_while_its_answers_wait_for_the_client() {
    var served = client.start(1, headers("Stream"), 1);
    answer(served, new byte[200_000]);
    var _ = client.frames();
    assertThat(served.call.isReady()).isFalse();

    client.window(1, 200_000);
    assertThat(served.call.isReady()).isTrue();
    assertThat(served.events).containsExactly("ready");
  }

  private void assertFailed(WiredClient.Served served, Status.Code code, String why) {
    assertThat(client.frames())
        .anyMatch(frame -> frame.contains("grpc-status=" + code.value()) && frame.contains(why));
    assertThat(served.events).endsWith("cancel").doesNotContain("end");
    assertThat(client.counted).containsExactly(code);
    assertThat(client.reservedBytes()).isZero();
  }

  @Test
  void a_message_above_the_limit_is_refused_by_its_prefix() {
    var served = client.start(1, headers("Unary"), 1);
    client.data(1, new byte[] {0, -1, -1, -1, -1}, false);
    assertFailed(served, Status.Code.RESOURCE_EXHAUSTED, "(4294967295 vs. 2097152)");
  }

  @Test
  void a_stream_must_not_end_within_a_message() {
    var served = client.start(1, headers("Unary"), 1);
    client.data(1, Arrays.copyOf(SMALL, 2), true);
    assertFailed(served, Status.Code.INTERNAL, "within a message");
  }

  static byte[] gzip(byte[] plain) throws IOException {
    var bytes = new ByteArrayOutputStream();
    try (var out = new GZIPOutputStream(bytes)) {
      out.write(plain);
    }
    return bytes.toByteArray();
  }

  @Test
  void the_limit_also_holds_after_decompression() throws IOException {
    var served = client.start(1, headers("Stream").add("grpc-encoding", "gzip"), 2);
    client.data(1, framed(1, gzip(new byte[WiredClient.MESSAGE_BYTES])), false);
    client.data(1, framed(1, gzip(new byte[WiredClient.MESSAGE_BYTES + 1])), false);
    assertFailed(served, Status.Code.RESOURCE_EXHAUSTED, "after decompression");
    assertThat(served.messages).hasSize(1);
  }

  @Test
  void a_request_without_memory_is_refused_with_the_name_of_the_limit() {
    var served = client.start(1, headers("Unary"), 1);
    long others = client.budget.freeBytes(MemoryUse.REQUESTS) - 100_000;
    client.budget.charge(MemoryUse.REQUESTS, others);
    client.data(1, Arrays.copyOf(framed(0, new byte[300_000]), 200_000), false);
    client.budget.release(MemoryUse.REQUESTS, others);
    assertFailed(served, Status.Code.RESOURCE_EXHAUSTED, "the limit for requests");
  }

  @Test
  void an_exception_of_a_service_ends_only_its_call() {
    var served = client.start(1, headers("Stream"), 1);
    served.whenMessage =
        () -> {
          throw new IllegalStateException("on purpose");
        };
    client.data(1, SMALL, true);
    assertFailed(served, Status.Code.UNKNOWN, "Application error");
    assertThat(client.server.isOpen()).isTrue();
  }

  @Test
  void a_reset_cancels_the_call_and_frees_its_answers() {
    var served = client.start(1, headers("Stream"), 1);
    answer(served, new byte[500_000]);
    var _ = client.frames();
    served.call.sendMessage(new byte[10]);

    client.reset(1);
    served.call.sendMessage(new byte[10]);

    assertThat(served.call.isCancelled()).isTrue();
    assertThat(served.events).containsExactly("cancel");
    assertThat(client.counted).containsExactly(Status.Code.CANCELLED);
    assertThat(client.server.isOpen()).isTrue();
  }

  @Test
  void the_calls_of_a_client_that_disconnects_count_as_cancelled() {
    var _ = client.start(1, headers("Stream"), 1);
    var _ = client.start(3, headers("Unary"), 1);
    var unread = client.start(5, headers("Unary"), 1);
    answer(unread, new byte[500_000]);
    unread.call.close(Status.OK, new Metadata());
    var _ = client.frames();
    var _ = client.server.pipeline().firstContext().close();
    var _ = client.frames();
    assertThat(client.counted).hasSize(3).containsOnly(Status.Code.CANCELLED);
  }

  @Test
  void a_deadline_cancels_the_call() {
    var served = client.start(1, headers("Unary").add("grpc-timeout", "2H"), 1);
    client.pass(Duration.ofMinutes(100));
    assertThat(served.context.getDeadline()).isNotNull();
    assertThat(served.events).isEmpty();

    client.pass(Duration.ofMinutes(21));
    assertThat(client.frames()).containsExactly("1 reset CANCEL");
    assertThat(served.events).containsExactly("cancel");
    assertThat(client.counted).containsExactly(Status.Code.DEADLINE_EXCEEDED);
  }

  @Test
  void the_longest_timeout_does_not_overflow() {
    var served = client.start(1, headers("Unary").add("grpc-timeout", "99999999H"), 1);
    assertThat(client.frames()).isEmpty();
    assertThat(served.call.isCancelled()).isFalse();
  }
}
