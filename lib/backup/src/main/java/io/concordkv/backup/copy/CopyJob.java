package io.concordkv.backup.copy;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.JournalDestination;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.JournalSource;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.ConcordException;
import io.concordkv.base.env.Env;
import io.concordkv.base.retry.Backoff;
import io.concordkv.base.wiring.Completion;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Copies all shards of a source to a destination until it is stopped. On the loop.
///
/// 1. The job continues after the last cut of the destination.
/// 2. It polls the catalog and the positions, and copies the records of changed shards.
/// 3. A new shard gets a base, and so does one whose journal lacks the next record. A shard that
///    has left the catalog gets a drop. Both wait for a survey, which gives them their needs.
/// 4. It commits the largest cut, and then lets the source trim its journals up to there.
///
/// A failure of the source delays only the shards that it concerns. After a failure of the
/// destination, the job begins again with step 1.
public final class CopyJob {
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(30);
  private static final int MAX_DOUBLINGS = 4;
  private static final Duration LONGEST_RELAXED_POLL = Duration.ofSeconds(1);
  private static final int AGE_PER_POLL = 10;

  /// Follows a job. Each method may stop it.
  public interface Listener {
    /// The destination has accepted items.
    default void copied(long shard, List<JournalItem> items) {}

    /// The source has reported its catalog and its positions.
    default void polled(ClusterCatalog catalog, ShardPositions positions) {}

    /// The destination has this cut durably.
    default void committed(ShardPositions cut) {}

    /// The committed cut has all that the source reported at this time of the monotonic clock.
    default void caughtUp(long askedNanos) {}

    /// A call to the source has failed, and will be repeated.
    ///
    /// @param shard the shard that has failed, or 0 for no particular one
    default void sourceFailed(long shard, ConcordException error) {}

    /// A call to the destination has failed, and the job will begin again.
    default void destinationFailed(ConcordException error) {}
  }

  /// @param poll the time from the start of a poll to that of the next, unless a poll takes longer
  /// @param commit the least time between two commits. A new shard is committed at once
  /// @param parallel the number of shards that are read at the same time
  /// @param skipped the names of keyspaces that count as dropped
  public record Options(Duration poll, Duration commit, int parallel, List<String> skipped) {}

  final Env env;
  final JournalSource source;
  final JournalDestination destination;
  final Options options;
  final Listener listener;

  /// The running attempt, or null while the destination opens and after the stop.
  private @Nullable CopyAttempt attempt;

  /// The number of restarts since the job last caught up, which sets the pause.
  private int restarts;

  /// The time since which polls may become rarer, or null.
  private @Nullable Long relaxedNanos;

  private boolean stopped;

  /// Starts a job.
  public CopyJob(
      Env env,
      JournalSource source,
      JournalDestination destination,
      Options options,
      Listener listener) {
    this.env = env;
    this.source = source;
    this.destination = destination;
    this.options = options;
    this.listener = listener;
    env.loop().post(this::begin);
  }

  /// Makes no further call. The reader stays registered at the source.
  public void stop() {
    stopped = true;
    attempt = null;
  }

  /// Lets the pause between polls grow with the time from now, up to 1 s. A short copy still ends
  /// soon, and a long one spends little on polls.
  public void relaxPolls() {
    relaxedNanos = env.clock().nanos();
  }

  Duration pollPause() {
    long ageNanos = relaxedNanos == null ? 0 : env.clock().nanos() - relaxedNanos;
    long nanos = Math.min(ageNanos / AGE_PER_POLL, LONGEST_RELAXED_POLL.toNanos());
    return Duration.ofNanos(Math.max(nanos, options.poll.toNanos()));
  }

  private void begin() {
    if (!stopped) {
      destination.open(Completion.of(this::opened, this::restart));
    }
  }

  private void opened(ShardPositions cut) {
    if (!stopped) {
      attempt = new CopyAttempt(this, cut);
      attempt.poll();
    }
  }

  boolean runs(CopyAttempt which) {
    return which.equals(attempt);
  }

  void caughtUp(long askedNanos) {
    restarts = 0;
    listener.caughtUp(askedNanos);
  }

  void restart(ConcordException error) {
    if (!stopped) {
      attempt = null;
      var backoff = new Backoff(options.poll, LONGEST_PAUSE);
      env.loop().after(restarts == 0 ? options.poll : backoff.pause(restarts), this::begin);
      restarts = Math.min(restarts + 1, MAX_DOUBLINGS);
      listener.destinationFailed(error);
    }
  }
}
