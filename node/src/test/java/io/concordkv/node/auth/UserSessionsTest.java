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
        new AuthUser("corp/a", PasswordHash.EXTERNAL, false, List.of(), 1), Bytes.of("a"), 1, 1);
    sessions.open(
        new AuthUser("local/b", PasswordHash.NONE, false, List.of(), 1), Bytes.of("b"), 2, 1);
    for (; minutes < 20; minutes++) {
      assertThat(sessions.use(Bytes.of("a"), 1)).isEqualTo(minutes <= 15 ? "corp/a" : null);
      assertThat(sessions.use(Bytes.of("b"), 2)).isEqualTo("local/b");
    }
  }
}
