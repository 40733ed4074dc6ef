package io.concordkv.edge.audit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Takes entries without waiting for the disk. A thread writes them, and syncs after each batch.
///
/// No entry is lost silently. The server's log and [#lostEntries] report a loss at once, and the
/// audit log states it when it works again.
public final class AuditLog implements AutoCloseable {
  /// Limit of entries that wait for the disk.
  private static final long MAX_WAITING_CHARS = 16 << 20;

  private static final long RETRY_NANOS = 1_000_000_000L;

  /// A write or sync that takes longer counts as a failure. It also limits [#close].
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);

  private final AuditRules rules;
  private final AuditFiles files;
  private final AuditReader reader;
  private final long patienceNanos;
  private final AtomicLong lostEntries = new AtomicLong();
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final CountDownLatch ended = new CountDownLatch(1);

  /// The entries that the thread has not taken yet.
  private ArrayDeque<Entry> waiting = new ArrayDeque<>();

  /// Their length; at most [#MAX_WAITING_CHARS].
  private long waitingChars;

  /// The number of dropped entries that the log has not recorded yet.
  private long lost;

  private boolean closed;

  /// Whether entries are being lost, because the queue is full or the files fail.
  private volatile boolean broken;

  /// The entries that the thread has taken, and whose sync or notice of loss is outstanding.
  private volatile long unsynced;

  /// The time of the thread's last progress.
  private volatile long progressNanos;

  private record Entry(Instant time, String fields) {}

  private AuditLog(AuditRules rules, AuditFiles files, Duration patience) {
    patienceNanos = patience.toNanos();
    this.rules = rules;
    this.files = files;
    reader = new AuditReader(rules);
  }

  /// Throws [UncheckedIOException] if the log cannot be written.
  public static AuditLog open(AuditRules rules) {
    return open(rules, PATIENCE);
  }

  static AuditLog open(AuditRules rules, Duration patience) {
    var files = new AuditFiles(rules);
    try {
      files.open(Instant.now());
    } catch (IOException failed) {
      throw new UncheckedIOException(
          "cannot write the audit log in " + rules.directory() + ": " + failed.getMessage(),
          failed);
    }
    var log = new AuditLog(rules, files, patience);
    var _ =
        Thread.ofPlatform()
            .name("audit")
            .daemon(true)
            .start(() -> {
              try (files) {
                log.write();
              } catch (IOException failed) {
                LOG.warn("the audit log was not closed: {}", failed.getMessage());
              } finally {
                log.ended.countDown();
              }
            });
    return log;
  }

  public AuditReader reader() {
    return reader;
  }

  AuditRules.Scope scope() {
    return rules.scope();
  }

  /// Whether requests may run.
  public boolean admits() {
    return !rules.required() || !isFailing();
  }

  /// Whether entries are being lost, or a write has hung for 5 s.
  public boolean isFailing() {
    return broken || (unsynced > 0 && System.nanoTime() - progressNanos > patienceNanos);
  }

  /// The number of entries that were lost since the start.
  public long lostEntries() {
    return lostEntries.get();
  }

  void add(AuditJson fields) {
    var now = Instant.now();
    var text = new AuditJson().text("time", now.toString()) + "," + fields;
    boolean firstLoss = false;
    lock.lock();
    try {
      if (closed || waitingChars + text.length() > MAX_WAITING_CHARS) {
        firstLoss = lost++ == 0;
        lostEntries.incrementAndGet();
        broken = true;
      } else {
        waiting.add(new Entry(now, text));
        waitingChars += text.length();
      }
      changed.signal();
    } finally {
      lock.unlock();
    }
    if (firstLoss) {
      LOG.error(
          "the audit log in {} is blocked, too slow or closed, and loses entries. {}",
          rules.directory(),
          consequence());
    }
  }

  private String consequence() {
    return rules.required()
        ? "All requests are rejected until it works again"
        : "Requests continue; the log will state the number of missing entries";
  }

  private void write() {
    while (true) {
      ArrayDeque<Entry> batch;
      long missing;
      lock.lock();
      try {
        while (waiting.isEmpty() && lost == 0 && !closed) {
          changed.awaitUninterruptibly();
        }
        if (waiting.isEmpty() && lost == 0) {
          return;
        }
        batch = waiting;
        missing = lost;
        progressNanos = System.nanoTime();
        unsynced = batch.size() + missing;
        waiting = new ArrayDeque<>();
        waitingChars = 0;
        lost = 0;
      } finally {
        lock.unlock();
      }
      missing += write(batch);
      if (missing > 0 && !reopen(missing)) {
        return;
      }
      unsynced = 0;
    }
  }

  /// Returns the number of entries that were not written.
  private long write(ArrayDeque<Entry> batch) {
    try {
      for (var entry = batch.peek(); entry != null; entry = batch.peek()) {
        files.write(entry.time, entry.fields);
        batch.remove();
        progressNanos = System.nanoTime();
      }
      files.sync();
      return 0;
    } catch (IOException failed) {
      broken = true;
      LOG.error(
          "the audit log in {} cannot be written: {}. {}",
          rules.directory(),
          failed.getMessage(),
          consequence());
      lostEntries.addAndGet(Math.max(1, batch.size()));
      return Math.max(1, batch.size());
    }
  }

  /// Tries to continue the log until that succeeds. False if the log was closed.
  private boolean reopen(long missing) {
    while (true) {
      try {
        var now = Instant.now();
        files.open(now);
        files.write(
            now,
            new AuditJson()
                .text("time", now.toString())
                .text("event", "entries lost")
                .number("count", missing)
                .toString());
        files.sync();
        broken = false;
        return true;
      } catch (IOException still) {
        lock.lock();
        try {
          for (long left = RETRY_NANOS; left > 0 && !closed; ) {
            left = changed.awaitNanos(left);
          }
          if (closed) {
            return false;
          }
        } catch (InterruptedException stopped) {
          return false;
        } finally {
          lock.unlock();
        }
      }
    }
  }

  /// Writes the remaining entries, for at most 5 s. Logs an error with the number of the others.
  @Override
  public void close() {
    lock.lock();
    try {
      closed = true;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
    try {
      boolean _ = ended.await(patienceNanos, TimeUnit.NANOSECONDS);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
    long missing = unwritten();
    if (missing > 0) {
      LOG.error(
          "the audit log in {} is blocked or broken, and may lack its last entries count={}",
          rules.directory(),
          missing);
    }
  }

  /// The entries that are neither synced nor stated as lost in the audit log.
  long unwritten() {
    lock.lock();
    try {
      return unsynced + waiting.size() + lost;
    } finally {
      lock.unlock();
    }
  }

  /// The reason that a request is refused while [#admits] is false; null otherwise.
  public @Nullable String refusal() {
    return admits()
        ? null
        : "concordkv: the audit log cannot be written, and this server serves no request without"
            + " it: free space on its disk or correct the cause in the server's log";
  }
}
