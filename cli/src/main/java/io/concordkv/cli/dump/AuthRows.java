package io.concordkv.cli.dump;

import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.RolePermission;

/// Prints changes of users and roles, without passwords and tokens.
final class AuthRows {
  private AuthRows() {}

  static void print(OutputRow row, AuthChange change) {
    switch (change) {
      case AuthChange.Enable() -> row.text("change", "enable");
      case AuthChange.Disable() -> row.text("change", "disable");
      case AuthChange.AddUser(var name, _, _) -> row.text("change", "add user").text("user", name);
      case AuthChange.DeleteUser(var name) -> row.text("change", "delete user").text("user", name);
      case AuthChange.ChangePassword(var user, _) ->
          row.text("change", "change password").text("user", user);
      case AuthChange.GrantRole(var user, var role) ->
          row.text("change", "grant role").text("user", user).text("role", role);
      case AuthChange.RevokeRole(var user, var role) ->
          row.text("change", "revoke role").text("user", user).text("role", role);
      case AuthChange.AddRole(var name) -> row.text("change", "add role").text("role", name);
      case AuthChange.DeleteRole(var name) -> row.text("change", "delete role").text("role", name);
      case AuthChange.GrantPermission(var role, var permission) ->
          row.text("change", "grant permission")
              .text("role", role)
              .text("permission", type(permission))
              .bytes("key", permission.span().key())
              .bytes("rangeEnd", permission.span().end());
      case AuthChange.RevokePermission(var role, var span) ->
          row.text("change", "revoke permission")
              .text("role", role)
              .bytes("key", span.key())
              .bytes("rangeEnd", span.end());
      case AuthChange.GrantIn(var keyspace, var grant) ->
          print(row.text("keyspace", keyspace), grant);
      case AuthChange.RevokeIn(var keyspace, var revoke) ->
          print(row.text("keyspace", keyspace), revoke);
      case AuthChange.RevokeAllIn(var keyspace) ->
          row.text("keyspace", keyspace).text("change", "revoke all permissions");
      case AuthChange.ResetRoot _ -> row.text("change", "reset root");
      case AuthChange.Enroll(var user, var roles, _) ->
          row.text("change", "enroll").text("user", user).text("roles", String.join(",", roles));
      case AuthChange.DeleteExternal(var user, _) -> print(row, new AuthChange.DeleteUser(user));
      case AuthChange.Login login ->
          row.text("change", login.isLogout() ? "logout" : "login").text("user", login.user());
    }
  }

  private static String type(RolePermission permission) {
    return switch (permission.type()) {
      case RolePermission.READ -> "read";
      case RolePermission.WRITE -> "write";
      case RolePermission.READ_WRITE -> "readwrite";
      default -> "none";
    };
  }
}
