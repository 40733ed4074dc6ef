package io.concordkv.cli.overload;

import static io.concordkv.cli.overload.RawFrames.compressed;
import static io.concordkv.cli.overload.RawFrames.headers;
import static io.concordkv.cli.overload.RawFrames.message;
import static io.netty.handler.codec.http2.Http2FrameTypes.CONTINUATION;
import static io.netty.handler.codec.http2.Http2FrameTypes.DATA;
import static io.netty.handler.codec.http2.Http2FrameTypes.HEADERS;
import static io.netty.handler.codec.http2.Http2FrameTypes.PING;
import static io.netty.handler.codec.http2.Http2FrameTypes.RST_STREAM;
import static io.netty.handler.codec.http2.Http2FrameTypes.SETTINGS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.LeaseKeepAliveRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.WatchProgressRequest;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.testkit.Repetitions;
import io.grpc.Status;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Clients that ignore the rules of HTTP/2 and gRPC. A member with a heap of 64 MB serves another
/// client meanwhile, and frees all their memory afterwards.
@Tag("long")
final class FrameFloodsIT {
  private static final String PUT = "etcdserverpb.KV/Put";
  private static final String RANGE = "etcdserverpb.KV/Range";
  private static final String WATCH = "etcdserverpb.Watch/Watch";
  private static final String KEEP_ALIVE = "etcdserverpb.Lease/LeaseKeepAlive";

  private static final int LARGE_BYTES = 1_000_000;
  private static final int WIDE_WINDOW = 1 << 30;
  private static final byte[] NOTHING = {};
  private static final ByteString LARGE_KEY = WorstCalls.text("large");
  private static final byte[] GET_LARGE =
      message(RangeRequest.newBuilder().setKey(LARGE_KEY).build());

  @RegisterExtension
  static final TestCluster MEMBER = TestCluster.of("frame-floods", 1).withHeap(64);

  @BeforeEach
  void storeLargeValue() {
    if (!MEMBER.server(0).alive()) {
      MEMBER.restart(0);
      MEMBER.server(0).awaitReady(TestCluster.READY);
    }
    succeeds(put(LARGE_KEY, LARGE_BYTES));
  }

  @AfterEach
  void allMemoryIsFree() {
    assertThat(MEMBER.server(0).output()).doesNotContain("OutOf", "level=ERROR");
    awaitFree("requests|answers|watches");
  }

  private static PutRequest put(ByteString key, int bytes) {
    return PutRequest.newBuilder()
        .setKey(key)
        .setValue(ByteString.copyFrom(new byte[bytes]))
        .build();
  }

  private static void succeeds(PutRequest put) {
    try (var other = new RawCalls(MEMBER.clientPort(0))) {
      var outcome = other.run("default", KVGrpc.getPutMethod(), put);
      assertThat(outcome.code()).as(outcome.text()).isEqualTo(Status.Code.OK);
    }
  }

  private static Http2Headers gzip(String method) {
    return headers(method).add("grpc-encoding", "gzip");
  }

  /// The sum of the metrics whose name and labels match.
  private static double metric(String pattern) {
    return Eventually.until(FrameFloodsIT::metrics, page -> !page.isEmpty())
        .lines()
        .filter(Pattern.compile(pattern + " \\S+").asMatchPredicate())
        .map(line -> Double.valueOf(line.substring(line.lastIndexOf(' '))))
        .reduce(Double::sum)
        .orElseThrow();
  }

  /// Empty while the member has no memory for requests.
  private static String metrics() {
    try {
      var url = URI.create(MEMBER.url(0) + "/metrics").toURL();
      var call = (HttpURLConnection) url.openConnection();
      boolean refused = call.getResponseCode() == 429;
      // An unread error would keep its connection, and the member has room for about 100.
      try (var body = refused ? call.getErrorStream() : call.getInputStream()) {
        var page = body == null ? "" : new String(body.readAllBytes(), StandardCharsets.UTF_8);
        return refused ? "" : page;
      }
    } catch (IOException e) {
      throw new AssertionError(MEMBER.server(0).output(), e);
    }
  }

  private static void awaitFree(String uses) {
    var _ =
        Eventually.until(
            () -> metric("concordkv_memory_used_bytes\\{use=\"(" + uses + ")\"}"),
            bytes -> bytes == 0);
  }

  /// Waits until the member has read all frames, or has disconnected the client.
  private static void awaitRead(RawFrames client) {
    var started = "grpc_server_started_total\\{grpc_method=\"LeaseLeases\".*";
    double before = metric(started);
    int _ = client.begin(headers("etcdserverpb.Lease/LeaseLeases"), true);
    var _ =
        Eventually.holds(
            "the member has read all frames",
            TestCluster.READY.multipliedBy(3),
            () -> !client.isConnected() || metric(started) > before);
  }

  private static RawFrames connect(int windowBytes) throws IOException {
    return new RawFrames(MEMBER.clientPort(0), windowBytes);
  }

  /// Repeats a step and reads nothing. Another client is served before this one leaves.
  private static void flood(RawFrames client, int times, Consumer<RawFrames> step) {
    for (int i = 0; i < times; i++) {
      step.accept(client);
    }
    awaitRead(client);
    succeeds(put(WorstCalls.text("other"), 10_000));
  }

  private static void flood(int times, Consumer<RawFrames> step) throws IOException {
    try (var client = connect(WIDE_WINDOW)) {
      flood(client, times, step);
    }
  }

  /// Returns a client whose socket takes no more responses.
  private static RawFrames congested() throws IOException {
    var client = connect(WIDE_WINDOW);
    for (int i = 0; i < 6; i++) {
      flood(client, 1, each -> each.call(headers(RANGE), GET_LARGE, true));
    }
    return client;
  }

  @Test
  void a_slow_reader_gets_its_whole_answer() throws IOException, Http2Exception {
    try (var client = connect(500)) {
      assertThat(client.outcome(client.call(headers(RANGE), GET_LARGE, true))).isEqualTo("0 ");
      assertThat(client.answerBytes()).isGreaterThan(LARGE_BYTES);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, WIDE_WINDOW})
  void large_answers_that_are_never_read_have_a_limit(int windowBytes) throws IOException {
    try (var client = connect(windowBytes)) {
      flood(client, 500, each -> each.call(headers(RANGE), GET_LARGE, true));
    }
  }

  @Test
  void unread_answers_are_freed_at_their_deadline() throws IOException {
    var hurried = headers(RANGE).add("grpc-timeout", "300m");
    try (var client = connect(WIDE_WINDOW)) {
      for (int round = 0; round < 20; round++) {
        flood(client, 6, each -> each.call(hurried, GET_LARGE, true));
        awaitFree("answers");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {PUT, WATCH, "unknown/Method"})
  void calls_of_a_few_bytes_have_a_limit(String method) throws IOException, Http2Exception {
    var headers = headers(method);
    flood(100_000, client -> client.begin(headers, true));
    try (var client = connect(WIDE_WINDOW)) {
      for (int i = 0; i < 200_000; i++) {
        int _ = client.begin(headers, true);
      }
      client.leave();
      assertThat(client.outcome(0)).isEqualTo(RawFrames.DISCONNECTED);
    }
  }

  @Test
  void failed_calls_keep_no_headers_while_their_status_is_unread() throws IOException {
    var large = headers(PUT).add("large", "~".repeat(LARGE_BYTES));
    try (var client = congested()) {
      flood(client, 100, each -> each.begin(large, true));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {RANGE, WATCH})
  void floods_of_resets_have_a_limit(String method) throws IOException {
    var headers = headers(method);
    var request = method.equals(RANGE) ? GET_LARGE : message(WorstCalls.watch(LARGE_KEY, 0));
    flood(120_000, client -> cancel(client, client.call(headers, request, true)));
  }

  @Test
  void cancelled_puts_of_compressed_values_have_a_limit() throws IOException {
    var put = compressed(put(LARGE_KEY, LARGE_BYTES));
    flood(300, client -> cancel(client, client.call(gzip(PUT), put, true)));
  }

  private static void cancel(RawFrames client, int stream) {
    client.frame(RST_STREAM, 0, stream, RawFrames.number((int) Http2Error.CANCEL.code()));
  }

  @ParameterizedTest
  @ValueSource(bytes = {PING, SETTINGS})
  void floods_of_frames_with_replies_end_the_connection(byte type) throws IOException {
    var payload = new byte[type == PING ? Long.BYTES : 0];
    try (var client = congested()) {
      flood(client, 500_000, each -> each.frame(type, 0, 0, payload));
      var _ = Eventually.until(client::isConnected, connected -> !connected);
    }
  }

  @ParameterizedTest
  @ValueSource(bytes = {DATA, CONTINUATION})
  void floods_of_empty_frames_end_the_connection(byte type) throws IOException {
    try (var client = connect(WIDE_WINDOW)) {
      if (type == DATA) {
        int _ = client.begin(headers(PUT), false);
      } else {
        client.frame(HEADERS, 0, 1, NOTHING);
      }
      flood(client, 2_000_000, each -> each.frame(type, 0, 1, NOTHING));
      var _ = Eventually.until(client::isConnected, connected -> !connected);
    }
  }

  @Test
  void oversized_messages_fail_only_their_call() throws IOException, Http2Exception {
    var huge = put(LARGE_KEY, 100 * LARGE_BYTES);
    var bomb = compressed(huge);
    try (var client = connect(WIDE_WINDOW)) {
      assertThat(client.outcome(client.call(headers(PUT), new byte[] {0, -1, -1, -1, -1}, false)))
          .startsWith("8 grpc: received message larger than max (4294967295 vs.");
      assertThat(client.outcome(client.call(gzip(PUT), bomb, true)))
          .startsWith("8 grpc: received message after decompression larger than max");
      flood(client, 20, each -> each.call(gzip(PUT), bomb, true));
      assertThat(client.outcome(client.call(headers(RANGE), GET_LARGE, true))).isEqualTo("0 ");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 5})
  void compressed_requests_of_calls_that_do_not_end_have_a_limit(int moreBytes) throws IOException {
    var put = compressed(put(LARGE_KEY, LARGE_BYTES));
    var requests = Arrays.copyOf(put, put.length + moreBytes);
    flood(300, client -> client.call(gzip(PUT), requests, false));
  }

  @Test
  void oversized_headers_fail_their_call() throws IOException, Http2Exception {
    try (var client = connect(WIDE_WINDOW)) {
      var large = headers(RANGE).add("large", "~".repeat(2_200_000));
      assertThat(client.outcome(client.call(large, GET_LARGE, true))).isEqualTo("HTTP 431");
      var huge = headers(RANGE).add("large", "~".repeat(20_000_000));
      assertThat(client.outcome(client.begin(huge, true))).isEqualTo(RawFrames.DISCONNECTED);
    }
  }

  /// HPACK repeats a header in one byte.
  @Test
  void calls_with_many_headers_have_a_limit() throws IOException, Http2Exception {
    var many = headers(PUT).add("a", Collections.nCopies(40_000, "b"));
    flood(20, client -> client.begin(many, false));
    var joined = headers(PUT).add("a-bin", Collections.nCopies(40_000, ",,,,,,,"));
    try (var client = connect(WIDE_WINDOW)) {
      assertThat(client.outcome(client.begin(joined, false))).endsWith("has too many values");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {":authority", "host"})
  void streams_with_a_long_host_have_a_limit(String header) throws IOException {
    var large = headers(WATCH).add(header, "~".repeat(LARGE_BYTES));
    flood(100, client -> client.begin(large, false));
  }

  @ParameterizedTest
  @ValueSource(strings = {WATCH, KEEP_ALIVE})
  void requests_on_paused_streams_have_a_limit(String method) throws IOException {
    var progress = WatchProgressRequest.getDefaultInstance();
    var request =
        message(
            method.equals(WATCH)
                ? WatchRequest.newBuilder().setProgressRequest(progress).build()
                : LeaseKeepAliveRequest.newBuilder().setID(1).build());
    var requests = ByteString.copyFrom(Collections.nCopies(140_000, ByteString.copyFrom(request)));
    var bytes = requests.toByteArray();
    try (var client = connect(0)) {
      flood(client, 100, each -> each.call(headers(method), bytes, false));
    }
  }

  @Test
  void streams_keep_nothing_of_requests_in_frames_of_one_byte() throws IOException {
    var ignored = message(WorstCalls.watch(ByteString.copyFrom(new byte[60_000]), 0));
    // A field that the member does not know, so it keeps no watch.
    ignored[5] = (15 << 3) | 2;
    flood(
        Repetitions.of(20, 250),
        client -> client.send(client.begin(headers(WATCH), false), ignored, 1, false));
  }
}
