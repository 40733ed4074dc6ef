package io.concordkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.grpc.Status;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Routing of calls around servers that cannot serve them. No test waits for a timeout, unless the
/// timeout is its subject.
final class CallRoutingTest {
  private static final Duration LONG = Duration.ofSeconds(60);

  /// Timeout for tests that wait until it has passed. Even a busy machine connects within it.
  private static final Duration SHORT = Duration.ofSeconds(3);

  private static final RangeRequest ANY = RangeRequest.getDefaultInstance();

  private static ConcordClient client(Duration dial, Duration call, String... endpoints) {
    return ConcordClient.open(
        ClientOptions.of(Arrays.stream(endpoints).map(Endpoint::parse).toList())
            .withDialTimeout(dial)
            .withCallTimeout(call));
  }

  private static ConcordClient client(String... endpoints) {
    return client(LONG, LONG, endpoints);
  }

  private static String refusing() {
    try (var closed = RawServer.silent()) {
      return closed.endpoint();
    }
  }

  /// The first call loads many classes, which must not count towards [#SHORT].
  @BeforeAll
  static void loadClasses() {
    try (var member = new TestMember();
        var client = client(refusing(), member.endpoint())) {
      client.kv().put("k", "v");
    }
  }

  @Test
  void a_silent_member_stops_neither_writes_nor_reads() {
    try (var silent = RawServer.silent();
        var member = new TestMember();
        var client = client(silent.endpoint(), member.endpoint())) {
      client.kv().put("k", "v");
      assertThat(client.kv().range(ANY).getCount()).isEqualTo(member.port());
      assertThat(member.writes).hasValue(1);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "HTTP/1.1 400 Bad Request\r\n\r\n", "\25\3\1\0\2\2F", "SSH-2.0-x\r\n"})
  void a_server_with_another_protocol_is_skipped(String greeting) {
    try (var other = RawServer.greeting(greeting);
        var member = new TestMember();
        var client = client(other.endpoint(), member.endpoint())) {
      client.kv().put("k", "v");
      assertThat(member.writes).hasValue(1);
    }
  }

  @Test
  void a_read_beyond_a_limit_names_it_and_goes_to_no_other_member() {
    var overload = Status.RESOURCE_EXHAUSTED.withDescription("etcdserver: too many requests");
    try (var full = new TestMember().refusing(overload);
        var other = new TestMember().refusing(overload);
        var client = client(full.endpoint(), other.endpoint())) {
      assertThatThrownBy(() -> client.kv().range(ANY))
          .isInstanceOfSatisfying(
              ClientException.Rejected.class,
              refused -> {
                var text = "etcdserver: too many requests";
                assertThat(refused).hasMessage(text);
                assertThat(refused.toString()).endsWith(text + " (answers)");
                assertThat(refused.isTemporary()).isTrue();
                assertThat(refused.isConnectionLost()).isFalse();
              });
      assertThat(full.refusals.get() + other.refusals.get()).isEqualTo(1);
    }
  }

  @Test
  void a_read_whose_only_member_ends_reports_a_lost_connection() {
    try (var member = new TestMember().endingAtRead();
        var client = client(member.endpoint())) {
      assertThatThrownBy(() -> client.kv().range(ANY))
          .isInstanceOfSatisfying(
              ClientException.Rejected.class, lost -> assertThat(lost.isConnectionLost()).isTrue());
    }
  }

  @Test
  void a_refused_connection_and_an_unknown_host_are_skipped() {
    try (var member = new TestMember();
        var client = client(refusing(), "no-such-host.invalid:1", member.endpoint())) {
      client.kv().put("k", "v");
      assertThat(member.writes).hasValue(1);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "'', 'connection closed (if the server speaks TLS, use https://)'",
    "'HTTP/1.1 400 Bad Request', 'it does not speak gRPC: it begins with \"HTTP/\"'",
    "'\25\3\1\0\2\2F', 'the server speaks TLS, but the URL says http: use https://'",
  })
  void the_error_names_the_reason_when_no_server_speaks_grpc(String greeting, String reason) {
    try (var other = RawServer.greeting(greeting);
        var client = client(other.endpoint())) {
      assertThatExceptionOfType(ClientException.Unreachable.class)
          .isThrownBy(() -> client.kv().put("k", "v"))
          .withMessage(
              "cannot reach "
                  + other.endpoint()
                  + ": "
                  + reason
                  + " (1 endpoint tried, 0 responded)");
    }
  }

  @Test
  void a_write_goes_on_from_a_member_that_has_lost_its_replica() {
    var moved =
        Status.UNAVAILABLE.withDescription(
            "concordkv: this member has no replica of the keyspace: ask another one");
    try (var former = new TestMember().refusing(moved);
        var member = new TestMember();
        var client = client(former.endpoint(), member.endpoint())) {
      client.kv().put("k", "v");
      assertThat(member.writes).hasValue(1);
    }
  }

  @Test
  void a_write_goes_on_from_a_member_that_cannot_pass_it_on() {
    var unsent =
        Status.UNAVAILABLE.withDescription(
            "concordkv: this member has no replica of the keyspace: ask another one: the call was not sent");
    try (var first = new TestMember().refusing(unsent);
        var member = new TestMember();
        var client = client(first.endpoint(), member.endpoint())) {
      client.kv().put("k", "v");
      assertThat(member.writes).hasValue(1);
    }
  }

  @Test
  void the_error_lists_every_reason_when_no_member_is_reachable() {
    var refusing = refusing();
    try (var silent = RawServer.silent();
        var client = client(SHORT, LONG, silent.endpoint(), refusing, "nowhere.invalid:1")) {
      assertThatExceptionOfType(ClientException.Unreachable.class)
          .isThrownBy(() -> client.kv().put("k", "v"))
          .withMessageContaining(silent.endpoint() + ": no response within 3000 ms")
          .withMessageContaining(refusing + ": connection refused")
          .withMessageContaining("nowhere.invalid:1: unknown host")
          .withMessageContaining("(3 endpoints tried, 0 responded)");
    }
  }

  @Test
  void an_unsent_write_has_a_known_outcome() {
    try (var silent = RawServer.silent();
        var client = client(LONG, SHORT, silent.endpoint())) {
      assertThatExceptionOfType(ClientException.Unreachable.class)
          .isThrownBy(() -> client.kv().put("k", "v"));
    }
  }

  @Test
  void a_call_skips_a_member_without_a_leader() {
    try (var alone = new TestMember().withoutLeader();
        var member = new TestMember();
        var client = client(alone.endpoint(), member.endpoint())) {
      client.kv().put("k", "v");
      assertThat(client.kv().range(ANY).getCount()).isEqualTo(member.port());
      assertThat(alone.writes).hasValue(0);
      assertThat(member.writes).hasValue(1);
    }
  }

  @Test
  void a_write_waits_for_an_election() throws Exception {
    try (var first = new TestMember().withoutLeader();
        var second = new TestMember().withoutLeader();
        var client = client(first.endpoint(), second.endpoint())) {
      var put = CompletableFuture.supplyAsync(() -> client.kv().put("k", "v"));
      assertThat(put).isNotDone();
      second.findLeader();
      put.get(60, TimeUnit.SECONDS);
      assertThat(first.writes).hasValue(0);
      assertThat(second.writes).hasValue(1);
    }
  }

  @Test
  void a_missing_leader_is_reported_after_the_timeout() {
    try (var alone = new TestMember().withoutLeader();
        var client = client(LONG, SHORT, refusing(), alone.endpoint())) {
      assertThatExceptionOfType(ClientException.Rejected.class)
          .isThrownBy(() -> client.kv().put("k", "v"))
          .withMessage("etcdserver: no leader");
    }
  }

  @Test
  void a_serializable_read_needs_no_leader() {
    try (var alone = new TestMember().withoutLeader();
        var client = client(alone.endpoint())) {
      var request = RangeRequest.newBuilder().setSerializable(true).build();
      assertThat(client.kv().range(request).getCount()).isEqualTo(alone.port());
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "etcdserver: rpc not supported for learner",
        "concordkv: this member is a witness and has no data: ask another one"
      })
  void a_call_skips_learners_and_witnesses(String refusal) {
    var status = Status.FAILED_PRECONDITION.withDescription(refusal);
    try (var learner = new TestMember().refusing(status);
        var member = new TestMember();
        var client = client(learner.endpoint(), member.endpoint());
        var lonely = client(learner.endpoint())) {
      client.kv().put("k", "v");
      assertThat(member.writes).hasValue(1);
      assertThatExceptionOfType(ClientException.Rejected.class)
          .isThrownBy(() -> lonely.kv().put("k", "v"))
          .withMessage(refusal);
    }
  }

  @Test
  void a_write_that_etcd_may_have_executed_is_not_repeated() {
    var status = Status.UNAVAILABLE.withDescription("etcdserver: request timed out");
    try (var slow = new TestMember().answering(status);
        var member = new TestMember().answering(status);
        var client = client(slow.endpoint(), member.endpoint())) {
      assertThatExceptionOfType(ClientException.OutcomeUnknown.class)
          .isThrownBy(() -> client.kv().put("k", "v"));
      // On a busy machine, the second member may pass its check first.
      assertThat(slow.writes.get() + member.writes.get()).isOne();
    }
  }

  @Test
  void a_leader_transfer_is_not_repeated() {
    var status = Status.UNAVAILABLE.withDescription("etcdserver: request timed out");
    try (var slow = new TestMember().answering(status);
        var client = client(slow.endpoint())) {
      assertThatExceptionOfType(ClientException.OutcomeUnknown.class)
          .isThrownBy(() -> client.maintenance().moveLeader(Endpoint.parse(slow.endpoint()), 1));
      assertThat(slow.writes).hasValue(1);
    }
  }

  @Test
  void a_write_on_an_old_connection_to_a_frozen_member_goes_elsewhere_and_runs_once()
      throws Exception {
    try (var first = new TestMember();
        var second = new TestMember();
        var relay = new Relay(first.port());
        var spare = new Relay(second.port());
        var calls =
            new CallRouter(ClientOptions.of(relay.endpoint(), spare.endpoint()), unchanged -> {})) {
      var kv = new KvClient(calls);
      // On a busy machine, the second member could otherwise respond first.
      spare.freeze();
      kv.put("k", "1");
      spare.thaw();
      assertThat(first.writes).hasValue(1);
      while (calls.members().get(0).fresh()) {
        Thread.onSpinWait();
      }
      relay.freeze();
      kv.put("k", "2");
      assertThat(second.writes).hasValue(1);
      relay.thaw();
      kv.put("k", "3");
      assertThat(first.writes.get() + second.writes.get()).isEqualTo(3);
    }
  }

  @Test
  void another_member_answers_the_read_of_a_frozen_one() throws Exception {
    try (var first = new TestMember();
        var second = new TestMember();
        var relay = new Relay(first.port());
        var client = client(relay.endpoint(), second.endpoint())) {
      client.kv().range(ANY);
      relay.freeze();
      assertThat(client.kv().range(ANY).getCount()).isEqualTo(second.port());
      relay.thaw();
    }
  }

  @Test
  void a_restarted_member_is_reached_by_the_next_call() throws Exception {
    var before = new TestMember();
    var options =
        ClientOptions.of(List.of(Endpoint.parse(before.endpoint())))
            .withDialTimeout(LONG)
            .withCallTimeout(LONG);
    try (var calls = new CallRouter(options, channel -> channel.offloadExecutor(Runnable::run))) {
      var kv = new KvClient(calls);
      kv.put("k", "v");
      before.close();
      // A write on the old connection would be resent until its deadline.
      assertThatExceptionOfType(ClientException.class).isThrownBy(() -> kv.range(ANY));
      for (int i = 0; i < 5; i++) {
        assertThatExceptionOfType(ClientException.class).isThrownBy(() -> kv.put("k", "v"));
        // gRPC fails the call before its network thread has recorded the failed dial.
        calls.network.submit(() -> {}).get();
      }
      try (var after = new TestMember(before.port())) {
        kv.put("k", "v");
        assertThat(after.writes).hasValue(1);
      }
    }
  }

  @Test
  void a_call_ends_when_its_client_is_closed() {
    try (var alone = new TestMember().withoutLeader()) {
      var client = client(alone.endpoint());
      var read = client.kv().rangeAsync(ANY);
      client.close();
      assertThat(read)
          .failsWithin(Duration.ofSeconds(60))
          .withThrowableOfType(ExecutionException.class)
          .withMessageContaining("the client is closed");
      assertThatExceptionOfType(ClientException.Rejected.class)
          .isThrownBy(() -> client.kv().range(ANY))
          .withMessage("the client is closed");
    }
  }

  @Test
  void a_watch_ends_when_its_client_is_closed() {
    try (var silent = RawServer.silent()) {
      var client = client(silent.endpoint());
      var watcher = client.watch().key(ByteString.copyFromUtf8("k"), 1);
      var next =
          CompletableFuture.supplyAsync(() -> {
            try {
              return watcher.next();
            } catch (InterruptedException e) {
              throw new AssertionError(e);
            }
          });
      client.close();
      assertThat(next)
          .failsWithin(Duration.ofSeconds(60))
          .withThrowableOfType(ExecutionException.class)
          .withMessageContaining("the client is closed");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_client_does_not_return_to_an_older_primary_or_a_rebuilt_one(boolean rebuilt) {
    try (var current = new TestMember().inGeneration(2);
        var former =
            (rebuilt ? new TestMember() : new TestMember().inGeneration(1)).withoutLeader();
        var client = client(current.endpoint(), former.endpoint())) {
      client.kv().put("k", "v");
      current.withoutLeader();
      former.findLeader();
      assertThatThrownBy(() -> client.kv().withCallTimeout(Duration.ofMillis(500)).put("k", "w"))
          .isInstanceOf(ClientException.class);
      assertThat(former.writes).hasValue(0);
      try (var unaware = client(current.endpoint(), former.endpoint())) {
        unaware.kv().put("k", "w");
      }
      assertThat(former.writes).hasValue(1);
    }
  }
}
