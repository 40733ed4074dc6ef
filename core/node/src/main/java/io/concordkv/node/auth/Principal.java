package io.concordkv.node.auth;

/// The user on whose behalf a request runs. It travels in the envelope of a command, so that every
/// member decides alike.
///
/// @param name the user's name, or empty if there is no user
/// @param revision revision of the users and roles at which the identity was proved, or 0 if there
///   is no user
public record Principal(String name, long revision) {
  /// A caller without a proved identity.
  public static final Principal NOBODY = new Principal("", 0);

  /// The cluster itself, for example when it revokes an expired lease. It may do everything. No
  /// user has an empty name.
  public static final Principal CLUSTER = new Principal("", 1);
}
