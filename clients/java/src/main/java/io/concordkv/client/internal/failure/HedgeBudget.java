package io.concordkv.client.internal.failure;

import java.util.concurrent.atomic.AtomicInteger;

/// Limits the second copies of slow reads, which would add to an overload. It allows ten at first,
/// and then one for each ten successful calls. This class is internal.
public final class HedgeBudget {
  private static final int COST = 10;
  private static final int MAX = 10 * COST;

  private final AtomicInteger credit = new AtomicInteger(MAX);

  public void succeeded() {
    if (credit.get() < MAX) {
      credit.incrementAndGet();
    }
  }

  /// Returns whether a read may get a second copy, and charges it.
  public boolean take() {
    return credit.getAndUpdate(left -> left >= COST ? left - COST : left) >= COST;
  }
}
