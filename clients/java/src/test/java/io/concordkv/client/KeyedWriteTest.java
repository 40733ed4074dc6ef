package io.concordkv.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.concordkv.client.ClientException.OutcomeUnknown;
import io.concordkv.client.ClientException.Rejected;
import io.concordkv.client.internal.failure.ErrorNames;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.PutResponse;
import io.concordkv.proto.v1.KeyedKVGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The resends of a put. Real members respond to health checks, and an interceptor ends the puts.
@Timeout(120)
final class KeyedWriteTest {
  private static final Duration LONG = Duration.ofHours(1);
  private static final String GIVEN = "订单 7";
  private static final PutRequest PUT = PutRequest.getDefaultInstance();

  /// A put that the test ends.
  ///
  /// @param kind as in `resends.tsv`
  /// @param end takes a failure of that table
  private record Sent(String kind, String key, String member, Consumer<String> end) {}

  private record Puts(Consumer<Sent> arrived) implements ClientInterceptor {
    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      if (!"Put".equals(method.getBareMethodName())) {
        return next.newCall(method, options);
      }
      return new ClientCall<>() {
        @Override
        public void start(Listener<A> listener, Metadata headers) {
          boolean keyed = KeyedKVGrpc.SERVICE_NAME.equals(method.getServiceName());
          boolean resent = text(headers, "concord-resent-after") != null;
          var given =
              headers.get(Metadata.Key.of("idempotency-key-bin", Metadata.BINARY_BYTE_MARSHALLER));
          arrived.accept(
              new Sent(
                  keyed ? (resent ? "resent" : "keyed") : (resent ? "a copy for KV" : "first"),
                  given == null
                      ? Objects.requireNonNull(text(headers, "idempotency-key"))
                      : new String(given, UTF_8),
                  next.authority(),
                  failure -> end(failure, method, options, listener)));
        }

        @Override
        public void request(int messages) {}

        @Override
        public void cancel(@Nullable String message, @Nullable Throwable cause) {}

        @Override
        public void halfClose() {}

        @Override
        public void sendMessage(Q message) {}
      };
    }

    private static @Nullable String text(Metadata headers, String name) {
      return headers.get(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER));
    }

    private static <A> void end(
        String failure,
        MethodDescriptor<?, A> method,
        CallOptions options,
        ClientCall.Listener<A> listener) {
      var trace =
          options.getStreamTracerFactories().get(0).newClientStreamTracer(null, new Metadata());
      if (!failure.equals("unsent")) {
        trace.outboundMessage(0);
      }
      var trailers = new Metadata();
      var status = status(failure);
      if (status.isOk()) {
        listener.onMessage(
            method.parseResponse(PutResponse.getDefaultInstance().toByteString().newInput()));
      } else if (failure.matches("[A-Z_]+")) {
        trailers =
            failure.equals(status.getCode().name()) && !failure.equals("PERMISSION_DENIED")
                ? trailers
                : ErrorNames.trailers(failure);
        trace.inboundTrailers(trailers);
      }
      listener.onClose(
          status.getDescription() == null ? status.withDescription(failure) : status, trailers);
    }

    private static Status status(String failure) {
      return switch (failure) {
        case "ok" -> Status.OK;
        case "unsent",
            "cut",
            "UNAVAILABLE",
            "NO_LEADER",
            "NOT_PRIMARY",
            "TIMEOUT",
            "LEADER_CHANGED",
            "STOPPED",
            "PARTLY_DELETED" ->
            Status.UNAVAILABLE;
        case "goaway" ->
            Status.UNAVAILABLE.withDescription(
                "Abrupt GOAWAY closed sent stream. HTTP/2 error code: NO_ERROR");
        case "reset" ->
            Status.UNAVAILABLE.withDescription(
                "RST_STREAM closed stream. HTTP/2 error code: REFUSED_STREAM");
        case "oversized" ->
            Status.RESOURCE_EXHAUSTED.withDescription("gRPC message exceeds maximum size");
        case "PERMISSION_DENIED" -> Status.PERMISSION_DENIED;
        case "NO_SPACE", "TOO_MANY_REQUESTS" -> Status.RESOURCE_EXHAUSTED;
        case "OUTCOME_FORGOTTEN", "ANSWER_LEFT_OUT", "RESPONSE_LOST" -> Status.UNKNOWN;
        case "UPGRADE_NOT_FINALIZED", "IDEMPOTENCY_KEY_REUSED" -> Status.FAILED_PRECONDITION;
        case "INVALID_IDEMPOTENCY_KEY" -> Status.INVALID_ARGUMENT;
        case "UNIMPLEMENTED" -> Status.UNIMPLEMENTED;
        default -> throw new AssertionError("unknown failure " + failure);
      };
    }
  }

  private static ConcordClient open(Consumer<Sent> arrived, String... endpoints) {
    var options = ClientOptions.of(endpoints).withCallTimeout(LONG);
    return ConcordClient.open(options, channel -> channel.intercept(new Puts(arrived)));
  }

  static Stream<String> rows() {
    return Stream.concat(
        ContractTables.rows("resends.tsv"),
        Stream.of(
            "generated\tgoaway ok\tfirst first\tdone\treuses",
            "generated\treset ok\tfirst resent\tdone\treuses",
            "generated\toversized ok\tfirst resent\tdone\treuses",
            // The first request may have been stored for another user, before a login was needed.
            "generated\tcut IDEMPOTENCY_KEY_REUSED\tfirst resent\tunknown\tnew"));
  }

  @ParameterizedTest
  @MethodSource("rows")
  void a_put_follows_the_table(String row) {
    var columns = row.split("\t", -1);
    assertThat(columns).hasSize(5);
    assertThat(columns[0]).isIn("generated", "given", "asked");
    var given = Map.of("given", GIVEN, "asked", "concord." + "7".repeat(32) + ".1").get(columns[0]);
    var failures = List.of(columns[1].split(" "));
    failures.forEach(Puts::status);
    var last = failures.get(failures.size() - 1);
    boolean endless = List.of("unsent", "cut", "NO_LEADER").contains(last);
    var sent = new CopyOnWriteArrayList<Sent>();
    var script = new CopyOnWriteArrayList<>(failures);
    Consumer<Sent> respond =
        put -> {
          sent.add(put);
          put.end().accept(script.get(Math.min(sent.size(), script.size()) - 1));
        };
    try (var member = new TestMember();
        var client = open(respond, member.endpoint())) {
      client.kv().get("a connection");
      var kv = client.kv().withCallTimeout(endless ? Duration.ofSeconds(1) : LONG);
      var used = given == null ? kv : kv.withIdempotencyKey(given);
      var failure = catchThrowable(() -> used.put(PUT));

      var key = sent.get(0).key();
      assertThat(key).matches(given != null ? given : "concord\\.[0-9a-f]{32}\\.\\d+");
      assertThat(sent).map(Sent::key).containsOnly(key);
      var kinds = sent.stream().map(Sent::kind).toList();
      assertThat(endless ? kinds.subList(0, failures.size()) : kinds)
          .containsExactly(columns[2].split(" ", -1));
      switch (columns[3]) {
        case "done" -> assertThat(failure).isNull();
        case "refused" ->
            assertThat(failure).isInstanceOfAny(Rejected.class, ClientException.Unreachable.class);
        case "unknown" -> {
          assertThat(failure).isInstanceOf(OutcomeUnknown.class).hasMessageContaining(key);
          assertThat(((OutcomeUnknown) failure).idempotencyKey()).contains(key);
          boolean explains = List.of("OUTCOME_FORGOTTEN", "RESPONSE_LOST").contains(last);
          var first = failures.get(0).replace("UNIMPLEMENTED", "no idempotency keys");
          assertThat(failure).hasMessageContaining(explains ? last : first);
        }
        default -> throw new AssertionError("unknown outcome " + columns[3]);
      }

      script.replaceAll(each -> "ok");
      client.kv().put(PUT);
      var next = sent.get(sent.size() - 1).key();
      switch (columns[4]) {
        case "reuses" -> assertThat(next).startsWith(slotOf(key)).isGreaterThan(key);
        case "new", "-" -> assertThat(slotOf(next)).isNotEqualTo(slotOf(key));
        default -> throw new AssertionError("unknown slot " + columns[4]);
      }
    }
  }

  private static String slotOf(String key) {
    return key.replaceAll("\\d+$", "");
  }

  @Test
  void concurrent_puts_have_their_own_slots_and_the_latest_free_one_is_next() throws Exception {
    BlockingQueue<Sent> sent = new LinkedBlockingQueue<>();
    try (var member = new TestMember();
        var client = open(sent::add, member.endpoint())) {
      var one = client.kv().putAsync(PUT);
      var first = sent.take();
      var two = client.kv().putAsync(PUT);
      var second = sent.take();
      assertThat(slotOf(second.key())).isNotEqualTo(slotOf(first.key()));
      first.end().accept("ok");
      one.get();
      second.end().accept("ok");
      two.get();
      var _ = client.kv().putAsync(PUT);
      assertThat(sent.take().key()).startsWith(slotOf(second.key()));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"ok", "LEADER_CHANGED ok", "UNIMPLEMENTED"})
  void a_put_at_a_silent_member_is_resent_and_stays_open(String resends) throws Exception {
    BlockingQueue<Sent> sent = new LinkedBlockingQueue<>();
    try (var one = new TestMember();
        var other = new TestMember();
        var left = new Relay(one.port());
        var right = new Relay(other.port());
        var client = open(sent::add, left.endpoint(), right.endpoint())) {
      var put = client.kv().putAsync(PUT);
      var first = sent.take();
      var silent = first.member().equals(left.endpoint()) ? left : right;
      silent.freeze();
      for (var failure : resends.split(" ", -1)) {
        var next = sent.take();
        assertThat(next.kind()).isEqualTo("resent");
        assertThat(next.member()).isNotEqualTo(first.member());
        next.end().accept(failure);
      }
      if (resends.endsWith("ok")) {
        put.get();
      }
      // This is all that a slow etcd needs.
      first.end().accept("ok");
      put.get();
      silent.thaw();

      var _ = List.of(client.kv().putAsync(PUT), client.kv().putAsync(PUT));
      assertThat(sent.take().key()).as("the slot is freed once").isNotEqualTo(sent.take().key());
    }
  }

  @Test
  void the_first_request_goes_to_no_other_member_after_a_resent_one() throws Exception {
    BlockingQueue<Sent> sent = new LinkedBlockingQueue<>();
    try (var one = new TestMember();
        var other = new TestMember();
        var left = new Relay(one.port());
        var right = new Relay(other.port());
        var client = open(sent::add, left.endpoint(), right.endpoint())) {
      var put = client.kv().putAsync(PUT);
      var first = sent.take();
      var silent = first.member().equals(left.endpoint()) ? left : right;
      silent.freeze();
      sent.take().end().accept("RESPONSE_LOST");
      first.end().accept("NO_LEADER");
      silent.thaw();
      assertThatThrownBy(put::get).hasCauseInstanceOf(OutcomeUnknown.class);
      assertThat(sent).isEmpty();
    }
  }

  @Test
  void a_member_without_keys_keeps_its_place() throws Exception {
    BlockingQueue<Sent> sent = new LinkedBlockingQueue<>();
    try (var one = new TestMember();
        var other = new TestMember();
        var client = open(sent::add, one.endpoint(), other.endpoint())) {
      var put = client.kv().withIdempotencyKey(GIVEN).putAsync(PUT);
      sent.take().end().accept("UNIMPLEMENTED");
      assertThatThrownBy(put::get).hasMessageContaining("need ConcordKV 1.2");
      assertThat(sent).isEmpty();
    }
  }

  @Test
  void invalid_keys_and_calls_without_keys_fail_at_once() {
    try (var member = new TestMember();
        var client = ConcordClient.open(member.endpoint())) {
      for (var key : List.of("", "é".repeat(128), "half \uD83D")) {
        assertThatIllegalArgumentException().isThrownBy(() -> client.kv().withIdempotencyKey(key));
        assertThatIllegalArgumentException().isThrownBy(() -> client.transact(key, tx -> 0));
      }
      assertThatIllegalArgumentException().isThrownBy(() -> client.transact("concord.a", tx -> 0));
      var keyed = client.kv().withIdempotencyKey("x".repeat(255)).withCallTimeout(LONG);
      assertThatIllegalArgumentException().isThrownBy(() -> keyed.putAll(Map.of("k", "v")));
      assertThatIllegalArgumentException()
          .isThrownBy(() -> keyed.compact(CompactionRequest.getDefaultInstance()));
      assertThat(member.writes).hasValue(0);
    }
  }
}
