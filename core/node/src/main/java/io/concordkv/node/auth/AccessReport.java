package io.concordkv.node.auth;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Span;
import java.util.ArrayList;
import java.util.List;

/// Explains whether a user may read and write a span.
///
/// @param enforced whether permissions are enforced. If not, the verdicts tell what applies once
///   they are
public record AccessReport(boolean enforced, Verdict read, Verdict write) {
  /// The limit of each list in a verdict.
  private static final int MAX_ITEMS = 100;

  private static final RolePermission EVERYTHING =
      new RolePermission(RolePermission.READ_WRITE, Span.prefix(Bytes.EMPTY));

  /// @param grants the permissions that cover at least one of the keys
  /// @param missing the keys that no permission covers
  public record Verdict(boolean permitted, List<Grant> grants, List<Span> missing) {}

  public record Grant(String role, RolePermission permission) {}

  /// @param span must be able to contain a key
  public static AccessReport of(AuthStore auth, AuthUser user, Span span) {
    return new AccessReport(
        auth.enabled(), verdict(auth, user, span, false), verdict(auth, user, span, true));
  }

  private static Verdict verdict(AuthStore auth, AuthUser user, Span span, boolean write) {
    var grants = new ArrayList<Grant>();
    if (user.isRoot()) {
      grants.add(new Grant(AuthRole.ROOT, EVERYTHING));
    }
    for (var name : user.roles()) {
      var role = auth.role(name);
      for (var each : role == null ? List.<RolePermission>of() : role.permissions()) {
        if ((write ? each.writes() : each.reads()) && each.span().overlaps(span)) {
          grants.add(new Grant(name, each));
        }
      }
    }
    var granted = new KeySet(grants.stream().map(grant -> grant.permission.span()).toList());
    var missing = granted.gaps(span);
    var by = new Principal(user.name(), auth.revision());
    var refusal = write ? auth.writeRefusal(by, span) : auth.readRefusal(by, span);
    return new Verdict(
        auth.enabled() ? refusal == null : missing.isEmpty(),
        grants.stream().limit(MAX_ITEMS).toList(),
        missing.stream().limit(MAX_ITEMS).toList());
  }
}
