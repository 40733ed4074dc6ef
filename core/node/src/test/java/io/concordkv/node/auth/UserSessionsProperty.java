package io.concordkv.node.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.Clock;
import io.concordkv.testkit.Gen;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// A session is valid exactly as long as a plain map says.
final class UserSessionsProperty implements Clock {
  private static final long TTL_MINUTES = UserSessions.DEFAULT_TTL.toMinutes();
  private static final List<AuthUser> USERS =
      List.of(
          AuthUser.withoutLogins("local", PasswordHash.NONE, false, List.of(), 1),
          AuthUser.withoutLogins("external", PasswordHash.EXTERNAL, false, List.of(), 1));

  private record Session(AuthUser user, long index, long opened, long used) {}

  private final UserSessions sessions = new UserSessions(this);
  private final Map<Bytes, Session> model = new HashMap<>();
  private long minutes;

  @Override
  public long nanos() {
    return TimeUnit.MINUTES.toNanos(minutes);
  }

  @Override
  public Instant wall() {
    return Instant.EPOCH.plusNanos(nanos());
  }

  private static Bytes secret(int number) {
    return Bytes.of("secret-" + number);
  }

  @Test
  void sessions_equal_their_model() {
    Gen.check(200, gen -> new UserSessionsProperty().run(gen));
  }

  private void run(Gen gen) {
    for (int step = 0; step < 150; step++) {
      var secret = secret(gen.below(3));
      var user = gen.oneOf(USERS);
      long index = gen.between(1, 2);
      switch (gen.weighted(3, 15, 25, 1)) {
        case 0 -> open(user, secret, index, gen.flag() ? 0 : gen.below(8));
        case 1 -> minutes += gen.oneIn(10) ? TTL_MINUTES : 1;
        case 2 -> find(secret, index, !gen.oneIn(4));
        default -> {
          sessions.close(user.name());
          model.values().removeIf(each -> each.user.equals(user));
        }
      }
    }
  }

  /// The revision of a login equals its index.
  private void open(AuthUser user, Bytes secret, long index, long ageMinutes) {
    long at = minutes - ageMinutes;
    var login = new AuthChange.Login(user.name(), secret, 0);
    sessions.open(user, login, index, index, TimeUnit.MINUTES.toMillis(at));
    model.put(secret, new Session(user, index, at, at));
  }

  private void find(Bytes secret, long index, boolean uses) {
    var session = model.get(secret);
    Principal expected = null;
    if (session != null
        && session.index == index
        && minutes - session.used <= TTL_MINUTES
        && (!session.user.isExternal()
            || minutes - session.opened <= UserSessions.EXTERNAL_LIFETIME.toMinutes())) {
      expected = new Principal(session.user.name(), index);
      model.put(
          secret, new Session(session.user, index, session.opened, uses ? minutes : session.used));
    }
    assertThat(sessions.find(secret, index, uses)).isEqualTo(expected);
  }

  @Test
  void at_the_limit_a_login_ends_the_session_that_was_unused_for_the_longest_time() {
    var user = USERS.getFirst();
    IntStream.range(0, UserSessions.MAX_SESSIONS)
        .forEach(i -> sessions.open(user, secret(i), 1, 1));
    assertThat(sessions.use(secret(0), 1)).isEqualTo("local");
    sessions.open(user, secret(-1), 1, 1);
    assertThat(sessions.size()).isEqualTo(UserSessions.MAX_SESSIONS);
    assertThat(Stream.of(-1, 0, 1, 2).map(i -> sessions.use(secret(i), 1)))
        .containsExactly("local", "local", null, "local");

    minutes += TTL_MINUTES + 1;
    sessions.open(user, secret(-2), 1, 1);
    assertThat(sessions.size()).isOne();
  }
}
