package io.concordkv.embedded;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.embedded.lock.DeadlockPolicy;
import io.concordkv.embedded.lock.LockConfig;
import io.concordkv.embedded.store.OptionRange;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The immutable options for the locks of pessimistic transactions. Start with [#DEFAULT]; each
/// `with` method returns a modified copy. For a value out of range, it throws a [ConcordException]
/// with [ErrorCode#BAD_SETTING] and the valid range.
public final class LockOptions {
  /// A timeout of 5 seconds, and deadlock detection.
  public static final LockOptions DEFAULT =
      new LockOptions(Duration.ofSeconds(5), Deadlocks.DETECT, 100_000, 1_000_000);

  private final Duration timeout;
  private final Deadlocks deadlocks;
  private final int ofOne;
  private final int inAll;

  private LockOptions(Duration timeout, Deadlocks deadlocks, int ofOne, int inAll) {
    requireNonNull(timeout, "timeout");
    requireNonNull(deadlocks, "deadlocks");
    if (timeout.compareTo(Duration.ofMillis(1)) < 0 || timeout.compareTo(Duration.ofHours(1)) > 0) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING, "a lock timeout is 1 ms to 1 h, not " + timeout);
    }
    OptionRange.check("locks-of-one", ofOne, 1, 100_000_000);
    OptionRange.check("locks-in-all", inAll, 1, 100_000_000);
    this.timeout = timeout;
    this.deadlocks = deadlocks;
    this.ofOne = ofOne;
    this.inAll = inAll;
  }

  /// These options for the store's loop.
  LockConfig lockConfig() {
    var policy =
        switch (deadlocks) {
          case DETECT -> DeadlockPolicy.DETECT;
          case WAIT_DIE -> DeadlockPolicy.WAIT_DIE;
          case WOUND_WAIT -> DeadlockPolicy.WOUND_WAIT;
        };
    return new LockConfig(timeout, policy, ofOne, inAll);
  }

  /// Returns a copy with another maximum wait for a lock: 1 ms to 1 hour.
  public LockOptions withTimeout(Duration longest) {
    return new LockOptions(longest, deadlocks, ofOne, inAll);
  }

  /// Returns a copy with another policy for choosing the transaction to abort.
  public LockOptions withDeadlocks(Deadlocks rule) {
    return new LockOptions(timeout, rule, ofOne, inAll);
  }

  /// Returns a copy with other limits on the locks per transaction and per store, each 1 to
  /// 100,000,000. The defaults are 100,000 and 1,000,000.
  public LockOptions withLimits(int locksOfOne, int locksInAll) {
    return new LockOptions(timeout, deadlocks, locksOfOne, locksInAll);
  }

  /// How long a transaction or a write waits for a lock before it fails with a
  /// [LockTimeoutException]. The time starts again whenever the lock passes to an earlier waiter.
  public Duration timeout() {
    return timeout;
  }

  /// The policy for transactions that wait for each other.
  public Deadlocks deadlocks() {
    return deadlocks;
  }

  /// The number of locks that one transaction can hold. A range counts as one, and ranges that
  /// touch are merged.
  public int ofOne() {
    return ofOne;
  }

  /// The number of locks that all transactions together can hold.
  public int inAll() {
    return inAll;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof LockOptions that && asList().equals(that.asList());
  }

  @Override
  public int hashCode() {
    return asList().hashCode();
  }

  @Override
  public String toString() {
    return "LockOptions" + asList();
  }

  private List<?> asList() {
    return List.of(timeout, deadlocks, ofOne, inAll);
  }
}
