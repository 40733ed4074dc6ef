package io.concordkv.node.auth;

import java.util.List;

/// A user with its roles, in order of their names.
///
/// @param passwordless the user can prove its identity by a certificate only
/// @param since revision of the last new password, or of the creation. Identities that were proved
///   before are no longer valid
public record AuthUser(
    String name, PasswordHash password, boolean passwordless, List<String> roles, long since) {
  /// The administrator. It must exist while authentication is enabled.
  public static final String ROOT = "root";

  public AuthUser {
    roles = List.copyOf(roles);
  }

  /// Whether another system authenticates this user.
  public boolean isExternal() {
    return password.equals(PasswordHash.EXTERNAL);
  }

  public boolean isRoot() {
    return roles.contains(AuthRole.ROOT);
  }

  AuthUser with(List<String> roles) {
    return new AuthUser(name, password, passwordless, roles, since);
  }

  AuthUser with(PasswordHash password, long since) {
    return new AuthUser(name, password, passwordless, roles, since);
  }
}
