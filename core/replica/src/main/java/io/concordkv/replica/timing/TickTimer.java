package io.concordkv.replica.timing;

import io.concordkv.base.env.Env;
import io.concordkv.base.env.Timer;
import io.concordkv.base.metrics.Measure;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/// The timer of the ticks that the groups of a loop share.
///
/// A node is idle most of the time. While all groups are calm, the loop wakes only for every third
/// tick and counts all of them then. So heartbeats are rarer, too. An election timeout still has at
/// least three wake-ups. As soon as anything happens, [#hasten] returns to single ticks.
public final class TickTimer {
  private static final int MAX_CALM_TICKS = 3;
  private static final int WAKE_UPS = 3;

  private final Env env;
  private final long tickNanos;
  private final int calmTicks;
  private final BooleanSupplier calm;
  private final IntConsumer ticked;

  /// The timer of the next tick, or null before the start.
  private @Nullable Timer timer;

  /// The time at which that timer was set.
  private long startNanos;

  /// Whether the timer covers several ticks, because all groups are idle.
  private boolean waits;

  private boolean closed;

  /// @param electionTicks the shortest time after which the silence of a node has consequences
  /// @param calm whether no group needs the next tick in time
  /// @param ticked receives the number of ticks since its last call
  public TickTimer(
      Env env, Duration tick, int electionTicks, BooleanSupplier calm, IntConsumer ticked) {
    this.env = env;
    tickNanos = tick.toNanos();
    calmTicks = Math.clamp(electionTicks / WAKE_UPS, 1, MAX_CALM_TICKS);
    this.calm = calm;
    this.ticked = ticked;
  }

  /// Whether it was started.
  public boolean runs() {
    return timer != null;
  }

  public void start() {
    if (timer == null) {
      restart(1);
    }
  }

  /// The next tick comes in time, and counts those that were left out.
  public void hasten() {
    var waiting = timer;
    if (waiting != null && waits) {
      waiting.cancel();
      long passed = env.clock().nanos() - startNanos;
      int ticks = (int) Math.min(calmTicks, passed / tickNanos + 1);
      waits = false;
      arm(ticks, Math.max(0, ticks * tickNanos - passed));
    }
  }

  public void close() {
    closed = true;
  }

  private void restart(int ticks) {
    startNanos = env.clock().nanos();
    waits = ticks > 1;
    arm(ticks, ticks * tickNanos);
  }

  private void arm(int ticks, long nanos) {
    timer =
        env.loop()
            .after(
                Duration.ofNanos(nanos),
                () -> {
                  if (!closed) {
                    boolean late = env.clock().nanos() - startNanos > (ticks + 1) * tickNanos;
                    env.measure(Measure.TICK, late ? 1 : 0);
                    restart(calm.getAsBoolean() ? calmTicks : 1);
                    ticked.accept(ticks);
                  }
                });
  }
}
