package io.concordkv.node.auth;

import java.util.List;

/// A named set of permissions, in order of their first keys.
public record AuthRole(String name, List<RolePermission> permissions) {
  /// The role that permits everything. It need not exist to be granted.
  public static final String ROOT = "root";

  public AuthRole {
    permissions = List.copyOf(permissions);
  }
}
