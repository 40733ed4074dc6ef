package io.concordkv.base.budget;

import io.concordkv.base.Check;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// The memory that all holders of a process share. Any thread may call it.
///
/// Each [MemoryUse] has a guarantee and a limit. Above its guarantee it borrows from a common pool.
/// So the sum of all reservations fits into the heap, and no use starves another one.
///
/// The budget only counts. A holder that gets no memory waits, frees some, or refuses its call.
/// Members have different heaps, so the application of a log entry must never depend on it.
///
/// Its sizes are estimates. The [CircuitBreaker] corrects it with measurements of the real memory.
public final class MemoryBudget {
  /// Heap that the program needs without any load.
  private static final long FIXED_BYTES = 24 << 20;

  /// The part of the remaining heap that can be reserved. The garbage collector needs the rest.
  private static final int USABLE_PERCENT = 75;

  /// A heap that no machine has.
  private static final long UNLIMITED_BYTES = 1L << 50;

  private static final MemoryBudget UNLIMITED = ofHeap(UNLIMITED_BYTES);

  private final long totalBytes;
  private final long poolBytes;
  private final EnumMap<MemoryUse, Account> accounts = new EnumMap<>(MemoryUse.class);
  private final Map<MemoryUse, MemoryAccounts> owners = new EnumMap<>(MemoryUse.class);
  private final CircuitBreaker breaker = new CircuitBreaker(this);

  /// The bytes that all uses hold beyond their guaranteed shares.
  private long borrowed;

  private static final class Account {
    long usedBytes;
  }

  private MemoryBudget(long totalBytes) {
    this.totalBytes = totalBytes;
    long pool = totalBytes;
    for (var use : MemoryUse.values()) {
      accounts.put(use, new Account());
      pool -= guaranteedBytes(use);
    }
    poolBytes = pool;
  }

  /// The budget of a process whose heap can grow to `heapBytes`.
  public static MemoryBudget ofHeap(long heapBytes) {
    long heap = Math.min(heapBytes, UNLIMITED_BYTES);
    return new MemoryBudget(Math.max(heap / 4, heap - FIXED_BYTES) / 100 * USABLE_PERCENT);
  }

  /// A budget that counts and refuses nothing.
  public static MemoryBudget unlimited() {
    return UNLIMITED;
  }

  /// The account of `owner` for `use`. Accounts with equal owners have the same bytes.
  public synchronized MemoryAccount account(MemoryUse use, String owner) {
    return new MemoryAccount(
        owners.computeIfAbsent(use, _ -> new MemoryAccounts(this, use)), owner, false);
  }

  public CircuitBreaker breaker() {
    return breaker;
  }

  /// The owners of all uses that have an account.
  synchronized List<MemoryAccounts> owners() {
    return List.copyOf(owners.values());
  }

  public long totalBytes() {
    return totalBytes;
  }

  /// The memory that `use` can have, whatever the others reserve.
  public long guaranteedBytes(MemoryUse use) {
    return totalBytes / 100 * use.guaranteedPercent();
  }

  /// The most that `use` can ever reserve. Waiting for more is useless.
  public long limitBytes(MemoryUse use) {
    return totalBytes / 100 * use.limitPercent();
  }

  public synchronized long usedBytes(MemoryUse use) {
    return account(use).usedBytes;
  }

  /// The memory that `use` can reserve now.
  public synchronized long freeBytes(MemoryUse use) {
    long held = account(use).usedBytes;
    long available = Math.max(0, guaranteedBytes(use) - held) + Math.max(0, poolBytes - borrowed);
    return Math.max(0, Math.min(available, limitBytes(use) - held));
  }

  /// The most that `use` may hold while the other uses keep their memory.
  public synchronized long allowedBytes(MemoryUse use) {
    long guaranteed = guaranteedBytes(use);
    long others = borrowed - Math.max(0, account(use).usedBytes - guaranteed);
    return Math.min(limitBytes(use), guaranteed + Math.max(0, poolBytes - others));
  }

  /// The memory that no use holds now, including unused guarantees. It may be negative.
  public synchronized long unusedBytes() {
    long unused = totalBytes;
    for (var account : accounts.values()) {
      unused -= account.usedBytes;
    }
    return unused;
  }

  /// Reserves `bytes` if they are free, and else nothing.
  public synchronized boolean tryReserve(MemoryUse use, long bytes) {
    // Requests reserve here while they arrive, in steps, and probes must arrive, too.
    if (bytes > freeBytes(use) || (use != MemoryUse.REQUESTS && breaker.refuses(use, 0, bytes))) {
      return false;
    }
    charge(use, bytes);
    return true;
  }

  /// Counts memory that cannot be refused, such as that of a committed entry. It may exceed the
  /// limit; later reservations then fail.
  public synchronized void charge(MemoryUse use, long bytes) {
    add(use, bytes);
  }

  /// Returns memory that was reserved or charged.
  public synchronized void release(MemoryUse use, long bytes) {
    add(use, -bytes);
  }

  /// The error for a call that needs `bytes` more than `use` has free. It names the limit.
  public ConcordException refusal(MemoryUse use, long bytes) {
    if (bytes > breaker.freeBytes(use, 0)) {
      return CircuitBreaker.refusal(ErrorCode.MEMORY_LIMIT);
    }
    return new ConcordException(
        ErrorCode.MEMORY_LIMIT,
        ("%s: the limit for %s has %d bytes free and %d in use, but the call needs %d. Reduce the"
                + " load, or give the member more memory with CONCORD_JAVA_OPTS=-Xmx...")
            .formatted(
                ErrorCode.MEMORY_LIMIT.message(),
                use.label(),
                freeBytes(use),
                usedBytes(use),
                bytes));
  }

  private Account account(MemoryUse use) {
    return Objects.requireNonNull(accounts.get(use));
  }

  private void add(MemoryUse use, long bytes) {
    if (this == UNLIMITED) {
      return;
    }
    long before = account(use).usedBytes;
    long after = before + bytes;
    Check.that(after >= 0, "no holder releases more memory than it has");
    long guaranteed = guaranteedBytes(use);
    borrowed += Math.max(0, after - guaranteed) - Math.max(0, before - guaranteed);
    account(use).usedBytes = after;
  }
}
