package io.concordkv.cli.logging;

import io.concordkv.edge.metrics.LogMetrics;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/// Writes log lines on a thread of its own, so that a full pipe or a hung disk blocks no caller.
///
/// 1. A caller waits up to 20 ms for its line. So a working output has it even if the process
///    crashes right afterwards.
/// 2. After a wait in vain, no caller waits for a second. Lines are buffered up to [#MAX_BYTES].
/// 3. Further lines, and those whose write fails, are dropped and counted. The output gets a line
///    with their number when it works again.
final class LogOutput {
  static final int MAX_BYTES = 1 << 20;

  private static final long WAIT_NANOS = Duration.ofMillis(20).toNanos();
  private static final long NO_WAIT_NANOS = Duration.ofSeconds(1).toNanos();

  /// Time limit of [#flush], from the start of the write that it waits for.
  private static final long FLUSH_NANOS = Duration.ofSeconds(2).toNanos();

  /// Takes whole lines. Only the thread of the output uses it.
  interface Target extends AutoCloseable {
    void write(byte[] line) throws IOException;

    @Override
    default void close() throws IOException {}
  }

  private final Target target;
  private final LongFunction<byte[]> dropNotice;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition added = lock.newCondition();
  private final Condition written = lock.newCondition();

  // Guarded by the lock.
  private List<byte[]> waiting = new ArrayList<>();
  private long waitingBytes;
  private long addedLines;
  private long writtenLines;
  private long overflowLines;
  private long waitFromNanos = System.nanoTime();
  private long progressNanos;
  private boolean closed;

  private LogOutput(Target target, LongFunction<byte[]> dropNotice) {
    this.target = target;
    this.dropNotice = dropNotice;
  }

  /// @param dropNotice makes the line for a number of dropped lines
  static LogOutput open(Target target, LongFunction<byte[]> dropNotice) {
    var output = new LogOutput(target, dropNotice);
    var _ = Thread.ofPlatform().name("log").daemon(true).start(output::run);
    return output;
  }

  /// A target for standard error or standard output.
  static Target console(Supplier<PrintStream> stream) {
    return line -> {
      OutputStream current = stream.get();
      current.write(line);
      current.flush();
    };
  }

  void write(byte[] line) {
    lock.lock();
    try {
      if (!waiting.isEmpty() && waitingBytes + line.length > MAX_BYTES) {
        overflowLines++;
        LogMetrics.countDroppedLine();
        return;
      }
      long now = System.nanoTime();
      if (writtenLines == addedLines) {
        progressNanos = now;
      }
      waiting.add(line);
      waitingBytes += line.length;
      addedLines++;
      added.signal();
      if (now - waitFromNanos >= 0 && !awaitWritten(WAIT_NANOS)) {
        waitFromNanos = System.nanoTime() + NO_WAIT_NANOS;
      }
    } finally {
      lock.unlock();
    }
  }

  /// Waits until the buffered lines are written, for at most 2 s. Returns at once if the output has
  /// been blocked for that long.
  void flush() {
    lock.lock();
    try {
      boolean _ = awaitWritten(FLUSH_NANOS - (System.nanoTime() - progressNanos));
    } finally {
      lock.unlock();
    }
  }

  private boolean awaitWritten(long nanos) {
    long lines = addedLines;
    try {
      for (long left = nanos; writtenLines < lines && left > 0; ) {
        left = written.awaitNanos(left);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return writtenLines >= lines;
  }

  /// Flushes, and ends the thread after the last line.
  void close() {
    flush();
    lock.lock();
    try {
      closed = true;
      added.signal();
    } finally {
      lock.unlock();
    }
  }

  private void run() {
    long dropped = 0;
    try (target) {
      while (true) {
        List<byte[]> batch;
        lock.lock();
        try {
          while (waiting.isEmpty() && !closed) {
            added.awaitUninterruptibly();
          }
          batch = waiting;
          waiting = new ArrayList<>();
          waitingBytes = 0;
          dropped += overflowLines;
          overflowLines = 0;
        } finally {
          lock.unlock();
        }
        if (batch.isEmpty()) {
          return;
        }
        dropped = writeBatch(batch, dropped);
      }
    } catch (IOException _) {
      // A log that cannot be closed has no place to report that.
    }
  }

  /// Returns the number of dropped lines that no notice has stated.
  private long writeBatch(List<byte[]> batch, long droppedBefore) {
    long dropped = droppedBefore;
    for (int i = 0; i < batch.size(); i++) {
      if (!tryWrite(batch.get(i))) {
        dropped++;
        LogMetrics.countDroppedLine();
      } else if (i == batch.size() - 1 && dropped > 0 && tryWrite(dropNotice.apply(dropped))) {
        dropped = 0;
      }
      lock.lock();
      try {
        writtenLines++;
        progressNanos = System.nanoTime();
        written.signalAll();
      } finally {
        lock.unlock();
      }
    }
    return dropped;
  }

  private boolean tryWrite(byte[] line) {
    try {
      target.write(line);
      return true;
    } catch (IOException | RuntimeException _) {
      return false;
    }
  }
}
