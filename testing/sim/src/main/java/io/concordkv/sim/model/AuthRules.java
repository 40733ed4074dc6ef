package io.concordkv.sim.model;

import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Span;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.AuthRole;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.node.auth.PasswordHash;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.auth.RolePermission;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Applies one change of users or roles to an [AuthState], by the rules of etcd.
final class AuthRules {
  private final AuthState before;
  private final TreeMap<String, AuthUser> users;
  private final TreeMap<String, AuthRole> roles;

  /// The revision after a change that has an effect.
  private final long next;

  /// The state after a change, or the same state and the reason why the change was refused.
  record Changed(AuthState state, @Nullable ErrorCode refusal) {}

  private AuthRules(AuthState before) {
    this.before = before;
    users = new TreeMap<>(before.users());
    roles = new TreeMap<>(before.roles());
    next = before.revision() + 1;
  }

  static Changed apply(AuthState before, AuthChange change, Principal by) {
    if (change instanceof AuthChange.Login(var name, _, _)) {
      return new Changed(before, loginRefusal(before, name, by.revision()));
    }
    var refused = before.rootRefusal(by);
    return refused == null ? new AuthRules(before).apply(change) : new Changed(before, refused);
  }

  private static @Nullable ErrorCode loginRefusal(AuthState state, String name, long checked) {
    var user = state.users().get(name);
    if (!state.enabled()) {
      return ErrorCode.AUTH_NOT_ENABLED;
    } else if (user == null) {
      return ErrorCode.LOGIN_FAILED;
    } else if (user.passwordless()) {
      return ErrorCode.LOGIN_WITHOUT_PASSWORD;
    }
    return checked < user.since() ? ErrorCode.AUTH_REVISION_OLD : null;
  }

  private Changed apply(AuthChange change) {
    return switch (change) {
      case AuthChange.Enable() -> enable();
      case AuthChange.Disable() ->
          new Changed(
              before.enabled() ? new AuthState(false, next, next, users, roles) : before, null);
      case AuthChange.AddUser add -> addUser(add);
      case AuthChange.DeleteUser(var name) -> {
        if (before.enabled() && name.equals(AuthUser.ROOT)) {
          yield refused(ErrorCode.INVALID_AUTH_MANAGEMENT);
        }
        yield users.remove(name) == null ? refused(ErrorCode.USER_NOT_FOUND) : changed();
      }
      case AuthChange.ChangePassword(var name, var password) -> changePassword(name, password);
      case AuthChange.GrantRole(var name, var role) -> grantRole(name, role);
      case AuthChange.RevokeRole(var name, var role) -> revokeRole(name, role);
      case AuthChange.AddRole(var name) ->
          roles.putIfAbsent(name, AuthRole.unsharded(name, List.of())) == null
              ? changed()
              : refused(ErrorCode.ROLE_EXISTS);
      case AuthChange.DeleteRole(var name) -> deleteRole(name);
      case AuthChange.GrantPermission(var name, var permission) -> grant(name, permission);
      case AuthChange.RevokePermission(var name, var span) -> revoke(name, span);
      case AuthChange.ResetRoot(var password) -> {
        users.replaceAll((name, user) ->
            AuthUser.withoutLogins(name, user.password(), user.passwordless(), user.roles(), next));
        users.put(
            AuthUser.ROOT,
            AuthUser.withoutLogins(AuthUser.ROOT, password, false, List.of(AuthRole.ROOT), next));
        yield new Changed(new AuthState(true, next, next, users, roles), null);
      }
      case AuthChange.OfSharded _, AuthChange.OfExternal _ ->
          throw new IllegalStateException("no workload sends " + change);
      case AuthChange.Login _ -> throw new IllegalStateException("a login changes no user");
    };
  }

  private Changed refused(ErrorCode why) {
    return new Changed(before, why);
  }

  private Changed changed() {
    return new Changed(
        new AuthState(before.enabled(), next, before.disabled(), users, roles), null);
  }

  private Changed enable() {
    var root = users.get(AuthUser.ROOT);
    if (before.enabled()) {
      return new Changed(before, null);
    } else if (root == null) {
      return refused(ErrorCode.ROOT_USER_NOT_FOUND);
    }
    return root.isRoot()
        ? new Changed(new AuthState(true, before.revision(), before.disabled(), users, roles), null)
        : refused(ErrorCode.ROOT_ROLE_NOT_GRANTED);
  }

  private Changed addUser(AuthChange.AddUser add) {
    var user =
        AuthUser.withoutLogins(add.name(), add.password(), add.passwordless(), List.of(), next);
    return users.putIfAbsent(add.name(), user) == null ? changed() : refused(ErrorCode.USER_EXISTS);
  }

  /// Identities that were proved before are no longer valid.
  private Changed changePassword(String name, PasswordHash password) {
    var user = users.get(name);
    if (user == null) {
      return refused(ErrorCode.USER_NOT_FOUND);
    }
    var kept = user.passwordless() ? PasswordHash.NONE : password;
    users.put(name, AuthUser.withoutLogins(name, kept, user.passwordless(), user.roles(), next));
    return changed();
  }

  private void hold(AuthUser user, List<String> held) {
    users.put(
        user.name(),
        AuthUser.withoutLogins(
            user.name(), user.password(), user.passwordless(), held, user.since()));
  }

  private Changed grantRole(String name, String role) {
    var user = users.get(name);
    if (user == null) {
      return refused(ErrorCode.USER_NOT_FOUND);
    } else if (!role.equals(AuthRole.ROOT) && !roles.containsKey(role)) {
      return refused(ErrorCode.ROLE_NOT_FOUND);
    } else if (user.roles().contains(role)) {
      return new Changed(before, null);
    }
    var held = new ArrayList<>(user.roles());
    held.add(role);
    held.sort(Comparator.naturalOrder());
    hold(user, held);
    return changed();
  }

  private Changed revokeRole(String name, String role) {
    var user = users.get(name);
    if (before.enabled() && name.equals(AuthUser.ROOT) && role.equals(AuthRole.ROOT)) {
      return refused(ErrorCode.INVALID_AUTH_MANAGEMENT);
    } else if (user == null) {
      return refused(ErrorCode.USER_NOT_FOUND);
    }
    var held = new ArrayList<>(user.roles());
    if (!held.remove(role)) {
      return refused(ErrorCode.ROLE_NOT_GRANTED);
    }
    hold(user, held);
    return changed();
  }

  private Changed deleteRole(String name) {
    if (before.enabled() && name.equals(AuthRole.ROOT)) {
      return refused(ErrorCode.INVALID_AUTH_MANAGEMENT);
    } else if (roles.remove(name) == null) {
      return refused(ErrorCode.ROLE_NOT_FOUND);
    }
    for (var user : List.copyOf(users.values())) {
      hold(user, user.roles().stream().filter(role -> !role.equals(name)).toList());
    }
    return changed();
  }

  /// A permission replaces the first one of its key if that has the same end.
  private Changed grant(String name, RolePermission permission) {
    var role = roles.get(name);
    if (role == null) {
      return refused(ErrorCode.ROLE_NOT_FOUND);
    }
    var all = new ArrayList<>(role.permissions());
    var key = permission.span().key();
    var first = all.stream().filter(each -> each.span().key().equals(key)).findFirst().orElse(null);
    if (first != null && first.span().equals(permission.span())) {
      all.set(all.indexOf(first), permission);
    } else {
      all.add(permission);
      all.sort(Comparator.comparing(each -> each.span().key()));
    }
    roles.put(name, AuthRole.unsharded(name, all));
    return changed();
  }

  private Changed revoke(String name, Span span) {
    var role = roles.get(name);
    if (role == null) {
      return refused(ErrorCode.ROLE_NOT_FOUND);
    }
    var rest = new ArrayList<>(role.permissions());
    if (!rest.removeIf(each -> each.span().equals(span))) {
      return refused(ErrorCode.PERMISSION_NOT_GRANTED);
    }
    roles.put(name, AuthRole.unsharded(name, rest));
    return changed();
  }
}
