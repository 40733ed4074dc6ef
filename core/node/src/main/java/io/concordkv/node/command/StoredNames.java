package io.concordkv.node.command;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;

/// Decodes the constants of an enum that are stored under their names.
public final class StoredNames {
  private StoredNames() {}

  public static <E extends Enum<E>> E read(E[] constants, ByteReader in) {
    var name = in.text();
    for (var constant : constants) {
      if (constant.name().equals(name)) {
        return constant;
      }
    }
    throw new CorruptionError("unknown " + constants[0].getDeclaringClass().getSimpleName());
  }
}
