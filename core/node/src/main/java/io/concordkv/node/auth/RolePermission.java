package io.concordkv.node.auth;

import io.concordkv.mvcc.Span;

/// A permission of a role on the keys of a span.
///
/// @param type etcd's number: 0 read, 1 write, 2 both. Other numbers are stored and permit nothing
public record RolePermission(int type, Span span) {
  public static final int READ = 0;
  public static final int WRITE = 1;
  public static final int READ_WRITE = 2;

  boolean reads() {
    return type == READ || type == READ_WRITE;
  }

  boolean writes() {
    return type == WRITE || type == READ_WRITE;
  }
}
