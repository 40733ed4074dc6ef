package io.concordkv.edge.auth;

import io.concordkv.node.auth.UserSessions;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// How clients log in.
///
/// @param bcryptCost logarithm of the work for the hash of a password, from 4 to 31
/// @param sessionTtl time after which an unused session ends
/// @param jwt signed tokens in place of sessions, or null for sessions
/// @param external the systems that check the logins of users with a slash, by the part before it
/// @param required whether only the certificate of root is served until authentication is enabled
public record AuthOptions(
    int bcryptCost,
    Duration sessionTtl,
    @Nullable JwtTokens jwt,
    Map<String, ExternalLogins> external,
    boolean required) {
  public static final AuthOptions DEFAULT =
      new AuthOptions(PasswordHasher.DEFAULT_COST, UserSessions.DEFAULT_TTL, null, Map.of(), false);

  /// The options for the users of a keyspace beside the default one.
  public AuthOptions ofKeyspace(TokenKeyspace keyspace) {
    return new AuthOptions(
        bcryptCost, sessionTtl, jwt == null ? null : jwt.ofKeyspace(keyspace), external, required);
  }
}
