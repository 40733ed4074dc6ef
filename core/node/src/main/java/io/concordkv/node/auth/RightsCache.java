package io.concordkv.node.auth;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// The rights of users in each keyspace, computed on demand from their roles.
final class RightsCache {
  /// The cache may always have this many items. Many roles permit more.
  private static final int MAX_ITEMS = 1 << 15;

  private final Map<String, AuthRole> roles;
  private final TreeMap<String, Map<List<String>, UserRights>> byKeyspace = new TreeMap<>();

  /// The number of cached permissions, which bounds the memory.
  private long items;

  RightsCache(Map<String, AuthRole> roles) {
    this.roles = roles;
  }

  /// The number of cached permissions. Rights without one count as one.
  long items() {
    return items;
  }

  void clear() {
    byKeyspace.clear();
    items = 0;
  }

  /// @param storedBytes the size of all users and roles
  UserRights of(AuthUser user, String keyspace, long storedBytes) {
    // Many users may share a role with many permissions.
    if (items > MAX_ITEMS && AuthSizes.ofItems(items) > 4 * storedBytes) {
      clear();
    }
    return byKeyspace
        .computeIfAbsent(keyspace, _ -> new LinkedHashMap<>())
        .computeIfAbsent(user.roles(), _ -> compute(user, keyspace));
  }

  private UserRights compute(AuthUser user, String keyspace) {
    var all = new ArrayList<RolePermission>();
    for (var name : user.roles()) {
      var role = roles.get(name);
      if (role != null) {
        all.addAll(role.permissionsIn(keyspace));
      }
    }
    items += Math.max(1, all.size());
    return new UserRights(all);
  }
}
