package io.concordkv.node.auth;

import java.util.List;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// A user with its roles, in order of their names.
///
/// @param passwordless the user can prove its identity by a certificate only
/// @param since revision of the last new password, or of the creation. Identities that were proved
///   before are no longer valid
/// @param logins the different sets of roles that the logins of an external user have proved,
///   oldest first. `roles` are those of the latest login, and count for no session
public record AuthUser(
    String name,
    PasswordHash password,
    boolean passwordless,
    List<String> roles,
    long since,
    List<ProvedRoles> logins) {
  /// The administrator. It must exist while authentication is enabled.
  public static final String ROOT = "root";

  /// Limit of `logins`. A further set of roles ends the sessions with the oldest one.
  static final int MAX_LOGINS = 64;

  /// The roles of each [Principal] with this revision.
  public record ProvedRoles(long revision, List<String> roles) {}

  public AuthUser {
    roles = List.copyOf(roles);
    logins = List.copyOf(logins);
  }

  /// A user whose sessions all have the same roles.
  public static AuthUser withoutLogins(
      String name, PasswordHash password, boolean passwordless, List<String> roles, long since) {
    return new AuthUser(name, password, passwordless, roles, since, List.of());
  }

  /// The revision for a session with exactly the roles `proved`, or 0 if there is none yet.
  public long revisionWith(List<String> proved) {
    return logins.stream()
        .filter(each -> each.roles.equals(proved))
        .mapToLong(ProvedRoles::revision)
        .max()
        .orElse(0);
  }

  /// This user with the roles of an identity that was proved at `revision`.
  AuthUser at(long revision) {
    for (var login : logins) {
      if (login.revision == revision) {
        return with(login.roles);
      }
    }
    return this;
  }

  /// This user with a further set of roles. Identities without a stored set become invalid.
  AuthUser with(ProvedRoles login) {
    var kept =
        Stream.concat(logins.stream(), Stream.of(login))
            .skip(logins.size() < MAX_LOGINS ? 0 : 1)
            .toList();
    return new AuthUser(name, password, passwordless, roles, kept.getFirst().revision, kept);
  }

  /// This user without a role, also in its sessions.
  AuthUser without(String role) {
    return keeping(each -> !each.equals(role));
  }

  AuthUser keeping(Predicate<String> kept) {
    UnaryOperator<List<String>> rest = all -> all.stream().filter(kept).toList();
    var left =
        logins.stream()
            .map(each -> new ProvedRoles(each.revision, rest.apply(each.roles)))
            .toList();
    return new AuthUser(name, password, passwordless, rest.apply(roles), since, left);
  }

  /// Whether another system authenticates this user.
  public boolean isExternal() {
    return password.equals(PasswordHash.EXTERNAL);
  }

  public boolean isRoot() {
    return roles.contains(AuthRole.ROOT);
  }

  AuthUser with(List<String> roles) {
    return new AuthUser(name, password, passwordless, roles, since, logins);
  }

  AuthUser with(PasswordHash password, long since) {
    return AuthUser.withoutLogins(name, password, passwordless, roles, since);
  }
}
