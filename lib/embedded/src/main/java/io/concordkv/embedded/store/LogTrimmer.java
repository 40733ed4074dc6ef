package io.concordkv.embedded.store;

import io.concordkv.base.env.Env;
import io.concordkv.embedded.lock.PendingCommit;
import io.concordkv.embedded.lock.PendingCommit.Outcome;
import io.concordkv.storage.engine.WriteAhead;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Keeps the log short: trims it up to the durable commit of the engine, and flushes the engine
/// when the log exceeds its limit. Also decides whether writes have to wait or are rejected.
///
/// Owned by the store's loop.
final class LogTrimmer {
  private final Env env;
  private final DiskSpace space;
  private final LogRetention retention;
  private final long logBytes;
  private final WriteAhead log;
  private final Runnable onFlushed;

  /// The engine whose durable commit limits the trimming.
  private OpenEngine current;

  /// The last commit for which a flush was requested.
  private long requested;

  /// @param logBytes the limit of log bytes that the engine lacks
  /// @param log the engine waits for it before it makes commits durable
  /// @param onFlushed runs after a requested flush of an engine in memory
  LogTrimmer(
      Env env,
      DiskSpace space,
      LogRetention retention,
      long logBytes,
      OpenEngine current,
      WriteAhead log,
      Runnable onFlushed) {
    this.env = env;
    this.space = space;
    this.retention = retention;
    this.logBytes = logBytes;
    this.log = log;
    this.onFlushed = onFlushed;
    this.current = current;
    switchTo(current);
    space.begin(() -> this.current.flushBytes(retention.uncompressedBytes()), this::reclaim);
  }

  private boolean reclaim(boolean reclaim) {
    if (reclaim) {
      current.engine.reclaim();
    }
    return flushUpTo(current.engine.mark());
  }

  /// The store uses the engine `next` from now on.
  void switchTo(OpenEngine next) {
    current = next;
    requested = next.durableCommit();
    next.engine.follow(log);
    next.env.onDiskFull(space::diskFull);
  }

  /// The engine has made everything up to `commit` durable without the log.
  void ingested(long commit) {
    requested = commit;
  }

  /// Trims the log, and flushes the engine if the log exceeds its limit.
  ///
  /// @param newest the last commit
  /// @param neededFrom the log after this commit is kept, even if the engine has it
  void trim(long newest, long neededFrom) {
    retention.trim(Math.min(current.durableCommit(), neededFrom));
    if (retention.bytes() >= logBytes) {
      flush(newest);
    }
  }

  /// Whether the engine has made everything up to `commit` durable and the log is trimmed. If not,
  /// requests a flush.
  boolean flushUpTo(long commit) {
    if (current.durableCommit() < commit) {
      flush(commit);
      return false;
    }
    retention.trim(current.durableCommit());
    return !retention.isTrimming();
  }

  /// Whether writes have to wait for the engine, the log or its archive.
  boolean isStalled() {
    // An engine that damage or a full disk has stopped may stay stalled. Writes must not wait for
    // it: they are rejected, or they free space.
    boolean passes = current.engine.standsStill() || retention.isFull();
    return retention.isStalled() || (current.engine.stalled() && !passes);
  }

  /// The reason to reject `commit` now; null if there is none.
  @Nullable Outcome rejection(PendingCommit commit) {
    if (current.engine.standsStill()) {
      return new Outcome.Damaged(Objects.requireNonNull(current.engine.damage()));
    }
    var full = retention.rejection(commit);
    return full == null ? null : new Outcome.Rejected(full);
  }

  /// The bytes of the log that the engine lacks.
  long replayBytes() {
    retention.trim(current.durableCommit());
    return retention.bytes();
  }

  /// One flush at a time. The next one covers the commits made meanwhile.
  private void flush(long newest) {
    if (current.durableCommit() >= requested) {
      requested = newest;
      current.flush(() -> {
        env.reached("embedded/kept");
        onFlushed.run();
      });
    }
  }
}
