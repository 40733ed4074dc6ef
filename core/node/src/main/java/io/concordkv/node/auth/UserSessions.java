package io.concordkv.node.auth;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.Clock;
import java.time.Duration;
import java.util.LinkedHashMap;
import org.jspecify.annotations.Nullable;

/// The sessions of users that logged in with a password, by the hash of their token's secret.
///
/// Each member has all sessions, since logins go through the log. They are in memory only. A
/// session ends after a time without use on this member. Above [#MAX_SESSIONS], the one that was
/// unused for the longest time ends.
///
/// A login may be applied late: after a restart, or by a member that was behind. Its session then
/// counts as unused since the login, by the wall clocks. So an ended session stays ended.
public final class UserSessions {
  public static final Duration DEFAULT_TTL = Duration.ofMinutes(5);

  /// The session of an external user ends after this time, also while it is in use.
  public static final Duration EXTERNAL_LIFETIME = Duration.ofMinutes(15);

  static final int MAX_SESSIONS = 100_000;

  /// Up to this number, a login removes no sessions: the log is replayed before their time is set.
  private static final int FEW_SESSIONS = 1000;

  private final Clock clock;

  /// In the order of the last use.
  private final LinkedHashMap<Bytes, Session> sessions = new LinkedHashMap<>(16, 0.75f, true);

  /// The time without use after which a session ends.
  private long ttlNanos = DEFAULT_TTL.toNanos();

  private static final class Session {
    final String user;
    final long index;
    final long revision;
    final boolean external;
    final long openedNanos;

    /// The time of the session's last use.
    long usedNanos;

    Session(AuthUser user, long index, long revision, long usedNanos) {
      this.user = user.name();
      external = user.isExternal();
      openedNanos = usedNanos;
      this.index = index;
      this.revision = revision;
      this.usedNanos = usedNanos;
    }
  }

  public UserSessions(Clock clock) {
    this.clock = clock;
  }

  public void expireAfter(Duration ttl) {
    ttlNanos = ttl.toNanos();
  }

  public Duration ttl() {
    return Duration.ofNanos(ttlNanos);
  }

  long wallMillis() {
    return clock.wall().toEpochMilli();
  }

  public int size() {
    return sessions.size();
  }

  /// Returns the user of the session and restarts its time. Returns null if there is no such
  /// session.
  ///
  /// @param index log position of the login, which is a part of the token
  public @Nullable String use(Bytes secret, long index) {
    var login = find(secret, index, true);
    return login == null ? null : login.name();
  }

  /// Returns the user of the session with the revision of its login, or null if there is no such
  /// session.
  ///
  /// @param uses whether its time restarts
  public @Nullable Principal find(Bytes secret, long index, boolean uses) {
    long now = clock.nanos();
    expire(now);
    var session = sessions.get(secret);
    if (session == null || session.index != index) {
      return null;
    }
    if (now - session.usedNanos > ttlNanos
        || (session.external && now - session.openedNanos > EXTERNAL_LIFETIME.toNanos())) {
      sessions.remove(secret);
      return null;
    }
    session.usedNanos = uses ? now : session.usedNanos;
    return new Principal(session.user, session.revision);
  }

  void open(AuthUser user, Bytes secret, long index, long revision) {
    open(user, new AuthChange.Login(user.name(), secret, 0), index, revision, wallMillis());
  }

  /// @param revision revision of the users and roles at the login
  void open(AuthUser user, AuthChange.Login login, long index, long revision, long atMillis) {
    // A clock that was set back must not make old logins new.
    long ageMillis = Math.abs(wallMillis() - atMillis);
    if (login.idleMillis() > 0 && ageMillis > login.idleMillis()) {
      return;
    }
    long now = clock.nanos();
    if (sessions.size() > FEW_SESSIONS) {
      expire(now);
    }
    if (sessions.size() >= MAX_SESSIONS) {
      sessions.pollFirstEntry();
    }
    sessions.put(
        login.secret().detached(), new Session(user, index, revision, now - ageMillis * 1_000_000));
  }

  void close(String user) {
    sessions.values().removeIf(session -> session.user.equals(user));
  }

  void end(Bytes secret) {
    sessions.remove(secret);
  }

  public void closeAll() {
    sessions.clear();
  }

  private void expire(long now) {
    while (!sessions.isEmpty() && now - sessions.firstEntry().getValue().usedNanos > ttlNanos) {
      sessions.pollFirstEntry();
    }
  }
}
