package io.concordkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.PutRequest;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/// The login of a client, and its renewal.
final class LoginTokenTest {
  @Test
  void concurrent_calls_share_one_login() throws Exception {
    try (var member = new GuardedMember();
        var client = ConcordClient.open(member.options("secret"))) {
      var calls =
          IntStream.range(0, 20)
              .mapToObj(ignored -> client.kv().putAsync(PutRequest.getDefaultInstance()))
              .toArray(CompletableFuture[]::new);
      CompletableFuture.allOf(calls).join();
      assertThat(member.writes).hasValue(20);
      assertThat(member.logins).hasValue(1);
    }
  }

  @Test
  void a_write_with_an_expired_token_is_executed_once_after_another_login() throws Exception {
    try (var member = new GuardedMember();
        var client = ConcordClient.open(member.options("secret"))) {
      client.kv().put("a", "1");
      member.expireToken();
      client.kv().put("a", "2");
      assertThat(member.writes).hasValue(2);
      assertThat(member.logins).hasValue(2);
    }
  }

  @Test
  void a_wrong_password_is_refused_and_never_shown() throws Exception {
    try (var member = new GuardedMember();
        var client = ConcordClient.open(member.options("hunter2"))) {
      for (int i = 0; i < 2; i++) {
        assertThatThrownBy(() -> client.kv().put("a", "1"))
            .isInstanceOf(ClientException.Rejected.class)
            .hasMessage("etcdserver: authentication failed, invalid user ID or password");
      }
      assertThatThrownBy(() -> client.watch().key(ByteString.EMPTY, 1).next())
          .isInstanceOf(ClientException.Rejected.class)
          .hasMessageContaining("authentication failed");
      assertThat(member.options("hunter2").toString()).contains("root").doesNotContain("hunter2");
      assertThat(new Credentials.Token("abc").toString()).doesNotContain("abc");
    }
  }

  @Test
  void a_client_with_a_user_works_before_and_after_authentication_is_enabled() throws Exception {
    try (var member = new GuardedMember().withoutAuthentication();
        var client = ConcordClient.open(member.options("secret"))) {
      client.kv().put("a", "1");
      member.enable();
      client.kv().put("a", "2");
      assertThat(member.writes).hasValue(2);
      assertThat(member.logins).hasValue(1);
    }
  }

  @Test
  void a_watch_logs_in_again_when_its_token_has_expired() throws Exception {
    try (var member = new GuardedMember();
        var client = ConcordClient.open(member.options("secret"))) {
      client.kv().put("a", "1");
      member.expireToken();
      try (var watcher = client.watch().key(ByteString.EMPTY, 1)) {
        assertThat(watcher.next().getEventsCount()).isEqualTo(1);
      }
      assertThat(member.logins).hasValue(2);
    }
  }

  @Test
  void a_foreign_token_is_sent_and_its_refusal_reported() throws Exception {
    try (var member = new GuardedMember();
        var client = ConcordClient.open(member.options("secret"))) {
      client.kv().put("a", "1");
      var options = member.options("").withCredentials(new Credentials.Token("token-1"));
      try (var other = ConcordClient.open(options)) {
        other.kv().put("a", "2");
        member.expireToken();
        assertThatThrownBy(() -> other.kv().put("a", "3"))
            .hasMessage("etcdserver: invalid auth token");
      }
      assertThat(member.writes).hasValue(2);
    }
  }
}
