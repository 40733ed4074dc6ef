package io.concordkv.embedded.store;

import io.concordkv.base.env.Env;
import io.concordkv.storage.wal.Wal;
import java.time.Duration;

/// Syncs the log a given time after a write, or earlier if 4 MiB are not synced.
///
/// Owned by the store's loop.
final class DelayedSync {
  private static final int MAX_UNSYNCED_BYTES = 4 << 20;

  private final Env env;
  private final Wal wal;
  private final CommitLog log;
  private final Runnable synced;

  /// Whether the timer of the next sync is set.
  private boolean scheduled;

  /// Whether an early sync is running, because much data is not synced.
  private boolean hurrying;

  private boolean stopped;

  DelayedSync(Env env, Wal wal, CommitLog log, Runnable synced) {
    this.env = env;
    this.wal = wal;
    this.log = log;
    this.synced = synced;
  }

  /// Schedules a sync of the last write.
  void syncWithin(Duration time) {
    if (wal.end() - wal.durable()
        >= env.limit("embedded/unsynced-bytes", MAX_UNSYNCED_BYTES, 5000)) {
      log.sync(synced);
    } else if (!scheduled) {
      scheduled = true;
      var _ =
          env.loop()
              .after(
                  time,
                  () -> {
                    scheduled = false;
                    if (!stopped) {
                      log.sync(synced);
                    }
                  });
    }
  }

  /// Whether writers have to wait, because `limitBytes` are not synced. Starts a sync at half of
  /// it.
  boolean exceeds(long limitBytes) {
    long bytes = log.unsyncedBytes();
    if (bytes > limitBytes / 2 && !hurrying) {
      hurrying = true;
      log.sync(() -> {
        hurrying = false;
        synced.run();
      });
    }
    return bytes > limitBytes;
  }

  /// The log is about to close.
  void stop() {
    stopped = true;
  }
}
