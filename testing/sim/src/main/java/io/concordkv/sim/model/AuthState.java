package io.concordkv.sim.model;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.node.auth.AuthCopy;
import io.concordkv.node.auth.AuthRole;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.auth.RolePermission;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// The users, roles and permissions after an entry of the log, by the rules of etcd. It never
/// changes: [AuthRules] makes a new state for each change.
///
/// @param revision the number of changes, from 1 on
/// @param disabled the revision at which permissions were last disabled, which ends all sessions
public record AuthState(
    boolean enabled,
    long revision,
    long disabled,
    SortedMap<String, AuthUser> users,
    SortedMap<String, AuthRole> roles) {
  public static final AuthState FIRST =
      new AuthState(false, 1, 0, new TreeMap<>(), new TreeMap<>());

  public AuthState {
    users = Collections.unmodifiableSortedMap(new TreeMap<>(users));
    roles = Collections.unmodifiableSortedMap(new TreeMap<>(roles));
  }

  public AuthCopy copy() {
    return AuthCopy.withoutDeletions(
        enabled, revision, List.copyOf(users.values()), List.copyOf(roles.values()));
  }

  /// Whether a session of `user` is valid that was opened at the revision `login`.
  public boolean keepsSession(String user, long login) {
    var known = users.get(user);
    return enabled && login >= disabled && known != null && login >= known.since();
  }

  /// Returns the reason why `by` is no administrator, or null.
  public @Nullable ErrorCode rootRefusal(Principal by) {
    if (!enabled || by.equals(Principal.CLUSTER)) {
      return null;
    }
    if (by.name().isEmpty()) {
      return ErrorCode.USER_EMPTY;
    }
    var user = users.get(by.name());
    if (user == null) {
      return ErrorCode.USER_NOT_FOUND;
    }
    if (by.revision() < user.since()) {
      return ErrorCode.INVALID_AUTH_TOKEN;
    }
    return user.isRoot() ? null : ErrorCode.PERMISSION_DENIED;
  }

  /// Returns the reason why `by` may not read, or else write, all keys of `span`, or null.
  public @Nullable ErrorCode refusal(Principal by, Span span, boolean write) {
    var refused = rootRefusal(by);
    if (refused == ErrorCode.USER_NOT_FOUND) {
      return ErrorCode.PERMISSION_DENIED;
    }
    return refused == ErrorCode.PERMISSION_DENIED && covers(permitted(by.name(), write), span)
        ? null
        : refused;
  }

  private List<Span> permitted(String name, boolean write) {
    var spans = new ArrayList<Span>();
    for (var granted : users.containsKey(name) ? users.get(name).roles() : List.<String>of()) {
      var role = roles.get(granted);
      for (var permission : role == null ? List.<RolePermission>of() : role.permissions()) {
        int type = permission.type();
        if (type == RolePermission.READ_WRITE
            || type == (write ? RolePermission.WRITE : RolePermission.READ)) {
          spans.add(permission.span());
        }
      }
    }
    return spans;
  }

  /// Whether `spans` together contain all keys of `span`. A gap can only begin at the start of the
  /// span or behind one of `spans`. A span whose end is not above its key counts as the keys
  /// between them, as in etcd.
  private static boolean covers(List<Span> spans, Span span) {
    if (span.isEmpty()) {
      return covers(spans, new Span(span.end(), span.key().successor()));
    }
    var starts = new ArrayList<Bytes>();
    starts.add(span.key());
    for (var each : spans) {
      var upper = each.upper();
      if (upper != null && span.contains(upper)) {
        starts.add(upper);
      }
    }
    return starts.stream().allMatch(key -> spans.stream().anyMatch(each -> each.contains(key)));
  }

  /// Returns the reason why `by` may not read, or else write, all of `keys`, or null.
  public @Nullable ErrorCode refusal(Principal by, List<Bytes> keys, boolean write) {
    var reasons = new ArrayList<@Nullable ErrorCode>();
    keys.forEach(key -> reasons.add(refusal(by, Span.of(key), write)));
    return first(reasons);
  }

  /// Returns the reason why `by` may not apply `mutation`, or null.
  ///
  /// @param leaseKeys returns the keys of a lease
  public @Nullable ErrorCode refusal(
      Principal by, Mutation mutation, LongFunction<List<Bytes>> leaseKeys) {
    return switch (mutation) {
      case Operation operation -> operation(by, operation, leaseKeys);
      case Mutation.RevokeLease(var id) -> refusal(by, leaseKeys.apply(id), true);
      case Mutation.GrantLease _, Mutation.Compact _ -> null;
    };
  }

  private @Nullable ErrorCode operation(
      Principal by, Operation operation, LongFunction<List<Bytes>> leaseKeys) {
    var reasons = new ArrayList<@Nullable ErrorCode>();
    switch (operation) {
      case Operation.Range(var query) -> reasons.add(refusal(by, query.span(), false));
      case Operation.Put put -> {
        var key = Span.of(put.key());
        reasons.add(refusal(by, key, true));
        reasons.add(put.lease() == 0 ? null : refusal(by, leaseKeys.apply(put.lease()), true));
        reasons.add(put.previous() ? refusal(by, key, false) : null);
      }
      case Operation.DeleteRange delete -> {
        reasons.add(refusal(by, delete.span(), true));
        reasons.add(delete.previous() ? refusal(by, delete.span(), false) : null);
      }
      case Operation.GuardedCommit commit -> {
        commit.compares().forEach(each -> reasons.add(refusal(by, each.span(), false)));
        commit.success().forEach(each -> reasons.add(operation(by, each, leaseKeys)));
        commit.failure().forEach(each -> reasons.add(operation(by, each, leaseKeys)));
      }
    }
    return first(reasons);
  }

  private static @Nullable ErrorCode first(List<? extends @Nullable ErrorCode> reasons) {
    for (var reason : reasons) {
      if (reason != null) {
        return reason;
      }
    }
    return null;
  }
}
