package io.concordkv.node.control;

import static java.util.Objects.requireNonNull;

import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.journal.JournalSource;
import io.concordkv.backup.repository.BackupIndex;
import io.concordkv.backup.repository.RepositoryClaim;
import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.backup.schedule.RestoreProof;
import io.concordkv.backup.schedule.ScheduleRunner;
import io.concordkv.backup.schedule.TargetState;
import io.concordkv.backup.store.BackupException;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.wiring.Completion;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.ScheduleChange;
import io.concordkv.node.journal.CopyErrors;
import io.concordkv.node.journal.PairRole;
import io.concordkv.node.protocol.NodeComponent;
import io.concordkv.node.table.ScheduleTable;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Changes the schedules of backups, and runs them while this node leads shard 1. On the loop.
///
/// Targets are settings of each member. A client only selects a name, so it cannot make a member
/// write anywhere else.
public final class BackupSchedules implements NodeComponent {
  /// The journals are kept this long for a schedule that no leader runs.
  public static final Duration READER_EXPIRY = Duration.ofMinutes(30);

  /// Progress alone is replicated once in this time, or once for each upload if that is more often.
  private static final long REPORT_MILLIS = 5000;

  /// A new schedule is accepted unchecked if its target is silent for this time.
  private static final Duration CHECK_PATIENCE = Duration.ofSeconds(3);

  private final Env env;
  private final long cluster;
  private final long startedNanos;
  private final ControlledShards shards;
  private final Function<String, JournalSource> readers;
  private final TreeMap<String, RepositoryWorker> targets = new TreeMap<>();
  private final TreeMap<String, ScheduleRunner> runners = new TreeMap<>();
  private final TreeMap<String, Long> reportedNanos = new TreeMap<>();
  private final TreeSet<String> reporting = new TreeSet<>();
  private final ScheduleEvents events = new ScheduleEvents();

  /// Whether the targets are known. No schedule runs before that.
  private boolean connected;

  private final LongSupplier retentionMillis;

  /// Runs the test restores, or null if this member cannot.
  private RestoreProof.@Nullable Prover prover;

  /// Gets each problem of a schedule, as a line for the log.
  private Consumer<String> warnings = _ -> {};

  /// Gets the other events of the schedules.
  private Consumer<String> notes = _ -> {};

  /// @param readers the journals of this cluster for the name of a reader
  /// @param retentionMillis the clock for pruning; see [ScheduleRunner#pruningBy]
  public BackupSchedules(
      Env env,
      long cluster,
      ControlledShards shards,
      Function<String, JournalSource> readers,
      LongSupplier retentionMillis) {
    this.env = env;
    this.cluster = cluster;
    this.shards = shards;
    this.readers = readers;
    this.retentionMillis = retentionMillis;
    startedNanos = env.clock().nanos();
  }

  /// Sets the targets of this member, by name. No schedule runs before this call.
  ///
  /// @param prover runs the test restores, or null if this member cannot
  public void connect(Map<String, RepositoryWorker> named, RestoreProof.@Nullable Prover prover) {
    this.prover = prover;
    targets.putAll(named);
    connected = true;
  }

  /// Reports the schedules that this member runs, one line for each event.
  ///
  /// @param warnings gets failures and gaps
  /// @param notes gets full and pruned backups, proofs and the end of a failure
  public void observe(Consumer<String> warnings, Consumer<String> notes) {
    this.warnings = warnings;
    this.notes = notes;
  }

  public List<String> targets() {
    return List.copyOf(targets.keySet());
  }

  /// The schedules that this member has applied.
  public ScheduleTable table() {
    return shards.cluster().tables().schedules();
  }

  /// The reasons for a gap of a schedule. Empty unless this member has recorded it since its start.
  public String causeOf(String schedule, BackupIndex.Gap gap) {
    return events.causeOf(schedule, gap);
  }

  /// Whether the schedules run. Those of a standby wait for its promotion.
  public boolean isPrimary() {
    return shards.cluster().copies().pair().role().serves();
  }

  /// Whether the primary has no schedules but its peer cluster has, so that no backup runs.
  public boolean primaryLacksSchedule() {
    var copies = shards.cluster().copies();
    boolean own = !table().schedules().isEmpty();
    return copies.pair().role() != PairRole.ALONE
        && copies.peer().founding() != 0
        && own != copies.peer().scheduled()
        && own != isPrimary();
  }

  public boolean encryptsAtRest() {
    return env.files().encrypts();
  }

  public long nowMillis() {
    return env.clock().wall().toEpochMilli();
  }

  /// Replies when [#table] has all acknowledged changes.
  public void refresh(Reply<Boolean> reply) {
    shards.await(reply, () -> reply.done(true));
  }

  /// Creates or changes the schedule of a target.
  ///
  /// @param change gets the present schedule, or the usual one
  public void schedule(String name, UnaryOperator<BackupSchedule> change, Reply<Boolean> reply) {
    shards.await(
        reply,
        () -> {
          var wanted =
              change.apply(
                  table().schedules().getOrDefault(name, BackupSchedule.usual(name, nowMillis())));
          var problem =
              targets.containsKey(name)
                  ? wanted.problem()
                  : "the member has no target"
                      + (targets.isEmpty() ? "" : " of this name, only " + targets())
                      + ". Start all members with --backup-target=NAME=URL";
          if (problem == null && startsAdoption(wanted) && isEmpty()) {
            checkEmptyAdoption(
                requireNonNull(targets.get(name)),
                reply,
                () -> submit(new ScheduleChange.Put(wanted), reply));
          } else if (problem == null
              && (wanted.adopts() || table().schedules().containsKey(name))) {
            submit(new ScheduleChange.Put(wanted), reply);
          } else if (problem == null) {
            checkOwner(
                requireNonNull(targets.get(name)),
                reply,
                () -> submit(new ScheduleChange.Put(wanted), reply));
          } else {
            reply.failed(
                new ConcordException(
                    ErrorCode.BAD_SETTING, ErrorCode.BAD_SETTING.message() + ": " + problem));
          }
        });
  }

  private boolean startsAdoption(BackupSchedule wanted) {
    var present = table().schedules().get(wanted.name());
    return wanted.adopts()
        && (present == null || present.requestedMillis() != wanted.requestedMillis());
  }

  private boolean isEmpty() {
    var state = shards.cluster();
    return state.store().count(Span.prefix(Bytes.EMPTY)) == 0
        && state.shardMap().keyspaces().stream().filter(each -> !each.isHidden()).count() == 1;
  }

  /// The running schedule adopts without a check, so a target that cannot be read fails the
  /// request.
  private void checkEmptyAdoption(RepositoryWorker target, Reply<?> reply, Runnable then) {
    var identity = shards.cluster().tables().identity();
    target.run(
        () -> {
          RepositoryClaim.unfenced(
                  target.repository(), () -> env.clock().wall().toEpochMilli(), true, true)
              .check(cluster, identity);
          return true;
        },
        Completion.of(
            _ -> then.run(),
            error ->
                reply.failed(CopyErrors.of(error.code(), String.valueOf(error.getMessage())))));
  }

  /// Refuses a foreign repository at once. The running schedule reports all other problems.
  private void checkOwner(RepositoryWorker target, Reply<?> reply, Runnable then) {
    var identity = shards.cluster().tables().identity();
    var once = new ArrayDeque<>(List.of(then));
    Consumer<String> end =
        refusal -> {
          if (once.poll() == null) {
            return;
          } else if (refusal.isEmpty()) {
            then.run();
          } else {
            reply.failed(CopyErrors.of(ErrorCode.BACKUP_FAILED, refusal));
          }
        };
    env.loop().after(CHECK_PATIENCE, () -> end.accept(""));
    target.run(
        () -> {
          try {
            RepositoryClaim.unfenced(
                    target.repository(), () -> env.clock().wall().toEpochMilli(), false, false)
                .check(cluster, identity);
            return "";
          } catch (BackupException failed) {
            return failed.kind() == BackupException.Kind.REFUSED ? failed.reason() : "";
          }
        },
        Completion.of(end, reply::failed));
  }

  public void unschedule(String name, Reply<Boolean> reply) {
    shards.await(
        reply,
        () -> {
          if (table().schedules().containsKey(name)) {
            submit(new ScheduleChange.Remove(name), reply);
          } else {
            reply.failed(new ConcordException(ErrorCode.SCHEDULE_NOT_FOUND));
          }
        });
  }

  /// Notes a backup that a client has just completed. Of two concurrent notes, one can be lost.
  public void record(
      String location, boolean encrypted, TargetState.Listed backup, Reply<Boolean> reply) {
    shards.await(
        reply,
        () -> {
          var state = TargetState.ofSingle(location, encrypted, backup, nowMillis());
          submit(new ScheduleChange.Report("", state.after(table().state(""))), reply);
        });
  }

  private void submit(ScheduleChange change, Reply<Boolean> reply) {
    shards.submit(change, () -> reply.done(true), reply::failed);
  }

  /// Starts and stops the schedules, and replicates their results.
  @Override
  public void sweep() {
    var schedules = table().schedules();
    if (schedules.isEmpty() && runners.isEmpty()) {
      return;
    }
    // The log may still hold a recovery, which ends the present backups.
    boolean runs =
        connected && shards.leadsCluster() && shards.hasAppliedEarlierTerms() && isPrimary();
    for (var name : List.copyOf(runners.keySet())) {
      if (!runs || !schedules.containsKey(name)) {
        requireNonNull(runners.remove(name)).stop(!schedules.containsKey(name));
      }
    }
    if (runs) {
      List.copyOf(schedules.values()).forEach(schedule -> report(schedule, run(schedule)));
    } else if (shards.leadsCluster() && shards.cluster().copies().pair().role().follows()) {
      // A standby keeps no journals, and its data may be replaced.
      List.copyOf(schedules.values())
          .forEach(each -> report(each, table().state(each.name()).withoutCurrent().failing("")));
    }
  }

  private TargetState run(BackupSchedule schedule) {
    var state = table().state(schedule.name());
    var target = targets.get(schedule.name());
    if (target == null) {
      return state.failing(
          "the leader has no target of this name. Start all members with --backup-target="
              + schedule.name()
              + "=URL");
    }
    var uptime = Duration.ofNanos(env.clock().nanos() - startedNanos);
    var host =
        new ScheduleRunner.Host(
            uptime,
            retentionMillis,
            cause -> events.remember(schedule.name(), cause),
            id ->
                notes.accept(
                    "the backup schedule " + schedule.name() + " has pruned the backup " + id));
    return runners
        .computeIfAbsent(
            schedule.name(),
            _ -> new ScheduleRunner(target, readers, cluster, schedule, state, host))
        .sweep(schedule, shards.cluster().tables().identity(), prover, state);
  }

  private void report(BackupSchedule schedule, TargetState state) {
    var name = schedule.name();
    var known = table().state(name);
    var last = reportedNanos.get(name);
    long now = env.clock().nanos();
    long pause =
        Duration.ofMillis(
                schedule.continuous()
                    ? Math.min(REPORT_MILLIS, schedule.uploadMillis())
                    : REPORT_MILLIS)
            .toNanos();
    boolean urgent =
        !state.current().equals(known.current())
            || state.count() != known.count()
            || state.error().isEmpty() != known.error().isEmpty()
            || !state.evidence().proof().equals(known.evidence().proof());
    if (!state.equals(known)
        && (urgent || last == null || now - last >= pause)
        && reporting.add(name)) {
      reportedNanos.put(name, now);
      // A late report would replace the token of the next leader by a lower one.
      shards.submitAsLeader(
          new ScheduleChange.Report(name, state),
          () -> {
            reporting.remove(name);
            events.tell(name, known, state, warnings, notes);
          },
          _ -> reporting.remove(name));
    }
  }

  @Override
  public void stop() {
    runners.values().forEach(runner -> runner.stop(false));
    runners.clear();
  }
}
