package io.concordkv.index;

import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryReservation;
import java.util.function.BooleanSupplier;

/// The memory and the time of one step of a query. For one thread at a time.
public final class QueryAllowance implements AutoCloseable {
  static final String TOO_LARGE = "it needs more than the";

  private static final long STEP_BYTES = 16 << 10;

  private final MemoryAccount account;
  private final MemoryReservation reservation;
  private final BooleanSupplier ended;
  private long spareBytes;

  /// @param ended whether the query must stop
  public QueryAllowance(MemoryAccount account, BooleanSupplier ended) {
    this.account = account;
    this.ended = ended;
    reservation = account.open();
  }

  /// Call it before the memory is used.
  ///
  /// @throws ConcordException if it is not free
  public void reserve(long bytes) {
    spareBytes -= bytes;
    if (spareBytes >= 0) {
      return;
    }
    long more = STEP_BYTES - spareBytes;
    long needed = reservation.bytes() + more;
    if (needed > limitBytes() || !reservation.tryAdd(more)) {
      // A query has several steps, and other uses hold a part of the limit. So a large one would
      // fail again.
      throw needed <= limitBytes() / 4
          ? account.refusal(more)
          : IndexSchema.badQuery(
              (TOO_LARGE
                      + " %d MiB that this member has left for queries. Ask for fewer hits, groups"
                      + " or words, or give the member more memory with CONCORD_SERVER_JAVA_OPTS=-Xmx...")
                  .formatted(Math.min(needed, limitBytes()) >> 20));
    }
    spareBytes = STEP_BYTES;
  }

  long limitBytes() {
    return account.limitBytes();
  }

  boolean ended() {
    return ended.getAsBoolean();
  }

  /// @throws ConcordException if the query must stop
  public void checkTime() {
    if (ended()) {
      throw IndexSchema.badQuery("it takes too long. Narrow it with a condition or a prefix");
    }
  }

  @Override
  public void close() {
    reservation.close();
  }
}
