package io.concordkv.node.maintenance;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.Command;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.node.requests.ShardContext;
import io.concordkv.replica.SharedLog;
import io.concordkv.storage.engine.lsm.LsmEngine;
import io.concordkv.storage.engine.lsm.LsmGarbage;
import io.concordkv.storage.engine.lsm.compaction.GarbageSurvey;
import io.concordkv.storage.engine.lsm.compaction.ReclaimPlan;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Returns the disk space of deleted rows, also when no write follows. On the loop.
///
/// 1. Every 10 seconds, a replica whose state has changed surveys its own files ([LsmGarbage]).
/// 2. It proposes the merges that are worth their cost, as a [Command.Reclaim]. All replicas run
///    them at this flush point, so equal files stay equal.
/// 3. It repeats both until nothing is due. Then it trims the log, which has the old values, too.
///
/// A follower gives way to the leader for one period. If garbage remains, as when its files differ,
/// it proposes its own merges.
public final class SpaceReclaimer implements ShardComponent {
  private static final long PERIOD_NANOS = Duration.ofSeconds(10).toNanos();

  /// The number of periods for which the merges wait for the end of a purge.
  private static final int PURGE_PERIODS = 6;

  /// Under writes, garbage grows by itself, and a later merge frees more at the same cost.
  private static final GarbageSurvey.Threshold BUSY = new GarbageSurvey.Threshold(30, 8 << 20);

  private static final GarbageSurvey.Threshold QUIET = new GarbageSurvey.Threshold(5, 128 << 10);
  private static final GarbageSurvey.Threshold THOROUGH = new GarbageSurvey.Threshold(1, 32 << 10);

  /// A shard is busy if it writes more than this in a period.
  private static final long BUSY_BYTES = 2 << 20;

  /// A run ends after this many rounds without less garbage, so that it ends under any load.
  private static final int FRUITLESS_ROUNDS = 16;

  /// Less garbage is not worth a flush of all shards of the node, which a trim of the log needs.
  private static final int SEGMENT_SHARE = 4;

  private static final int MAX_WAITING = 1000;

  private final ShardContext shard;
  private final @Nullable SharedLog log;
  private final LsmEngine engine;
  private final LsmGarbage garbage;

  /// The requests for the next run.
  private final List<Reply<Boolean>> waiting = new ArrayList<>();

  /// The running reclamation, or null.
  private @Nullable Run run;

  /// The time of the last check.
  private long checkedNanos;

  /// The engine's written bytes at that check, which show whether it is busy.
  private long writtenBytes;

  /// The number of checks that have waited for a purge.
  private int postponed;

  /// Whether the node lacks disk space, which makes the next check early and thorough.
  private boolean urgent;

  /// Whether this follower has skipped a run since the last complete one, so that the leader could
  /// act first.
  private boolean gaveWay;

  private boolean closed;

  /// The compact revision at the first waiting request.
  private long awaitedRevision;

  /// The freed bytes of the engine at the last trim of the log.
  private long trimmedAtBytes;

  /// The input of the last complete run. An equal one needs no survey.
  private @Nullable Surveyed surveyed;

  private record Surveyed(long mark, long durableMark, GarbageSurvey.Threshold threshold) {}

  SpaceReclaimer(ShardContext shard, @Nullable SharedLog log) {
    this.shard = shard;
    this.log = log;
    engine = shard.state().engine();
    garbage = new LsmGarbage(engine);
    checkedNanos = shard.env().clock().nanos();
  }

  /// Frees nearly all garbage, after the purge in progress. Responds when the files are deleted,
  /// except those that a reader still holds.
  public void defragment(Reply<Boolean> reply) {
    if (closed || waiting.size() == MAX_WAITING) {
      reply.failed(new ConcordException(closed ? ErrorCode.STOPPED : ErrorCode.TOO_MANY_REQUESTS));
    } else {
      awaitedRevision =
          waiting.isEmpty() ? shard.state().store().compactRevision() : awaitedRevision;
      waiting.add(reply);
      sweep();
    }
  }

  /// Makes the next run early and as thorough as [#defragment], because the node lacks room.
  public void hurry() {
    urgent = true;
  }

  @Override
  public boolean isAwaited() {
    return !waiting.isEmpty();
  }

  @Override
  public void sweep() {
    long now = shard.env().clock().nanos();
    boolean due = now - checkedNanos >= (urgent ? PERIOD_NANOS / 10 : PERIOD_NANOS);
    if (closed || run != null || (!due && waiting.isEmpty())) {
      return;
    }
    boolean busy = garbage.writtenBytes() - writtenBytes > BUSY_BYTES;
    if (due) {
      checkedNanos = now;
      writtenBytes = garbage.writtenBytes();
      postponed++;
    }
    if (shard.state().store().purgeStep() != null
        && (waiting.isEmpty() ? postponed <= PURGE_PERIODS : isPurgeAwaited())) {
      return;
    }
    postponed = 0;
    boolean thorough = urgent || !waiting.isEmpty();
    urgent = false;
    var threshold = thorough ? THOROUGH : busy ? BUSY : QUIET;
    if (!waiting.isEmpty() || !input(threshold).equals(surveyed)) {
      var next = new Run(threshold, List.copyOf(waiting));
      waiting.clear();
      run = next;
      next.survey();
    }
  }

  /// Whether the compaction in progress came before the requests. Later ones may never end.
  private boolean isPurgeAwaited() {
    return shard.replica().status().leader() != 0
        && (postponed <= PURGE_PERIODS
            || shard.state().store().compactRevision() == awaitedRevision);
  }

  private Surveyed input(GarbageSurvey.Threshold threshold) {
    return new Surveyed(engine.mark(), engine.durableMark(), threshold);
  }

  @Override
  public void stop() {
    closed = true;
    var stopped = new ConcordException(ErrorCode.STOPPED);
    if (run != null) {
      run.fail(stopped);
    }
    waiting.forEach(reply -> reply.failed(stopped));
    waiting.clear();
  }

  /// Rounds of a survey and its merges.
  private final class Run {
    private static final Duration POLL = Duration.ofMillis(20);

    /// A group without a leader may hold the log. Requests wait for it at most this many polls.
    private static final int LOG_POLLS = 100;

    private final GarbageSurvey.Threshold threshold;
    private final List<Reply<Boolean>> requests;

    /// The fewest reclaimable bytes that a round has found.
    private long leastBytes = Long.MAX_VALUE;

    /// The number of rounds in a row that have not lowered `leastBytes`.
    private int fruitless;

    /// Whether the run has ended, so that late results are ignored.
    private boolean ended;

    Run(GarbageSurvey.Threshold threshold, List<Reply<Boolean>> requests) {
      this.threshold = threshold;
      this.requests = requests;
    }

    void survey() {
      if (ended) {
        return;
      }
      var input = input(threshold);
      if (engine.damage() != null) {
        fail(new ConcordException(ErrorCode.CORRUPT));
      } else if (shard.witness().getAsBoolean()) {
        found(input, GarbageSurvey.Finding.NOTHING);
      } else {
        garbage.survey(threshold, finding -> found(input, orReplaced(finding)));
      }
    }

    private GarbageSurvey.Finding orReplaced(GarbageSurvey.Finding finding) {
      long bytes = garbage.replacedBytes();
      return finding.bytes() > 0 || threshold.equals(BUSY) || bytes < threshold.leastBytes()
          ? finding
          : new GarbageSurvey.Finding(ReclaimPlan.NONE, bytes);
    }

    private void found(Surveyed input, GarbageSurvey.Finding finding) {
      if (ended) {
        return;
      }
      boolean first = leastBytes == Long.MAX_VALUE;
      fruitless = finding.bytes() < leastBytes ? 0 : fruitless + 1;
      leastBytes = Math.min(leastBytes, finding.bytes());
      if (finding.bytes() == 0 || fruitless == FRUITLESS_ROUNDS) {

        surveyed = finding.bytes() == 0 ? input : null;
        gaveWay = false;
        trimLog();
        answer(LOG_POLLS);
      } else if (first && requests.isEmpty() && !shard.state().lessor().primary() && !gaveWay) {
        gaveWay = true;
        end();
      } else {
        propose(finding.plan());
      }
    }

    private void propose(ReclaimPlan plan) {
      shard
          .writes()
          .submit(
              new Command.Reclaim(plan),
              () -> engine.whenDurable(() -> shard.env().loop().post(this::survey)),
              this::fail);
    }

    private void trimLog() {
      if (log != null
          && !threshold.equals(BUSY)
          && garbage.freedBytes() - trimmedAtBytes
              >= shard.config().wal().segmentBytes() / SEGMENT_SHARE) {
        trimmedAtBytes = garbage.freedBytes();
        log.trimSegments();
      }
    }

    private void answer(int polls) {
      if (ended) {
        return;
      }
      if (!requests.isEmpty()
          && (garbage.isDeleting() || (polls > 0 && log != null && log.isTrimming()))) {
        var _ = shard.env().loop().after(POLL, () -> answer(polls - 1));
      } else {
        end();
        requests.forEach(reply -> reply.done(true));
      }
    }

    /// The next period tries again.
    void fail(ConcordException why) {
      if (!ended) {
        end();
        requests.forEach(reply -> reply.failed(why));
      }
    }

    private void end() {
      ended = true;
      run = null;
    }
  }
}
