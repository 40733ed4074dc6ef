package io.concordkv.node.auth;

import io.concordkv.mvcc.Span;
import java.util.List;

/// The keys that a user may read and write, from all of its roles.
final class UserRights {
  private final KeySet readable;
  private final KeySet writable;

  UserRights(List<RolePermission> permissions) {
    readable = union(permissions.stream().filter(RolePermission::reads).toList());
    writable = union(permissions.stream().filter(RolePermission::writes).toList());
  }

  private static KeySet union(List<RolePermission> permissions) {
    return new KeySet(permissions.stream().map(RolePermission::span).toList());
  }

  boolean read(Span span) {
    return readable.contains(span);
  }

  List<Span> readable(Span span) {
    return readable.within(span);
  }

  boolean write(Span span) {
    return writable.contains(span);
  }

  boolean hasAny(boolean writes) {
    return !writable.isEmpty() || (!writes && !readable.isEmpty());
  }
}
