package io.concordkv.embedded.access;

import io.concordkv.base.env.Clock;
import io.concordkv.storage.engine.Latencies;
import io.concordkv.storage.engine.OperationMetrics;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.ReentrantLock;

/// Counts all calls of one operation, and times one in [#SAMPLE_INTERVAL]. The counters of
/// different threads lie in different cache lines, so that threads do not slow each other down.
public final class CallMeter {
  static final int SAMPLE_INTERVAL = 64;
  private static final int STRIPES = 16;
  private static final int STRIPE_SPACING = 16;
  private static final long UNTIMED = Long.MIN_VALUE;

  private final String operation;
  private final Clock clock;
  private final AtomicLongArray counts = new AtomicLongArray(STRIPES * STRIPE_SPACING);
  private final ReentrantLock adding = new ReentrantLock();
  private final Latencies latencies = new Latencies();

  /// @param operation the name of the method
  CallMeter(String operation, Clock clock) {
    this.operation = operation;
    this.clock = clock;
  }

  /// Counts a call. Returns its start time for [#end(long)], or a marker if it is not timed.
  public long begin() {
    int stripe = (int) Thread.currentThread().threadId() % STRIPES;
    return counts.getAndIncrement(stripe * STRIPE_SPACING) % SAMPLE_INTERVAL == 0
        ? clock.nanos()
        : UNTIMED;
  }

  public void end(long began) {
    if (began != UNTIMED) {
      add(clock.nanos() - began);
    }
  }

  private void add(long nanos) {
    adding.lock();
    try {
      latencies.add(nanos);
    } finally {
      adding.unlock();
    }
  }

  OperationMetrics metrics() {
    long count = 0;
    for (int stripe = 0; stripe < STRIPES; stripe++) {
      count += counts.get(stripe * STRIPE_SPACING);
    }
    adding.lock();
    try {
      return latencies.metrics(operation).withCount(count);
    } finally {
      adding.unlock();
    }
  }
}
