package io.concordkv.node.auth;

import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Span;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Applies the changes of roles, of their permissions and of their holders. Each method returns the
/// reason of a refusal, or null.
///
/// @param users those of `store`, only for reading; likewise `roles`
record RoleChanges(AuthStore store, Map<String, AuthUser> users, Map<String, AuthRole> roles) {
  @Nullable ErrorCode grantRole(String name, String role, WriteBatch batch) {
    var user = users.get(name);
    if (user == null) {
      return ErrorCode.USER_NOT_FOUND;
    }
    if (!role.equals(AuthRole.ROOT) && !roles.containsKey(role)) {
      return ErrorCode.ROLE_NOT_FOUND;
    }
    if (!user.roles().contains(role)) {
      var more = new ArrayList<>(user.roles());
      more.add(role);
      store.put(user.with(AuthStore.sorted(more)), batch);
      store.changed(batch);
    }
    return null;
  }

  @Nullable ErrorCode revokeRole(String name, String role, WriteBatch batch) {
    if (store.enabled() && name.equals(AuthUser.ROOT) && role.equals(AuthRole.ROOT)) {
      return ErrorCode.INVALID_AUTH_MANAGEMENT;
    }
    var user = users.get(name);
    if (user == null) {
      return ErrorCode.USER_NOT_FOUND;
    }
    if (user.without(role).equals(user)) {
      return ErrorCode.ROLE_NOT_GRANTED;
    }
    store.put(user.without(role), batch);
    store.changed(batch);
    return null;
  }

  @Nullable ErrorCode addRole(String name, WriteBatch batch) {
    if (name.isEmpty()) {
      return ErrorCode.ROLE_EMPTY;
    }
    if (roles.containsKey(name)) {
      return ErrorCode.ROLE_EXISTS;
    }
    store.put(AuthRole.unsharded(name, List.of()), batch);
    store.changed(batch);
    return null;
  }

  /// Takes the role from all users, too.
  @Nullable ErrorCode deleteRole(String name, WriteBatch batch) {
    if (store.enabled() && name.equals(AuthRole.ROOT)) {
      return ErrorCode.INVALID_AUTH_MANAGEMENT;
    }
    if (!roles.containsKey(name)) {
      return ErrorCode.ROLE_NOT_FOUND;
    }
    store.removeRole(name, batch);
    for (var user : List.copyOf(users.values())) {
      if (!user.without(name).equals(user)) {
        store.put(user.without(name), batch);
      }
    }
    store.changed(batch);
    return null;
  }

  @Nullable ErrorCode grantPermission(
      String name, String keyspace, RolePermission permission, WriteBatch batch) {
    var span = permission.span();
    if (span.key().isEmpty() || span.isEmpty()) {
      return ErrorCode.INVALID_AUTH_MANAGEMENT;
    }
    var role = roles.get(name);
    if (role == null) {
      return ErrorCode.ROLE_NOT_FOUND;
    }
    store.put(role.grant(keyspace, permission), batch);
    store.changed(batch);
    return null;
  }

  @Nullable ErrorCode revokePermission(String name, String keyspace, Span span, WriteBatch batch) {
    var role = roles.get(name);
    if (role == null) {
      return ErrorCode.ROLE_NOT_FOUND;
    }
    var rest = role.revoke(keyspace, span);
    if (rest.equals(role)) {
      return ErrorCode.PERMISSION_NOT_GRANTED;
    }
    store.put(rest, batch);
    store.changed(batch);
    return null;
  }

  @Nullable ErrorCode revokeAll(String keyspace, WriteBatch batch) {
    for (var role : List.copyOf(roles.values())) {
      if (role.sharded().containsKey(keyspace)) {
        store.put(role.with(keyspace, List.of()), batch);
      }
    }
    store.changed(batch);
    return null;
  }

  @Nullable ErrorCode enroll(AuthChange.Enroll login, WriteBatch batch) {
    var name = login.user();
    var refused = store.enrollRefusal(name, login.issuedMillis());
    if (refused != null) {
      return refused;
    }
    var proved = store.existingRoles(login.roles());
    var user = users.get(name);
    if (user == null && proved.isEmpty()) {
      return ErrorCode.PERMISSION_DENIED;
    }
    user =
        user == null ? AuthUser.withoutLogins(name, PasswordHash.EXTERNAL, false, proved, 0) : user;
    if (login.issuedMillis() == AuthChange.Enroll.PRESENT) {
      user = user.keeping(proved::contains);
    }
    if (!proved.isEmpty() && user.revisionWith(proved) == 0) {
      // The revision between two steps is never the present one, which certificates get.
      store.changed(batch);
      user = user.with(new AuthUser.ProvedRoles(store.revision(), proved));
      store.changed(batch);
    }
    store.put(user.with(proved), batch);
    return null;
  }
}
