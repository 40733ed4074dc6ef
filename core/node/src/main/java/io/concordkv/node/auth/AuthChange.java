package io.concordkv.node.auth;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import java.util.List;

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
  /// @param idleMillis the time without use that ends the session at its first member, or 0 if it
  ///   is unknown
  record Login(String user, Bytes secret, long idleMillis) implements AuthChange {

    /// Returns the change that ends a session. It has the form of a login, so that members of 1.2
    /// can apply it: they replace the session, which ends its token, too.
    public static Login ending(String user, Bytes secret) {
      return new Login(user, secret, Long.MAX_VALUE);
    }

    /// Whether this change ends the session instead of opening it.
    public boolean isLogout() {
      return idleMillis == Long.MAX_VALUE;
    }
  }

  /// A change of a user whom another system authenticates.
  sealed interface OfExternal extends AuthChange {}

  /// Creates the user if it is missing, and stores the roles that a login has proved.
  ///
  /// @param issuedMillis when the other system issued the proof
  record Enroll(String user, List<String> roles, long issuedMillis) implements OfExternal {
    /// The time of a password that a directory has checked. It tells all present roles of the user,
    /// so older sessions lose the others. A token tells only its own roles.
    public static final long PRESENT = Long.MAX_VALUE;
  }

  /// Deletes an external user. Proofs that were issued up to `millis` cannot create the user again.
  record DeleteExternal(String user, long millis) implements OfExternal {}

  /// Whether this change is stored by format 6 or later.
  default boolean needsHistories() {
    return this instanceof OfExternal || (this instanceof Login login && login.idleMillis > 0);
  }
}
