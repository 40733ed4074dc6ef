package io.concordkv.node.shard;

import io.concordkv.base.env.Scheduler;
import io.concordkv.raft.Entry;
import io.concordkv.storage.engine.lsm.LsmEngine;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/// Delays the batches of a shard while its engine or its node has too much unflushed data. It never
/// changes what is applied.
public final class ApplyPace {
  private static final long STALL_NANOS = 1_000_000;

  /// A long delay passes in such steps, since the end of a flush shortens it.
  private static final long STEP_NANOS = 20_000_000;

  /// The part of the node that counts the memory of this shard.
  public interface Account {
    /// Whether `next` has to wait for memory. If so, `proceed` runs later.
    boolean holds(List<Entry> next, Runnable proceed);

    /// The state has changed.
    ///
    /// @param addedBytes the size of the write if it is one that a full keyspace refuses, else 0
    void changed(long addedBytes);

    /// The memory that memtables can get before entries have to wait.
    long roomBytes();
  }

  private final Scheduler loop;
  private final LsmEngine engine;
  private final Runnable proceed;

  private final Supplier<? extends Account> account;

  private boolean closed;

  /// @param proceed ends a delay
  ApplyPace(
      Scheduler loop,
      LsmEngine engine,
      FlushSchedule schedule,
      Supplier<? extends Account> account,
      Runnable proceed) {
    this.account = account;
    engine.pace().follow(schedule::filled, () -> account.get().roomBytes());
    this.loop = loop;
    this.engine = engine;
    this.proceed = proceed;
  }

  /// Whether the batch that begins with `next` has to wait.
  boolean holds(List<Entry> next) {
    return account.get().holds(next, proceed);
  }

  /// A snapshot has replaced the state.
  void restored() {
    account.get().changed(0);
  }

  /// Proceeds after a batch whose results are published: later if the engine throttles writes or is
  /// full.
  ///
  /// @param addedBytes as in [Account#changed]
  void applied(long addedBytes) {
    account.get().changed(addedBytes);
    delay();
  }

  void close() {
    closed = true;
  }

  private void delay() {
    long wait = engine.stalled() ? STALL_NANOS : Math.min(STEP_NANOS, engine.writeDelayNanos());
    if (wait == 0) {
      proceed.run();
    } else {
      var _ = loop.afterOrAtEnd(Duration.ofNanos(wait), this::waited);
    }
  }

  private void waited() {
    if (!closed) {
      delay();
    } else {
      proceed.run();
    }
  }
}
