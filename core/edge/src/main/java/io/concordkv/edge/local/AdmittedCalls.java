package io.concordkv.edge.local;

import io.grpc.Attributes;

/// Marks the inner requests of a call that its keyspace has admitted. Only members can set the
/// mark: it is an attribute, and a forwarded call has it among its signed fields. Internal.
public final class AdmittedCalls {
  private static final Attributes.Key<Boolean> KEY = Attributes.Key.create("io.concordkv.admitted");

  private AdmittedCalls() {}

  public static Attributes mark(Attributes connection) {
    return connection.toBuilder().set(KEY, true).build();
  }

  public static boolean isMarked(Attributes connection) {
    return connection.get(KEY) != null;
  }
}
