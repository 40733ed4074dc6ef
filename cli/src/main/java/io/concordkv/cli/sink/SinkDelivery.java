package io.concordkv.cli.sink;

import io.concordkv.client.coordination.Leadership;
import io.concordkv.plugin.ChangeSink;
import io.concordkv.plugin.ChangeSinkFactory;
import io.concordkv.plugin.SinkChange;
import io.concordkv.plugin.host.LoadedPlugin;
import io.concordkv.plugin.host.PluginDirectory;
import io.concordkv.plugin.host.PluginThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/// Collects changes, and passes them to the plugin until it has taken them.
final class SinkDelivery implements AutoCloseable {
  private static final int MAX_CHANGES = 500;

  /// Common HTTP servers accept bodies of 1 MB.
  private static final int MAX_BYTES = 256 << 10;

  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final long FIRST_PAUSE_MILLIS = 100;
  private static final long MAX_PAUSE_MILLIS = 30_000;

  /// This process no longer leads its sink.
  static final class Deposed extends RuntimeException {
    Deposed() {
      super("the leadership has ended", null, false, false);
    }
  }

  private final LoadedPlugin plugin;
  private final PluginThreads thread;
  private final ChangeSink sink;
  private final SinkStatus status;
  private final List<SinkChange> batch = new ArrayList<>();
  private BooleanSupplier leads = () -> false;
  private long bytes;

  SinkDelivery(PluginDirectory plugins, SinkFile file, SinkStatus status) {
    this.status = status;
    var opened = plugins.open(file.plugin());
    plugin = opened;
    thread = new PluginThreads(file.plugin(), 1);
    sink = opened.call(() -> opened.factory(ChangeSinkFactory.class).create(file.settings()));
  }

  /// Drops the changes of an earlier leadership.
  void begin(Leadership leadership) {
    leads = leadership::held;
    batch.clear();
    bytes = 0;
  }

  /// Returns whether it has delivered earlier changes to make room.
  boolean add(SinkChange change) throws InterruptedException {
    long size = (long) change.key().length + change.value().length;
    boolean delivered = (batch.size() == MAX_CHANGES || bytes + size > MAX_BYTES) && flush();
    batch.add(change);
    bytes += size;
    return delivered;
  }

  /// Returns when the receiver has all changes; false if there were none.
  boolean flush() throws InterruptedException {
    var changes = List.copyOf(batch);
    for (long pause = FIRST_PAUSE_MILLIS;
        leads.getAsBoolean();
        pause = Math.min(2 * pause, MAX_PAUSE_MILLIS)) {
      if (changes.isEmpty()) {
        return false;
      }
      try {
        deliver(changes);
        status.delivered(changes.size());
        batch.clear();
        bytes = 0;
        return true;
      } catch (ExecutionException e) {
        status.failed(
            String.valueOf(Objects.requireNonNullElse(e.getCause(), e).getMessage()), pause);
        Thread.sleep(pause);
      }
    }
    throw new Deposed();
  }

  /// Interrupts the plugin when the leadership ends: its retries could overtake the next leader.
  private void deliver(List<SinkChange> changes) throws ExecutionException, InterruptedException {
    var attempt =
        thread.call(
            LIMIT,
            () ->
                plugin.call(() -> {
                  sink.deliver(changes);
                  return true;
                }));
    try {
      while (leads.getAsBoolean()) {
        try {
          var _ = attempt.get(FIRST_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
          return;
        } catch (TimeoutException _) {
          // The plugin still works.
        }
      }
      throw new Deposed();
    } finally {
      attempt.cancel(true);
    }
  }

  @Override
  public void close() {
    var _ =
        thread
            .call(
                Duration.ofSeconds(2),
                () ->
                    plugin.call(() -> {
                      sink.close();
                      return true;
                    }))
            .exceptionally(_ -> false)
            .join();
  }
}
