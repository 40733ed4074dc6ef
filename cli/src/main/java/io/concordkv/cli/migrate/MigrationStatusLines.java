package io.concordkv.cli.migrate;

import io.concordkv.cli.source.MigrationLog;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/// Reports the progress of a migration every few seconds.
final class MigrationStatusLines {
  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long QUIET_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final MigrationLog log;
  private long total;
  private long keys;
  private long written;
  private long applied;
  private long lag = -1;
  private long begunNanos = System.nanoTime();
  private long shownNanos = begunNanos;
  private boolean caughtUp;

  /// @param total expected number of keys
  MigrationStatusLines(MigrationLog log, long total) {
    this.log = log;
    this.total = total;
  }

  void restart(long newTotal) {
    total = newTotal;
    keys = 0;
    written = 0;
    caughtUp = false;
    begunNanos = System.nanoTime();
  }

  void copied(long read, long wrote) {
    keys += read;
    written += wrote;
    if (due(PERIOD_NANOS)) {
      line(
          String.format(
              Locale.ROOT,
              "copied %,d of %,d keys, %,d keys/s",
              keys,
              Math.max(total, keys),
              rate()));
    }
  }

  void copyComplete() {
    line(
        String.format(
            Locale.ROOT,
            "all %,d keys are read; %,d were missing or different in the target",
            keys,
            written));
  }

  void compare(long newTotal) {
    restart(newTotal);
  }

  void compared(long read) {
    keys += read;
    if (due(PERIOD_NANOS)) {
      line(
          String.format(
              Locale.ROOT,
              "compared %,d of %,d keys, %,d keys/s",
              keys,
              Math.max(total, keys),
              rate()));
    }
  }

  void compareComplete() {
    line(String.format(Locale.ROOT, "all %,d keys are compared", keys));
  }

  void applied(long changes) {
    applied += changes;
  }

  /// @param revisions number of revisions that the target lacks
  void following(long revisions) {
    boolean moved = lag != revisions || applied > 0;
    if (due(caughtUp || !moved ? QUIET_NANOS : PERIOD_NANOS)) {
      line(
          String.format(
              Locale.ROOT,
              "following: %,d revisions behind, %,d changes applied",
              revisions,
              applied));
      applied = 0;
      lag = revisions;
    }
  }

  /// Says once that the target has all changes, and which step is next.
  void caughtUp(long revision) {
    if (!caughtUp) {
      caughtUp = true;
      line(
          String.format(
              Locale.ROOT, "the target has all changes up to revision %d, and follows.", revision));
      line("To switch: stop all clients of etcd, then run this command again with --finish");
    }
  }

  private long rate() {
    return keys * TimeUnit.SECONDS.toNanos(1) / Math.max(1, System.nanoTime() - begunNanos);
  }

  private boolean due(long periodNanos) {
    return System.nanoTime() - shownNanos >= periodNanos;
  }

  private void line(String text) {
    shownNanos = System.nanoTime();
    log.line(text);
  }
}
