package io.concordkv.node.table;

import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import java.util.List;

/// The storage that a change may need in bytes, estimated as in etcd. 0 for changes that are
/// allowed when the storage quota is exceeded.
public final class SpaceCost {
  private static final int PUT_BYTES = 256;
  private static final int LEASE_BYTES = 64;

  private SpaceCost() {}

  /// For a guarded commit, the larger branch counts.
  public static long of(Mutation mutation) {
    return switch (mutation) {
      case Operation.Put put -> PUT_BYTES + put.key().length() + put.value().length();
      case Operation.GuardedCommit commit -> Math.max(of(commit.success()), of(commit.failure()));
      case Mutation.GrantLease _ -> LEASE_BYTES;
      case Operation.DeleteRange _, Mutation.Compact _, Mutation.RevokeLease _ -> 0;
    };
  }

  private static long of(List<Operation> operations) {
    long sum = 0;
    for (var operation : operations) {
      sum +=
          switch (operation) {
            case Operation.Put put -> of((Mutation) put);
            case Operation.GuardedCommit commit -> of((Mutation) commit);
            case Operation.DeleteRange _, Operation.Range _ -> 0;
          };
    }
    return sum;
  }
}
