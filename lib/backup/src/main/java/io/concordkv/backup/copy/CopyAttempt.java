package io.concordkv.backup.copy;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.DatedDestination;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.wiring.Completion;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// A [CopyJob] from the opening of its destination to the next failure there: polls, surveys and
/// commits. [ShardReaders] moves the items.
final class CopyAttempt {
  private static final int MAX_WAITING_STEPS = 10_000;
  private static final int MAX_REPORTS = 12;
  private static final long RETAIN_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long RENEW_NANOS = Duration.ofSeconds(20).toNanos();

  /// A restart of the source fails a poll, or delays it by this time.
  private static final long SILENCE_NANOS = Duration.ofSeconds(5).toNanos();

  private final CopyJob job;
  private final CutFinder finder;
  private final ShardReaders readers;
  private final TreeMap<Long, ShardProgress> shards = new TreeMap<>();
  private final ArrayDeque<Report> reports = new ArrayDeque<>();

  /// The cut of the last commit at the destination.
  private ShardPositions committed;

  /// The positions from which the source was last asked to keep its journals, or null.
  private @Nullable ShardPositions retained;

  /// The last catalog that was announced to the destination, or null.
  private @Nullable ClusterCatalog catalog;

  // The numbers of the catalogs that the destination has, and of those before its last commit.
  private long catalogs;

  /// The number of announced catalogs that the last commit includes.
  private long committedCatalogs;

  /// The time at which `retained` was sent.
  private long retainedNanos;

  /// The time at which the last poll has started.
  private long pollStartNanos;

  /// The time of the source's last response to a poll.
  private long polledNanos;

  /// The time of the last commit.
  private long committedNanos;

  /// Whether the destination is storing a catalog or a commit. It handles only one at a time.
  private boolean destinationBusy;

  /// The announcement of a catalog that waits for the running commit, or null.
  private @Nullable Runnable afterCommit;

  /// Whether a [DatedDestination] gets the next report without the usual pause.
  private boolean reportDue = true;

  /// The start of the last poll that was reported to the listener.
  private long reportedNanos;

  /// Whether the destination is confirming a report. At most one confirmation runs.
  private boolean confirming;

  /// The start of a poll.
  private record Question(long nanos, long millis, ShardPositions committed) {}

  /// The catalogs and positions that the destination needs, to have the state at the start of a
  /// poll.
  private record Report(Question asked, long catalogs, ShardPositions positions) {}

  CopyAttempt(CopyJob job, ShardPositions cut) {
    this.job = job;
    committed = cut;
    committedNanos = now() - job.options.commit().toNanos();
    finder = new CutFinder(cut, job.env.limit("backup/waiting-steps", MAX_WAITING_STEPS, 4));
    readers = new ShardReaders(job, this);
    var newest = job.destination.newestMillis();
    cut.byShard().keySet().forEach(id -> shard(id).newestMillis = newest.of(id));
    doubtSource();
  }

  private void doubtSource() {
    shards.values().forEach(shard -> shard.unchecked = shard.position > 0);
  }

  private ShardProgress shard(long id) {
    return shards.computeIfAbsent(id, _ -> new ShardProgress(id, committed.of(id)));
  }

  void poll() {
    if (!job.runs(this)) {
      return;
    }
    pollStartNanos = now();
    var durable = committed;
    if (retained != null
        && now() - retainedNanos < (durable.equals(retained) ? RENEW_NANOS : RETAIN_NANOS)) {
      readCatalog();
      return;
    }
    job.source.retain(
        durable,
        polling(_ -> {
          retained = durable;
          retainedNanos = now();
          readCatalog();
        }));
  }

  private void readCatalog() {
    var asked = new Question(now(), job.env.clock().wall().toEpochMilli(), committed);
    // The catalog says nothing about the shards and items that the job meets after this moment.
    var known = List.copyOf(shards.values());
    var waiting =
        known.stream().filter(each -> !each.unsurveyed.isEmpty() && !each.inSurvey).toList();
    job.source.catalog(
        polling(whole -> {
          var read =
              whole.withKeyspaces(
                  whole.keyspaces().stream()
                      .filter(each -> !job.options.skipped().contains(each.name()))
                      .toList());
          announce(
              read,
              () -> {
                if (job.destination instanceof DatedDestination dated) {
                  dated.catalogSeen(asked.millis);
                }
                follow(read, known);
                waiting.stream()
                    .collect(
                        Collectors.groupingBy(
                            ShardProgress::surveyGroup, TreeMap::new, Collectors.toList()))
                    .forEach(this::survey);
                job.source.recentPositions(polling(positions -> check(asked, read, positions)));
              });
        }));
  }

  private void announce(ClusterCatalog read, Runnable then) {
    if (read.equals(catalog)) {
      then.run();
    } else if (destinationBusy) {
      afterCommit = () -> announce(read, then);
    } else {
      destinationBusy = true;
      job.destination.catalog(
          read,
          stored(() -> {
            destinationBusy = false;
            catalog = read;
            catalogs++;
            // A keyspace that is being dropped can be read for a moment only.
            reportDue = true;
            then.run();
          }));
    }
  }

  private void follow(ClusterCatalog read, List<ShardProgress> known) {
    for (var keyspace : read.keyspaces()) {
      for (var listed : keyspace.shards()) {
        var shard = shard(listed.id());
        shard.keyspace = keyspace.name();
        shard.group = keyspace.transactional() ? ShardProgress.TRANSACTIONAL : keyspace.id();
      }
    }
    var present = new TreeSet<>(read.shardIds());
    known.stream()
        .filter(each -> !present.contains(each.id))
        .forEach(each -> each.want(ShardPositions.DROPPED));
  }

  private void check(Question asked, ClusterCatalog read, ShardPositions recent) {
    for (long id : read.shardIds()) {
      if (asked.committed.of(id) == ShardPositions.DROPPED && job.options.skipped().isEmpty()) {
        job.restart(shard(id).rolledBack());
        return;
      }
    }
    if (now() - polledNanos > job.pollPause().toNanos() + SILENCE_NANOS) {
      doubtSource();
    }
    var due =
        shards.values().stream()
            .filter(each ->
                each.unchecked && each.isListed() && recent.of(each.id) != ShardPositions.ABSENT)
            .toList();
    new ContinuityCheck(job, this, due, () -> polled(asked, read, recent)).run();
  }

  private void polled(Question asked, ClusterCatalog read, ShardPositions recent) {
    polledNanos = now();
    job.listener.polled(read, recent);
    boolean answered = want(recent);
    if (answered && !(job.destination instanceof DatedDestination)) {
      report(asked, recent);
    } else if (answered && (reportDue || now() - reportedNanos >= job.options.commit().toNanos())) {
      // A deposed leader, or a new one that still applies its log, lacks acknowledged writes.
      job.source.positions(
          read.shardIds(),
          polling(exact -> {
            if (want(exact)) {
              report(asked, exact);
            }
            endPoll();
          }));
      return;
    }
    endPoll();
  }

  /// Lets the readers copy up to `positions`. Returns whether each shard has one.
  private boolean want(ShardPositions positions) {
    boolean answered = true;
    for (var shard : List.copyOf(shards.values())) {
      shard.want(positions.of(shard.id));
      if (answered && shard.isListed() && positions.of(shard.id) == ShardPositions.ABSENT) {
        answered = false;
        reportSilent(shard);
      }
      answered &= !shard.unchecked || !shard.isListed();
      readers.offer(shard);
    }
    return answered;
  }

  private void report(Question asked, ShardPositions positions) {
    var goal = new TreeMap<Long, Long>();
    for (var shard : shards.values()) {
      if (shard.isListed() && positions.of(shard.id) < asked.committed.of(shard.id)) {
        shard.unchecked = true;
        return;
      } else if (committed.of(shard.id) < shard.wanted) {
        goal.put(shard.id, shard.wanted);
      }
    }
    if (reports.size() == MAX_REPORTS) {
      reports.removeLast();
    }
    reports.add(new Report(asked, catalogs, new ShardPositions(goal)));
    reportDue = false;
    reportedNanos = asked.nanos;
  }

  private void endPoll() {
    confirmReports();
    commit();
    // The round trips to a distant source count towards the pause. A slow source still gets one.
    var pause = job.pollPause();
    long restNanos = pause.toNanos() - (now() - pollStartNanos);
    job.env.loop().after(Duration.ofNanos(Math.max(restNanos, pause.toNanos() / 10)), this::poll);
  }

  /// Reads the positions of a group, after a catalog that was read after the waiting items.
  private void survey(long group, List<ShardProgress> waiting) {
    waiting.forEach(each -> each.inSurvey = true);
    var needs = new TreeMap<Long, Long>();
    var asked = new ArrayList<Long>();
    for (var shard : shards.values()) {
      if (shard.isDropped()) {
        // Its keyspace may have joined transactions after the last catalog that had it.
        if (shard.group == group || group < 0 || shard.keyspace.isEmpty()) {
          needs.put(shard.id, ShardPositions.DROPPED);
        }
      } else if (group == ShardProgress.OF_DROP
          ? shard.group == ShardProgress.TRANSACTIONAL
              // The first shard revokes the permissions in a keyspace before its drop.
              || shard.id == shards.firstKey()
              || committed.of(shard.id) == ShardPositions.ABSENT
          : shard.group == group) {
        asked.add(shard.id);
      }
    }
    job.source.positions(
        asked,
        guarded(
            positions -> {
              waiting.forEach(each -> each.inSurvey = false);
              for (long id : asked) {
                if (positions.of(id) == ShardPositions.ABSENT) {
                  reportSilent(shard(id));
                  return;
                }
                needs.put(id, positions.of(id));
                shard(id).want(positions.of(id));
              }
              readers.surveyed(waiting, new ShardPositions(needs));
              asked.forEach(id -> readers.offer(shard(id)));
            },
            error -> {
              waiting.forEach(each -> each.inSurvey = false);
              job.listener.sourceFailed(0, error);
            }));
  }

  private void reportSilent(ShardProgress shard) {
    job.listener.sourceFailed(shard.id, shard.failure(ErrorCode.NO_LEADER, "it has no leader"));
  }

  /// The destination has accepted these items.
  void appended(ShardProgress shard, List<JournalItem> items) {
    for (var item : items) {
      finder.add(shard.id, item);
      if (item instanceof JournalItem.Change change) {
        shard.newestMillis = Math.max(shard.newestMillis, change.millis());
      } else if (item instanceof JournalItem.BaseEnd end) {
        shard.newestMillis = Math.max(shard.newestMillis, end.millis());
      }
      // The next catalog tells whether an unknown shard is new or dropped.
      item.needs().byShard().keySet().forEach(this::shard);
    }
    job.listener.copied(shard.id, items);
  }

  /// Commits the present cut, if it is new and due.
  void commit() {
    if (destinationBusy || !job.runs(this)) {
      return;
    }
    var cut = finder.advance();
    if (!isDue(cut) || (cut.equals(committed) && catalogs == committedCatalogs)) {
      return;
    }
    destinationBusy = true;
    committedNanos = now();
    var newest = new TreeMap<Long, Long>();
    shards.values().stream()
        .filter(each -> each.newestMillis > 0 && cut.of(each.id) != ShardPositions.DROPPED)
        .forEach(each -> newest.put(each.id, each.newestMillis));
    job.destination.commit(
        cut,
        new ShardPositions(newest),
        stored(() -> {
          destinationBusy = false;
          committed = cut;
          committedCatalogs = catalogs;
          job.listener.committed(cut);
          confirmReports();
          var next = afterCommit;
          afterCommit = null;
          if (next != null && job.runs(this)) {
            next.run();
          }
          commit();
        }));
  }

  private boolean isDue(ShardPositions cut) {
    long overdueNanos = now() - committedNanos - job.options.commit().toNanos();
    if (cut.byShard().size() > committed.byShard().size()) {
      return true;
    } else if (job.destination instanceof DatedDestination) {
      // The reports set the pace, unless a shard holds them up.
      return overdueNanos >= 2 * job.options.poll().toNanos()
          || (!reports.isEmpty() && cut.contains(reports.getFirst().positions));
    }
    return overdueNanos >= 0;
  }

  private void confirmReports() {
    Question reached = null;
    while (!confirming
        && !reports.isEmpty()
        && reports.getFirst().catalogs <= committedCatalogs
        && committed.contains(reports.getFirst().positions)) {
      reached = reports.remove().asked;
    }
    if (reached != null && job.runs(this)) {
      confirm(reached);
    }
  }

  private void confirm(Question asked) {
    if (!(job.destination instanceof DatedDestination dated)) {
      job.caughtUp(asked.nanos);
      return;
    }
    confirming = true;
    dated.confirm(
        asked.millis,
        guarded(
            enough -> {
              confirming = false;
              reportDue |= !enough;
              job.caughtUp(asked.nanos);
              confirmReports();
            },
            job::restart));
  }

  private <T> Completion<T> polling(Consumer<T> next) {
    return guarded(
        next,
        error -> {
          doubtSource();
          job.env.loop().after(job.options.poll(), this::poll);
          job.listener.sourceFailed(0, error);
          // The items that have arrived are most valuable when the source is lost.
          commit();
        });
  }

  /// The completion of a call to the destination.
  Completion<Boolean> stored(Runnable next) {
    return guarded(_ -> next.run(), job::restart);
  }

  /// A completion that runs as a task of its own, unless this attempt has ended.
  <T> Completion<T> guarded(Consumer<T> done, Consumer<ConcordException> failed) {
    return Completion.of(
        result -> post(() -> done.accept(result)), error -> post(() -> failed.accept(error)));
  }

  private void post(Runnable task) {
    job.env
        .loop()
        .post(() -> {
          if (job.runs(this)) {
            task.run();
          }
        });
  }

  private long now() {
    return job.env.clock().nanos();
  }
}
