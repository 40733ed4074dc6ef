package io.concordkv.node.auth;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// The permission that each operation on keys needs, at any depth of a transaction.
///
/// | operation | permission |
/// |---|---|
/// | range, comparison | read on the span |
/// | put | write on the key; read, too, if it returns the previous pair |
/// | put with a lease | write on all keys of the lease, since the user could end it |
/// | deletion | write on the span; read, too, if it returns the previous pairs |
/// | transaction | that of all its comparisons and operations, in both branches |
/// | end of a lease | write on all keys of the lease |
/// | grant of a lease, compaction | none here: the API checks the caller |
public final class OperationRules {
  private final AuthStore auth;
  private final KeyspaceRights rights;
  private final LongFunction<List<Bytes>> leaseKeys;

  /// @param leaseKeys returns the keys of a lease; none if it does not exist
  public OperationRules(AuthStore auth, LongFunction<List<Bytes>> leaseKeys) {
    this(new KeyspaceRights(auth, AuthRole.OWN_KEYSPACE), leaseKeys);
  }

  /// The rules for the keyspace of `rights`, which may be a sharded one.
  public OperationRules(KeyspaceRights rights, LongFunction<List<Bytes>> leaseKeys) {
    auth = rights.auth();
    this.rights = rights;
    this.leaseKeys = leaseKeys;
  }

  /// Whether permissions are enforced.
  public boolean enabled() {
    return auth.enabled();
  }

  /// Returns the reason why `by` may not apply `mutation`, or null.
  public @Nullable ErrorCode refusal(Principal by, Mutation mutation) {
    return switch (mutation) {
      case Operation.Put put -> put(by, put);
      case Operation.DeleteRange delete -> delete(by, delete);
      case Operation.GuardedCommit commit -> commit(by, commit);
      case Mutation.RevokeLease(var id) -> writeLease(by, id);
      case Mutation.GrantLease _, Mutation.Compact _ -> null;
    };
  }

  /// Returns the reason why `by` may not read the keys of a lease, or null.
  public @Nullable ErrorCode readLease(Principal by, long lease) {
    for (var key : leaseKeys.apply(lease)) {
      var refused = rights.readRefusal(by, Span.of(key));
      if (refused != null) {
        return refused;
      }
    }
    return null;
  }

  /// Returns the reason why `by` may not end or extend a lease, or null.
  public @Nullable ErrorCode writeLease(Principal by, long lease) {
    if (auth.rootRefusal(by) == null) {
      return null;
    }
    for (var key : leaseKeys.apply(lease)) {
      var refused = rights.writeRefusal(by, Span.of(key));
      if (refused != null) {
        return refused;
      }
    }
    return null;
  }

  /// Whether the decision about `mutation` depends on the keys of a lease.
  public static boolean dependsOnLeases(Mutation mutation) {
    return switch (mutation) {
      case Operation.Put put -> put.lease() != 0;
      case Operation.GuardedCommit commit ->
          commit.success().stream().anyMatch(OperationRules::attaches)
              || commit.failure().stream().anyMatch(OperationRules::attaches);
      case Mutation.RevokeLease _ -> true;
      case Operation.DeleteRange _, Mutation.GrantLease _, Mutation.Compact _ -> false;
    };
  }

  private static boolean attaches(Operation operation) {
    return switch (operation) {
      case Operation.Put put -> put.lease() != 0;
      case Operation.GuardedCommit commit -> dependsOnLeases(commit);
      case Operation.Range _, Operation.DeleteRange _ -> false;
    };
  }

  private @Nullable ErrorCode operation(Principal by, Operation operation) {
    return switch (operation) {
      case Operation.Range(var query) -> rights.readRefusal(by, query.span());
      case Operation.Put put -> put(by, put);
      case Operation.DeleteRange delete -> delete(by, delete);
      case Operation.GuardedCommit commit -> commit(by, commit);
    };
  }

  private @Nullable ErrorCode put(Principal by, Operation.Put put) {
    var key = Span.of(put.key());
    var refused = rights.writeRefusal(by, key);
    if (refused == null && put.lease() != 0) {
      refused = writeLease(by, put.lease());
    }
    return refused == null && put.previous() ? rights.readRefusal(by, key) : refused;
  }

  private @Nullable ErrorCode delete(Principal by, Operation.DeleteRange delete) {
    var refused = rights.writeRefusal(by, delete.span());
    return refused == null && delete.previous() ? rights.readRefusal(by, delete.span()) : refused;
  }

  private @Nullable ErrorCode commit(Principal by, Operation.GuardedCommit commit) {
    for (var compare : commit.compares()) {
      var refused = rights.readRefusal(by, compare.span());
      if (refused != null) {
        return refused;
      }
    }
    var refused = branch(by, commit.success());
    return refused == null ? branch(by, commit.failure()) : refused;
  }

  private @Nullable ErrorCode branch(Principal by, List<Operation> operations) {
    for (var operation : operations) {
      var refused = operation(by, operation);
      if (refused != null) {
        return refused;
      }
    }
    return null;
  }
}
