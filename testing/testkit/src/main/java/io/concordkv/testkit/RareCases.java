package io.concordkv.testkit;

import java.util.TreeMap;
import java.util.function.BiConsumer;

/// Fails a property whose seeds never reach a case that it is meant to cover. Without this check, a
/// new limit or generator can leave a property that passes and tests nothing.
public final class RareCases {
  private final TreeMap<String, Boolean> reached = new TreeMap<>();

  private RareCases() {}

  /// Checks `property` with `seeds` seeds. Then fails unless some seed has reached each case given
  /// to [#cover]. A run with `-Dseeds` need not reach them.
  public static void check(int seeds, BiConsumer<Gen, RareCases> property) {
    var cases = new RareCases();
    Gen.check(seeds, gen -> property.accept(gen, cases));
    if (!System.getProperty("seeds", "").isBlank()) {
      return;
    }
    if (cases.reached.isEmpty()) {
      throw new AssertionError("the property names no case");
    }
    cases.reached.values().removeIf(Boolean::booleanValue);
    if (!cases.reached.isEmpty()) {
      throw new AssertionError("no seed reaches " + cases.reached.keySet());
    }
  }

  /// Names a case, and notes whether it occurs now. Call it outside the rare branch, because a case
  /// that is never named cannot be reported.
  public void cover(String name, boolean occurs) {
    reached.merge(name, occurs, Boolean::logicalOr);
  }
}
