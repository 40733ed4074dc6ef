package io.concordkv.sim.transaction;

import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/// Waits for the end of all transactions in a healed cluster.
///
/// The time for that has no fixed bound. A new coordinator repeats the `resolve` messages of all
/// its records in one burst, about every 1.6 s. A participant drops those that exceed its limit of
/// uncommitted bytes, and a seed may draw a limit of one or two entries. So the wait continues
/// while the transactions end at this lowest rate.
public final class TransactionDrain {
  /// The lowest number of transactions that end in a minute: one for every second burst.
  static final int MIN_ENDED_PER_MINUTE = 18;

  private TransactionDrain() {}

  /// Returns whether all transactions have ended.
  ///
  /// @param await runs the simulation until a condition holds, for at most a minute
  /// @param open the number of intents, records and commits without a response
  public static boolean await(Predicate<BooleanSupplier> await, LongSupplier open) {
    long before = open.getAsLong();
    while (!await.test(() -> open.getAsLong() == 0)) {
      long left = open.getAsLong();
      if (before - left < MIN_ENDED_PER_MINUTE) {
        return false;
      }
      before = left;
    }
    return true;
  }
}
