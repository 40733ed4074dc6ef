package io.concordkv.base.budget;

/// The charge of a holder whose size changes with each write. The budget learns of it in steps of
/// 16 KiB, so most writes need no lock. For one thread.
public final class MemoryCharge {
  private static final long STEP_BYTES = 16 << 10;

  private final MemoryBudget budget;
  private final MemoryUse use;

  /// The size that the budget knows, which is rounded to a step.
  private long chargedBytes;

  public MemoryCharge(MemoryBudget budget, MemoryUse use) {
    this.budget = budget;
    this.use = use;
  }

  /// Reports the present size of the holder.
  public void set(long bytes) {
    long rounded = Math.ceilDiv(bytes, STEP_BYTES) * STEP_BYTES;
    if (rounded > chargedBytes) {
      budget.charge(use, rounded - chargedBytes);
    } else if (rounded < chargedBytes) {
      budget.release(use, chargedBytes - rounded);
    }
    chargedBytes = rounded;
  }
}
