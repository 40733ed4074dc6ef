package io.concordkv.node.auth;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The approximate sizes of users and roles in bytes. They stay in memory, and count towards the
/// storage quota.
public final class AuthSizes {
  /// The objects of a user or a role, and of each of their roles or permissions.
  private static final long ITEM_BYTES = 128;

  private AuthSizes() {}

  /// The growth by `change`; 0 for changes that a full keyspace accepts.
  public static long cost(AuthChange change) {
    return switch (change) {
      case AuthChange.AddUser add -> of(add.name()) + add.password().text().length();
      case AuthChange.Enroll(var user, var roles, _) ->
          of(user) + 2 * roles.stream().mapToLong(AuthSizes::of).sum();
      case AuthChange.AddRole(var name) -> of(name);
      case AuthChange.GrantRole(var _, var role) -> of(role);
      case AuthChange.GrantPermission(var _, var permission) -> of(permission);
      case AuthChange.GrantIn(var keyspace, var grant) -> of(keyspace) + cost(grant);
      // A client may send any text as the hash. One of the usual size replaces another.
      case AuthChange.ChangePassword(var _, var password) ->
          Math.max(0, password.text().length() - ITEM_BYTES);
      case AuthChange.Enable _,
          AuthChange.Disable _,
          AuthChange.DeleteUser _,
          AuthChange.DeleteExternal _,
          AuthChange.DeleteRole _,
          AuthChange.RevokeRole _,
          AuthChange.RevokePermission _,
          AuthChange.RevokeIn _,
          AuthChange.RevokeAllIn _,
          AuthChange.ResetRoot _,
          AuthChange.Login _ ->
          0;
    };
  }

  static long of(@Nullable AuthUser user) {
    return user == null
        ? 0
        : of(user.name())
            + user.password().text().length()
            + ofItems(user.logins().size())
            + user.logins().stream()
                .flatMap(each -> each.roles().stream())
                .mapToLong(AuthSizes::of)
                .sum()
            + user.roles().stream().mapToLong(AuthSizes::of).sum();
  }

  static long of(@Nullable AuthRole role) {
    return role == null
        ? 0
        : of(role.name())
            + of(role.permissions())
            + role.sharded().entrySet().stream()
                .mapToLong(each -> of(each.getKey()) + of(each.getValue()))
                .sum();
  }

  private static long of(List<RolePermission> permissions) {
    return permissions.stream().mapToLong(AuthSizes::of).sum();
  }

  /// The size of `count` items without their texts.
  static long ofItems(long count) {
    return count * ITEM_BYTES;
  }

  private static long of(String name) {
    return ITEM_BYTES + 2L * name.length();
  }

  private static long of(RolePermission permission) {
    var span = permission.span();
    return ITEM_BYTES + span.key().length() + span.end().length();
  }
}
