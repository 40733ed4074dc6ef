package io.concordkv.server.auth;

/// What a caller must be to make a call, once permissions are enforced.
public enum CallPermission {
  /// All callers. Credentials are not checked.
  ANYBODY,
  /// The node decides by the keys, users or roles in the request.
  CONTENT,
  /// Any user.
  USER,
  /// A user with the role `root`.
  ROOT
}
