package io.concordkv.node.auth;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;

/// A replicated change of users, roles or sessions. Passwords are hashed before the proposal.
public sealed interface AuthChange {
  record Enable() implements AuthChange {}

  record Disable() implements AuthChange {}

  /// @param passwordless the user cannot log in with a password
  record AddUser(String name, PasswordHash password, boolean passwordless) implements AuthChange {}

  record DeleteUser(String name) implements AuthChange {}

  record ChangePassword(String user, PasswordHash password) implements AuthChange {}

  record GrantRole(String user, String role) implements AuthChange {}

  record RevokeRole(String user, String role) implements AuthChange {}

  record AddRole(String name) implements AuthChange {}

  record DeleteRole(String name) implements AuthChange {}

  record GrantPermission(String role, RolePermission permission) implements AuthChange {}

  record RevokePermission(String role, Span span) implements AuthChange {}

  /// A change of the permissions in a sharded keyspace. Only the default keyspace applies it.
  sealed interface OfSharded extends AuthChange {
    String keyspace();
  }

  record GrantIn(String keyspace, GrantPermission grant) implements OfSharded {}

  record RevokeIn(String keyspace, RevokePermission revoke) implements OfSharded {}

  /// Takes the permissions in a keyspace that is being dropped from all roles.
  record RevokeAllIn(String keyspace) implements OfSharded {}

  /// Gives the user `root` a password and the role `root`, enables authentication, and ends all
  /// tokens. The user need not exist.
  record ResetRoot(PasswordHash password) implements AuthChange {}

  /// Opens a session of a user whose password was checked at the revision of the principal.
  ///
  /// @param secret SHA-256 of the secret part of the token, so that the log contains no token
  record Login(String user, Bytes secret) implements AuthChange {}
}
