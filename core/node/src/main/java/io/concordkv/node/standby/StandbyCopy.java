package io.concordkv.node.standby;

import io.concordkv.backup.copy.CopyJob;
import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.copy.ClusterDestination;
import io.concordkv.node.copy.ClusterJournals;
import io.concordkv.node.copy.ClusterLink;
import io.concordkv.node.copy.ClusterSource;
import io.concordkv.node.copy.CopyContext;
import io.concordkv.node.copy.DestinationDriver;
import io.concordkv.node.journal.DestinationShard;
import io.concordkv.node.journal.JournalReader;
import io.concordkv.node.journal.ShardJournal;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The copy job of a standby and its lag, on the leader of the default shard.
final class StandbyCopy implements CopyJob.Listener {
  /// The reader of a standby never expires: it ends when the clusters are detached.
  static final JournalReader READER =
      new JournalReader(JournalReader.STANDBY, Long.MAX_VALUE, 0, ShardPositions.NONE);

  private static final Duration POLL = Duration.ofMillis(200);
  private static final Duration COMMIT = Duration.ofMillis(50);
  private static final int PARALLEL_SHARDS = 8;
  private static final int MAX_GOALS = 8;

  private final long task;
  private final CopyContext context;
  private final DestinationDriver driver;
  private final ContinuedSource source;
  private final CopyJob job;
  private final ArrayDeque<Goal> goals = new ArrayDeque<>();

  /// The primary's positions in its last response.
  private ShardPositions reported = ShardPositions.NONE;

  /// The newest of the primary's reported states that the copy has, or null.
  private @Nullable Goal reached;

  /// The last error of the copy, or empty once it has caught up.
  private String problem = "";

  /// The ids whose content the copy has to reach, or `NONE`.
  private HistoryIds awaited = HistoryIds.NONE;

  /// The time since which they are awaited.
  private long awaitedNanos;

  /// The primary's last incarnation, or 0.
  private long primaryIncarnation;

  /// A cut that has all that the primary reported at a time.
  private record Goal(long askedNanos, List<DestinationShard> cut) {}

  StandbyCopy(ClusterJournals journals, ClusterLink primary) {
    context = journals.context();
    driver = journals.driver();
    task = context.copies().destination().task();
    var destination =
        new RecordFingerprints(
            context.env(), new ClusterDestination(context.env(), journals, null));
    source = new ContinuedSource(context, source(context, primary), destination);
    job =
        new CopyJob(
            context.env(),
            source,
            destination,
            new CopyJob.Options(POLL, COMMIT, PARALLEL_SHARDS, List.of()),
            this);
  }

  static ClusterSource source(CopyContext context, ClusterLink primary) {
    long pass = ClusterSource.pass(context.copies().pair().id(), context.clusterId());
    return new ClusterSource(
        primary, READER.name(), Duration.ofMillis(READER.expiryMillis()), pass);
  }

  void stop() {
    job.stop();
  }

  /// Whether a new job must replace this one, which may wait for the positions of a wrong source.
  boolean isOutdated() {
    return task != context.copies().destination().task() || source.hasRecovered();
  }

  /// With another incarnation, another cluster may be at the address of the primary.
  void notePrimary(long incarnation) {
    if (primaryIncarnation != 0 && incarnation != primaryIncarnation) {
      source.doubt();
    }
    primaryIncarnation = incarnation;
  }

  /// The age of the newest state of the primary that the copy has, or -1 if it is unknown.
  long lagMillis() {
    passGoals();
    return reached == null ? -1 : (context.env().clock().nanos() - reached.askedNanos) / 1_000_000;
  }

  /// Whether the shards have the content that these ids of the primary name: all that it reported
  /// after the first call with them.
  boolean hasContentOf(HistoryIds ids) {
    if (!ids.equals(awaited)) {
      awaited = ids;
      awaitedNanos = context.env().clock().nanos();
    }
    passGoals();
    return reached != null && reached.askedNanos - awaitedNanos > 0;
  }

  /// Makes [#hasContentOf] begin again.
  void forgetIds() {
    awaited = HistoryIds.NONE;
  }

  private void passGoals() {
    while (!goals.isEmpty() && goals.getFirst().cut.stream().allMatch(driver::hasReplayed)) {
      reached = goals.remove();
    }
  }

  /// The records of the last report that the cut lacks. A new base counts as one.
  long missing(DestinationShard shard) {
    long missing = Math.max(0, reported.of(shard.source()) - Math.max(0, shard.position()));
    return missing >= ShardJournal.LEAST_BUMP ? 1 : missing;
  }

  String problem() {
    var mismatch = source.mismatch();
    return mismatch.isEmpty() ? problem : withChoices(mismatch);
  }

  @Override
  public void polled(ClusterCatalog catalog, ShardPositions positions) {
    reported = positions;
  }

  @Override
  public void caughtUp(long askedNanos) {
    problem = "";
    passGoals();
    if (goals.size() == context.env().limit("standby/goals", MAX_GOALS, 2)) {
      goals.removeLast();
    }
    goals.add(new Goal(askedNanos, context.copies().liveShards()));
  }

  @Override
  public void sourceFailed(long shard, ConcordException error) {
    problem = "at the primary: " + error.getMessage();
  }

  @Override
  public void destinationFailed(ConcordException error) {
    problem =
        error.code() == ErrorCode.BACKUP_DAMAGED
            ? withChoices(String.valueOf(error.getMessage()))
            : String.valueOf(error.getMessage());
  }

  private String withChoices(String mismatch) {
    return "at the primary, "
        + mismatch
        + ". The standby copies nothing until the real primary returns. To keep its data, stop the primary and run `concord standby failover --primary-is-stopped`. To discard it, run `concord standby detach --both-writable` and `concord standby follow "
        + context.copies().pair().peer()
        + " --discard`";
  }
}
