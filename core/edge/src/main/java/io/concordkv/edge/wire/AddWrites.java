package io.concordkv.edge.wire;

import io.concordkv.proto.v1.Add;
import io.concordkv.proto.v1.Write;

/// Finds the add of a write, which has two fields for it. This class is internal.
public final class AddWrites {
  private AddWrites() {}

  public static boolean isAdd(Write write) {
    return write.hasAdd() || write.hasExpiringAdd();
  }

  /// Requires [#isAdd].
  public static Add add(Write write) {
    return write.hasAdd() ? write.getAdd() : write.getExpiringAdd();
  }
}
