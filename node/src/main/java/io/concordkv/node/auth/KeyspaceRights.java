package io.concordkv.node.auth;

import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Span;
import org.jspecify.annotations.Nullable;

/// The permissions of the users of `auth` in one keyspace. Each method returns the reason of a
/// refusal, or null. On the loop.
///
/// @param keyspace the name of a sharded keyspace, or [AuthRole#OWN_KEYSPACE]
public record KeyspaceRights(AuthStore auth, String keyspace) {
  public @Nullable ErrorCode readRefusal(Principal by, Span span) {
    return auth.refusal(by, keyspace, rights -> rights.read(span));
  }

  public @Nullable ErrorCode writeRefusal(Principal by, Span span) {
    return auth.refusal(by, keyspace, rights -> rights.write(span));
  }

  /// Whether `by` has a permission for any key.
  ///
  /// @param writes whether it must be one to write
  public @Nullable ErrorCode entryRefusal(Principal by, boolean writes) {
    return auth.refusal(by, keyspace, rights -> rights.hasAny(writes));
  }
}
