package io.concordkv.node.access;

import io.concordkv.node.auth.Principal;
import org.jspecify.annotations.Nullable;

/// Verifies tokens that prove a user by a signature, without a session.
@FunctionalInterface
public interface TokenVerifier {
  /// Returns the user, and the revision of the users and roles at which the token was issued; null:
  /// the token is invalid.
  @Nullable Principal verify(String token);

  /// As [#verify(String)]; also null for a token of another scope.
  default @Nullable Principal verify(String token, TokenScope scope) {
    return verify(token);
  }
}
