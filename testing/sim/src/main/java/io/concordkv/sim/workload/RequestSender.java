package io.concordkv.sim.workload;

import io.concordkv.node.api.CallerCredentials;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.sim.check.UserCheck.Identity;
import org.jspecify.annotations.Nullable;

/// The sender of a request.
///
/// @param user a user whose permissions count, or null for the administrator
record RequestSender(@Nullable Identity user, CallerCredentials credentials) {
  static final RequestSender ROOT =
      new RequestSender(null, new CallerCredentials.Certificate(AuthUser.ROOT));

  static RequestSender certificate(String user) {
    return new RequestSender(new Identity(user, 0), new CallerCredentials.Certificate(user));
  }

  /// @param token the token of a login, which ends with the position of the login in the log
  static RequestSender session(String user, String token) {
    long login = Long.parseLong(token.substring(token.indexOf('.') + 1));
    return new RequestSender(new Identity(user, login), new CallerCredentials.Token(token));
  }
}
