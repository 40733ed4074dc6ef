package io.concordkv.node.maintenance;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.node.api.BackgroundLimits;
import io.concordkv.replica.SharedLog;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.Scrub;
import io.concordkv.storage.wal.WalDamage;
import io.concordkv.storage.wal.WalScrub;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Reads all stored files repeatedly at a limited rate: first the log, then each file of the state.
/// It finds damage while other members still have an intact copy.
final class Scrubber {
  private static final Duration STEP = Duration.ofMillis(100);

  private final Env env;
  private final BackgroundLimits background;
  private final SharedLog sharedLog;
  private final Engine engine;
  private final boolean checksLog;
  private final Consumer<CorruptionError> stateDamaged;
  private final Consumer<WalDamage> logDamaged;

  /// Files of the state still to be read.
  private final ArrayDeque<Long> files = new ArrayDeque<>();

  /// The running check of the log, or null.
  private @Nullable WalScrub log;

  /// The running check of a file of the state, or null.
  private @Nullable Scrub file;

  private boolean closed;

  /// The result of one step on a worker. Without bytes or damage, the file is complete.
  private record Checked(long bytes, @Nullable WalDamage log, @Nullable CorruptionError state) {}

  Scrubber(
      Env env,
      BackgroundLimits background,
      SharedLog sharedLog,
      Engine engine,
      boolean checksLog,
      Consumer<CorruptionError> stateDamaged,
      Consumer<WalDamage> logDamaged) {
    this.env = env;
    this.background = background;
    this.sharedLog = sharedLog;
    this.engine = engine;
    this.checksLog = checksLog;
    this.stateDamaged = stateDamaged;
    this.logDamaged = logDamaged;
  }

  void start() {
    if (background.scrubBytesPerSecond() > 0) {
      env.loop().after(STEP, this::begin);
    }
  }

  void close() {
    closed = true;
  }

  private void begin() {
    if (!closed) {
      log = checksLog ? sharedLog.scrub() : null;
      files.addAll(engine.files());
      step();
    }
  }

  private void step() {
    long bytes = Math.max(1, background.scrubBytesPerSecond() * STEP.toMillis() / 1000);
    // A failed read would end a member that has lost its files, and has its data only in memory.
    closed |= sharedLog.isHalted();
    var logScrub = log;
    var fileScrub = closed || logScrub != null ? null : nextFile();
    if (closed) {
      release();
    } else if (logScrub != null) {
      env.workers().run(Lane.BACKGROUND, () -> check(logScrub, bytes), env.loop(), this::checked);
    } else if (fileScrub != null) {
      env.workers().run(Lane.BACKGROUND, () -> check(fileScrub, bytes), env.loop(), this::checked);
    } else {
      env.loop().after(background.scrubPause(), this::begin);
    }
  }

  /// The file being read, or the next one that is still there.
  private @Nullable Scrub nextFile() {
    while (file == null && !files.isEmpty()) {
      file = engine.scrub(files.remove());
    }
    return file;
  }

  private static Checked check(WalScrub log, long bytes) {
    var step = log.step(bytes);
    return new Checked(step.bytes(), step.damage(), null);
  }

  private static Checked check(Scrub file, long bytes) {
    try {
      return new Checked(file.step(bytes), null, null);
    } catch (CorruptionError damaged) {
      return new Checked(0, null, damaged);
    }
  }

  private void checked(Checked checked) {
    if (checked.bytes == 0) {
      release();
    }
    if (!closed && checked.log != null) {
      logDamaged.accept(checked.log);
    }
    if (!closed && checked.state != null) {
      stateDamaged.accept(checked.state);
    }
    env.loop().afterOrAtEnd(checked.bytes == 0 ? Duration.ZERO : STEP, this::step);
  }

  private void release() {
    if (log != null) {
      log.close();
      log = null;
    }
    if (file != null) {
      file.close();
      file = null;
    }
  }
}
