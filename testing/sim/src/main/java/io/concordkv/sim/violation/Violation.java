package io.concordkv.sim.violation;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// An event in a simulated cluster that must never happen.
public final class Violation extends Error {
  private final String check;

  /// @param check name of the failed check
  public Violation(String check, String what) {
    this(check, what, null);
  }

  public Violation(String check, String what, @Nullable Throwable cause) {
    super(check + ": " + what, cause);
    this.check = check;
  }

  public String check() {
    return check;
  }

  public static void unless(boolean holds, String check, String what) {
    if (!holds) {
      throw new Violation(check, what);
    }
  }

  /// Throws a violation of `check` unless `holds` is true. The text is built only for a failure, so
  /// it suits checks that run after every event.
  public static void unless(boolean holds, String check, Supplier<String> what) {
    if (!holds) {
      throw new Violation(check, what.get());
    }
  }
}
