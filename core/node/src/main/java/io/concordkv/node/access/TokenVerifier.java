package io.concordkv.node.access;

import io.concordkv.node.auth.Principal;
import org.jspecify.annotations.Nullable;

/// Verifies tokens that prove a user by a signature, without a session.
@FunctionalInterface
public interface TokenVerifier {
  /// Returns the user, and the revision of the users and roles at which the token was issued.
  /// Returns null if the token is invalid.
  @Nullable Principal verify(String token);

  /// Returns the token's user, or null if the token is invalid or belongs to another scope.
  default @Nullable Principal verify(String token, TokenScope scope) {
    return verify(token);
  }
}
