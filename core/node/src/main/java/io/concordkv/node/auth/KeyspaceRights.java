package io.concordkv.node.auth;

import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Span;
import java.util.ArrayList;
import java.util.List;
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

  /// The parts of the range `span` that `by` may read, in order.
  public List<Span> readable(Principal by, Span span) {
    var parts = new ArrayList<Span>();
    var refused =
        auth.refusal(
            by,
            keyspace,
            rights -> {
              parts.addAll(rights.readable(span));
              return rights.read(span);
            });
    return refused == null ? List.of(span) : parts;
  }

  /// Whether `by` has a permission for any key.
  ///
  /// @param writes whether it must be one to write
  public @Nullable ErrorCode entryRefusal(Principal by, boolean writes) {
    return auth.refusal(by, keyspace, rights -> rights.hasAny(writes));
  }
}
