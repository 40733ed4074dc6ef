package io.concordkv.node.auth;

import io.concordkv.mvcc.Span;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// A named set of permissions, in order of their first keys.
///
/// @param permissions those in the keyspace that has the role
/// @param sharded those in sharded keyspaces, by their names. No list is empty
public record AuthRole(
    String name,
    List<RolePermission> permissions,
    SortedMap<String, List<RolePermission>> sharded) {
  /// The role that permits everything. It need not exist to be granted.
  public static final String ROOT = "root";

  /// In place of the name of a sharded keyspace: the keyspace that has the role.
  public static final String OWN_KEYSPACE = "";

  public AuthRole {
    permissions = List.copyOf(permissions);
    sharded =
        sharded.isEmpty()
            ? Collections.emptySortedMap()
            : Collections.unmodifiableSortedMap(new TreeMap<>(sharded));
  }

  /// A role without permissions in sharded keyspaces.
  public static AuthRole unsharded(String name, List<RolePermission> permissions) {
    return new AuthRole(name, permissions, Collections.emptySortedMap());
  }

  /// The permissions in a sharded keyspace, or in [#OWN_KEYSPACE].
  public List<RolePermission> permissionsIn(String keyspace) {
    return keyspace.isEmpty() ? permissions : sharded.getOrDefault(keyspace, List.of());
  }

  /// This role with other permissions in a sharded keyspace, or in [#OWN_KEYSPACE].
  public AuthRole with(String keyspace, List<RolePermission> changed) {
    if (keyspace.isEmpty()) {
      return new AuthRole(name, changed, sharded);
    }
    var next = new TreeMap<>(sharded);
    next.put(keyspace, List.copyOf(changed));
    next.values().removeIf(List::isEmpty);
    return new AuthRole(name, permissions, next);
  }

  /// A permission for the same span gets the new type only if it is the first one of its key.
  /// Otherwise etcd adds another permission.
  public AuthRole grant(String keyspace, RolePermission permission) {
    var span = permission.span();
    var all = new ArrayList<>(permissionsIn(keyspace));
    int place = 0;
    while (place < all.size() && all.get(place).span().key().compareTo(span.key()) < 0) {
      place++;
    }
    if (place < all.size() && all.get(place).span().equals(span)) {
      all.set(place, permission);
    } else {
      all.add(permission);
      all.sort(Comparator.comparing(each -> each.span().key()));
    }
    return with(keyspace, all);
  }

  public AuthRole revoke(String keyspace, Span span) {
    return with(
        keyspace,
        permissionsIn(keyspace).stream().filter(each -> !each.span().equals(span)).toList());
  }
}
