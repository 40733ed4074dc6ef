package io.concordkv.node.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.Clock;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class UserSessionsTest implements Clock {
  private long minutes;

  @Override
  public long nanos() {
    return TimeUnit.MINUTES.toNanos(minutes);
  }

  @Override
  public Instant wall() {
    return Instant.EPOCH;
  }

  @Test
  void only_the_session_of_an_external_user_ends_while_it_is_in_use() {
    var sessions = new UserSessions(this);
    sessions.open(
        AuthUser.withoutLogins("corp/a", PasswordHash.EXTERNAL, false, List.of(), 1),
        Bytes.of("a"),
        1,
        1);
    sessions.open(
        AuthUser.withoutLogins("local/b", PasswordHash.NONE, false, List.of(), 1),
        Bytes.of("b"),
        2,
        1);
    for (; minutes < 20; minutes++) {
      assertThat(sessions.use(Bytes.of("a"), 1)).isEqualTo(minutes <= 15 ? "corp/a" : null);
      assertThat(sessions.use(Bytes.of("b"), 2)).isEqualTo("local/b");
    }
  }

  @Test
  void a_late_login_has_only_the_rest_of_its_time() {
    var sessions = new UserSessions(this);
    var user = AuthUser.withoutLogins("corp/a", PasswordHash.EXTERNAL, false, List.of(), 1);
    for (int age : List.of(4, 6, -6)) {
      sessions.open(
          user, new AuthChange.Login("corp/a", Bytes.of("s" + age), 0), 1, 1, -age * 60_000L);
    }
    assertThat(sessions.use(Bytes.of("s6"), 1)).isNull();
    assertThat(sessions.use(Bytes.of("s-6"), 1)).as("the clock was set back").isNull();
    for (; minutes < 15; minutes++) {
      assertThat(sessions.use(Bytes.of("s4"), 1)).isEqualTo(minutes <= 11 ? "corp/a" : null);
    }
  }
}
