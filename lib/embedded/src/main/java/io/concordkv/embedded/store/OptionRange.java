package io.concordkv.embedded.store;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;

/// Checks that an option is in its range. A class of its own, since the defaults of the option
/// records refer to each other.
public final class OptionRange {
  private OptionRange() {}

  public static void check(String name, long value, long min, long max) {
    if (value < min || value > max) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING, name + " is " + min + " to " + max + ", not " + value);
    }
  }
}
