package io.concordkv.edge.auth;

/// What a caller must be to make a call, once permissions are enforced.
public enum CallPermission {
  /// All callers. Credentials are not checked.
  ANYBODY,
  /// The node decides by the keys, users or roles in the request.
  CONTENT,
  /// Any user.
  USER,
  /// A user with the role `root`.
  ROOT,
  /// A user with the role `root` in the latest state. The member first learns all changes of users,
  /// since it may have missed that permissions are enforced.
  LATEST_ROOT
}
