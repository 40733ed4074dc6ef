package io.concordkv.embedded.log;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.Workers.Lane;
import io.concordkv.base.retry.Backoff;
import io.concordkv.storage.wal.Wal;
import io.concordkv.storage.wal.WalSegment;
import io.concordkv.storage.wal.WalSegmentReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Copies each closed segment of the log to the archive, in the background and in steps of 1 MiB.
/// The log is trimmed only up to the last archived segment.
///
/// If the archive cannot be written, the copy is retried after 1 to 30 seconds, and [#state()]
/// shows the reason. The store continues until the archive lacks more of the log than permitted.
///
/// Owned by the store's loop.
public final class LogArchiver {
  private static final int STEP_BYTES = 1 << 20;
  private static final Backoff BACKOFF = new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(30));

  private final Env env;
  private final Wal wal;
  private final LogArchive archive;
  private final long maxLagBytes;
  private final Runnable onArchived;
  private final List<Waiter> waiters = new ArrayList<>();

  /// The archive has the log before this position.
  private long archivedPosition;

  /// The last commit in the archive.
  private long lastCommit;

  /// The right to write to the archive, or null before the start and after the release.
  private @Nullable ArchiveFence fence;

  /// The copy of the current segment, or null.
  private @Nullable SegmentCopy copy;

  /// Whether a step is running or waits for its retry.
  private boolean isCopying;

  private boolean stopped;

  /// The error of the last step, or null after a success.
  private @Nullable String failure;

  /// The number of consecutive failures, which sets the pause.
  private int retries;

  /// The progress of the archive.
  ///
  /// @param commit the last commit in the archive
  /// @param lagBytes how many bytes of the log the archive lacks
  /// @param failure why the archive cannot be written
  public record State(long commit, long lagBytes, Optional<String> failure) {}

  private record Waiter(long position, Consumer<Optional<String>> then) {}

  /// The result of a step.
  ///
  /// @param last the last commit in the archive
  private record Step(boolean ended, long last, @Nullable String failure) {}

  /// @param lastCommit the last commit in the archive
  /// @param onArchived runs when more of the log can be trimmed
  public LogArchiver(
      Env env,
      Wal wal,
      LogArchive archive,
      long lastCommit,
      long maxLagBytes,
      Runnable onArchived) {
    this.env = env;
    this.wal = wal;
    this.archive = archive;
    this.lastCommit = lastCommit;
    this.maxLagBytes = maxLagBytes;
    this.onArchived = onArchived;
    archivedPosition = wal.start();
  }

  /// Makes the store the only writer of the archive; nothing is copied before. Throws a
  /// [ConcordException] if another copy of the store has written to it or is open. Blocks.
  ///
  /// @param storeCommit the last commit that the store has
  public void start(CommitHistory history, long storeCommit) {
    fence = ArchiveFence.acquire(archive, history, storeCommit);
  }

  /// The archive does not need the log before this position.
  public long archivedPosition() {
    return archivedPosition;
  }

  /// Whether the archive would lack too much of the log after `coming` more bytes.
  public boolean exceedsLag(long coming) {
    return wal.end() + coming - archivedPosition >= maxLagBytes;
  }

  public State state() {
    return new State(lastCommit, wal.end() - archivedPosition, Optional.ofNullable(failure));
  }

  /// Runs `then` when the archive has the closed segments before `position`, or with the reason if
  /// that fails.
  public void awaitPosition(long position, Consumer<Optional<String>> then) {
    waiters.add(new Waiter(position, then));
    notifyWaiters();
    archiveNext();
  }

  /// Starts to copy the next closed segment, if there is one.
  public void archiveNext() {
    if (isCopying || stopped || fence == null) {
      return;
    }
    var segment = wal.completeFrom(archivedPosition);
    if (segment != null) {
      isCopying = true;
      copy = new SegmentCopy(env, archive, fence, segment, lastCommit);
      copyStep(copy);
    }
  }

  private void copyStep(SegmentCopy copying) {
    env.workers().run(Lane.BACKGROUND, copying::step, env.loop(), step -> stepDone(copying, step));
  }

  private void stepDone(SegmentCopy copying, Step step) {
    if (stopped) {
      return;
    }
    if (step.failure != null) {
      copy = null;
      failure = step.failure;
      var _ = env.loop().after(BACKOFF.pause(retries++), this::retryNow);
      var ready = List.copyOf(waiters);
      waiters.clear();
      ready.forEach(waiter -> waiter.then.accept(Optional.of(step.failure)));
    } else if (step.ended) {
      copy = null;
      isCopying = false;
      failure = null;
      retries = 0;
      archivedPosition = copying.segment.end();
      lastCommit = step.last;
      notifyWaiters();
      onArchived.run();
      archiveNext();
    } else {
      copyStep(copying);
    }
  }

  private void retryNow() {
    isCopying = false;
    archiveNext();
  }

  private void notifyWaiters() {
    var ready = waiters.stream().filter(waiter -> waiter.position <= archivedPosition).toList();
    waiters.removeAll(ready);
    ready.forEach(waiter -> waiter.then.accept(Optional.empty()));
  }

  /// The store is about to close. The next opening archives the rest of the log.
  public void stop() {
    stopped = true;
  }

  /// Closes the files. No work is in progress.
  public void release() {
    if (copy != null) {
      copy.close();
    }
    if (fence != null) {
      fence.close();
    }
  }

  /// The copy of one segment, made by workers, one at a time.
  private static final class SegmentCopy implements AutoCloseable {
    private final Env env;
    private final LogArchive archive;
    private final ArchiveFence fence;
    private final WalSegment segment;
    private final long last;

    /// The segment that is being copied, or null before the first step.
    private @Nullable WalSegmentReader reader;

    /// The copy in the archive, or null before the first step.
    private ArchivedSegment.@Nullable Writer writer;

    /// @param last the archive already has the commits up to this one
    SegmentCopy(Env env, LogArchive archive, ArchiveFence fence, WalSegment segment, long last) {
      this.fence = fence;
      this.env = env;
      this.archive = archive;
      this.segment = segment;
      this.last = last;
    }

    Step step() {
      try {
        if (writer == null) {
          fence.check(); // before it overwrites the unfinished segment of another writer
        }
        var from = reader == null ? WalSegmentReader.open(env.files(), segment) : reader;
        reader = from;
        var to =
            writer == null
                ? new ArchivedSegment.Writer(
                    archive.directory(), LogArchive.UNFINISHED, archive.store())
                : writer;
        writer = to;
        long end = from.position() + env.limit("embedded/archive-bytes", STEP_BYTES, 2000);
        while (from.position() < end) {
          if (!from.next(to::add)) {
            boolean more = to.lastCommit() > last;
            if (more) {
              fence.claim(to.lastCommit());
              to.finish();
            }
            close();
            if (!more) {
              archive.directory().deleteFile(LogArchive.UNFINISHED);
            }
            return new Step(true, Math.max(last, to.lastCommit()), null);
          }
        }
        return new Step(false, last, null);
      } catch (FileException | CorruptionError | ConcordException failed) {
        close();
        return new Step(false, last, String.valueOf(failed.getMessage()));
      }
    }

    @Override
    public void close() {
      if (reader != null) {
        reader.close();
      }
      if (writer != null) {
        writer.close();
      }
    }
  }
}
