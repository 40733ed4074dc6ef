package io.concordkv.server.auth;

import io.concordkv.node.auth.UserSessions;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// How clients log in.
///
/// @param bcryptCost logarithm of the work for the hash of a password, from 4 to 31
/// @param sessionTtl time after which an unused session ends
/// @param jwt signed tokens in place of sessions; null: sessions
public record AuthOptions(int bcryptCost, Duration sessionTtl, @Nullable JwtTokens jwt) {
  public static final AuthOptions DEFAULT =
      new AuthOptions(PasswordHasher.DEFAULT_COST, UserSessions.DEFAULT_TTL, null);

  /// The options for the users of a keyspace beside the default one.
  public AuthOptions ofKeyspace(TokenKeyspace keyspace) {
    return new AuthOptions(bcryptCost, sessionTtl, jwt == null ? null : jwt.ofKeyspace(keyspace));
  }

  /// As [#ofKeyspace(TokenKeyspace)], for tokens that have the name alone.
  public AuthOptions ofKeyspace(String name) {
    return ofKeyspace(TokenKeyspace.named(name));
  }
}
