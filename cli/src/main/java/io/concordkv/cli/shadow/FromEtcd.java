package io.concordkv.cli.shadow;

import io.concordkv.cli.source.CopyProgress;
import io.concordkv.cli.source.RevisionQueue;
import io.concordkv.cli.source.RevisionReads;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.member.outcome.ServerErrors;
import io.concordkv.member.print.GoText;
import io.concordkv.mvcc.Mutation;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.proto.v1.ShadowStatus;
import io.concordkv.shadow.ReplicatorEpoch;
import io.concordkv.shadow.ReplicatorJobs;
import io.concordkv.shadow.ShadowDirection;
import io.concordkv.shadow.ShadowObstacle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Lets the keyspace follow etcd: a base from a snapshot, then one revision for each of etcd's.
///
/// The keyspace computes revisions and versions by itself, and stops if its events are not those of
/// etcd. It accepts a batch only at the revision for which it was made, so a retry is safe.
final class FromEtcd implements ShadowDirection {
  private static final String RELOADS = "the load of snapshots";
  private static final int BATCH_BYTES = 512 << 10;
  private static final Duration POLL = Duration.ofMillis(200);

  /// The watch moves to another member if it has no events for this time, although etcd has more.
  /// The time doubles, since a member needs a while to find old events.
  private static final Duration FIRST_PATIENCE = Duration.ofSeconds(2);

  private static final Duration MAX_PATIENCE = Duration.ofMinutes(2);

  private final ShadowParts parts;
  private final ReplicatorEpoch epoch;
  private final CopyProgress progress;
  private final UserCopy users;
  private final LeaseCopy leases;
  private final CopyRates rates = new CopyRates();

  /// It is active from a load until the copy has caught up.
  private final SnapshotBackoff backoff = new SnapshotBackoff();

  private volatile long etcdCompactRevision;
  private Duration patience = FIRST_PATIENCE;

  /// Only after a message that was too large, until the copy has caught up. The time that etcd
  /// needs for a fragment grows with the square of its events: a minute for 100,000 deletions.
  private boolean fragments;

  FromEtcd(ShadowParts parts) {
    this.parts = parts;
    epoch = parts.epoch();
    progress = parts.progress();
    users = new UserCopy(parts);
    leases = new LeaseCopy(parts);
  }

  @Override
  public void copy() throws InterruptedException {
    try {
      if (epoch.phase() == Phase.LOADING) {
        loadAndFollow();
      } else {
        resume(null);
      }
    } catch (ClientException.Compacted missed) {
      reloadAfterGap("etcd no longer has the revision " + (progress.position() + 1));
    } catch (ClientException.Rejected rejected) {
      if (fragments || !ServerErrors.isTooLarge(rejected)) {
        throw rejected;
      }
      fragments = true;
    }
  }

  /// The watch starts before the snapshot, so that etcd may compact during the load.
  private void loadAndFollow() throws InterruptedException {
    progress.reach(0);
    etcdCompactRevision = 0;
    Thread.sleep(backoff.remaining(System.nanoTime()));
    EtcdSnapshot.requireSpace(parts);
    try (var member = parts.etcd().clientForEvents()) {
      var header = member.kv().range(RevisionReads.PROBE).getHeader();
      // A watch from a given revision may first have to catch up, and a compaction would end it.
      try (var queue = watch(member, 0)) {
        if (!queue.awaitStart(parts.etcd().options().callTimeout())) {
          throw new ShadowObstacle("etcd does not start a watch");
        }
        try {
          new BaseLoader(parts, users).load(header.getClusterId());
        } finally {
          backoff.attempted(System.nanoTime());
        }
        resume(queue);
      }
    }
  }

  private RevisionQueue watch(ConcordClient member, long first) {
    return new RevisionQueue(member, first, fragments, RevisionQueue.BACKLOG_BYTES);
  }

  /// @param buffered the revisions since the start of a load, or null to open a new watch
  private void resume(@Nullable RevisionQueue buffered) throws InterruptedException {
    long owner = epoch.owner();
    var status = parts.keyspace().status();
    if (!status.getMode().equals(ShadowMode.FOLLOWING.name())) {
      return;
    }
    progress.reach(status.getRevision());
    var _ = sourceRevision();
    if (status.getDiffersAt() != 0) {
      noteStop(status);
    } else if (buffered != null) {
      follow(owner, buffered, status);
    } else if (follows()) {
      try (var member = parts.etcd().clientForEvents();
          var queue = watch(member, status.getRevision() + 1)) {
        follow(owner, queue, status);
      }
    }
  }

  private boolean follows() {
    return epoch.phase() != Phase.LOADING && epoch.phase() != Phase.SWITCHED;
  }

  private void follow(long owner, RevisionQueue queue, ShadowStatus start)
      throws InterruptedException {
    var status = start;
    long activeNanos = System.nanoTime();
    RevisionQueue.Change next = null;
    while (follows() && status.getDiffersAt() == 0) {
      next = next == null ? queue.poll(POLL) : next;
      while (next != null && next.revision() <= start.getRevision()) {
        // The snapshot has this revision.
        next = queue.poll(POLL);
      }
      var batch = new ArrayList<RevisionQueue.Change>();
      long bytes = 0;
      while (next != null && (batch.isEmpty() || bytes + next.bytes() <= BATCH_BYTES)) {
        long expected = status.getRevision() + batch.size() + 1;
        if (next.revision() != expected) {
          reloadAfterGap(
              "etcd has sent the revision %d in place of %d".formatted(next.revision(), expected));
          return;
        }
        batch.add(next);
        bytes += next.bytes();
        next = queue.poll(Duration.ZERO);
      }
      try {
        status = replay(owner, status, batch, bytes);
      } catch (ClientException.Rejected rejected) {
        if (bytes <= BATCH_BYTES
            || batch.getFirst().events().size() == 1
            || !isTooLarge(rejected)) {
          throw rejected;
        }
        // A snapshot is loaded in parts, whatever the size of its revisions.
        reloadAfterGap(
            "the revision %d exceeds the keyspace's --max-request-bytes"
                .formatted(status.getRevision() + 1));
        return;
      }
      if (progress.source() <= status.getRevision()
          || (!batch.isEmpty()
              && next == null
              && progress.lagMillis() < FIRST_PATIENCE.toMillis())) {
        backoff.reset();
        epoch.problem(RELOADS, "");
      }
      if (!batch.isEmpty() || progress.source() <= status.getRevision()) {
        epoch.problem(ReplicatorJobs.COPY, "");
      }
      if (fragments && batch.isEmpty() && progress.source() <= status.getRevision()) {
        fragments = false;
        return;
      } else if (!batch.isEmpty() || progress.source() <= status.getRevision()) {
        activeNanos = System.nanoTime();
        patience = FIRST_PATIENCE;
      } else if (System.nanoTime() - activeNanos > patience.toNanos()) {
        patience = Collections.min(List.of(patience.multipliedBy(2), MAX_PATIENCE));
        return;
      }
    }
  }

  private static boolean isTooLarge(ClientException.Rejected rejected) {
    return Stream.of("too large", "larger than max", "exceeds maximum size")
        .anyMatch(String.valueOf(rejected.getMessage())::contains);
  }

  /// Returns the state after `batch`, and after a compaction that is due.
  private ShadowStatus replay(
      long owner, ShadowStatus status, List<RevisionQueue.Change> batch, long bytes)
      throws InterruptedException {
    var changes = leases.grants(batch);
    for (var change : batch) {
      changes.add(
          bytes > BATCH_BYTES
              ? RevisionWrites.compact(
                  change,
                  parts.keyspace()::read,
                  lease -> parts.keyspace().leaseKeys(lease) == change.events().size(),
                  false)
              : RevisionWrites.plain(change));
    }
    long compaction = etcdCompactRevision;
    if (compaction > status.getCompactRevision() && compaction <= status.getRevision()) {
      changes.add(new Mutation.Compact(compaction));
    } else if (batch.isEmpty()) {
      return status;
    }
    var digests = batch.stream().map(RevisionWrites::digest).toList();
    var after =
        parts
            .keyspace()
            .apply(new ShadowCommand.Replay(owner, status.getRevision(), changes, digests));
    if (after.getDiffersAt() == 0) {
      // The response may already have later revisions, if another replicator has taken over.
      long revision = status.getRevision() + batch.size();
      epoch.edit(report -> report.setCheckedRevisions(report.getCheckedRevisions() + batch.size()));
      progress.reach(revision);
      return after.toBuilder().setRevision(revision).build();
    }
    for (var change : batch) {
      if (change.revision() == after.getDiffersAt()) {
        noteStop(after, change);
      }
    }
    return after;
  }

  private void noteStop(ShadowStatus status, RevisionQueue.Change change) {
    epoch.difference(
        "revision %d has different results than in etcd, where it changes %d keys, first %s"
            .formatted(
                status.getDiffersAt(),
                change.events().size(),
                GoText.quoted(change.events().getFirst().getKv().getKey())));
  }

  /// An earlier replicator may have ended before it could report the difference.
  private void noteStop(ShadowStatus status) {
    if (epoch.figures().getOpenDifferences() == 0) {
      epoch.difference(
          "revision %d has different results than in etcd".formatted(status.getDiffersAt()));
    }
    throw new ShadowObstacle(
        "replication has stopped, because the keyspace differs from etcd: run `concord shadow reload`");
  }

  private void reloadAfterGap(String reason) throws InterruptedException {
    if (backoff.isActive()) {
      epoch.problem(
          RELOADS,
          "another one is needed before the copy has caught up: "
              + reason
              + ". If etcd compacts too early, let it keep more history, or give the replicator more memory");
    }
    reload(reason);
  }

  private void reload(String reason) throws InterruptedException {
    var begun = new AtomicBoolean();
    var _ =
        epoch.update(edit -> {
          begun.set(edit.reload(reason));
          return begun.get();
        });
    if (begun.get()) {
      epoch.event(reason + ": loading a new snapshot");
    }
  }

  @Override
  public long sourceRevision() throws InterruptedException {
    long position = progress.position();
    long cluster = epoch.figures().getEtcdCluster();
    long startNanos = System.nanoTime();
    var header = parts.etcd().header();
    progress.observe(header.getRevision(), startNanos);
    epoch.edit(report -> report.setEtcdRevision(header.getRevision()));
    if (position != 0 && header.getClusterId() != cluster) {
      reload("etcd has the new cluster id " + GoText.hexId(header.getClusterId()));
    } else if (header.getRevision() < position) {
      reload("etcd went back from revision %d to %d".formatted(position, header.getRevision()));
    }
    return header.getRevision();
  }

  @Override
  public void tick() throws InterruptedException {
    rates.report(parts, sourceRevision());
  }

  @Override
  public void align(Care care) throws InterruptedException {
    if (progress.position() == 0 || (care == Care.USUAL && epoch.phase() != Phase.FOLLOWING)) {
      return;
    }
    long owner = epoch.owner();
    leases.align(care);
    if (care != Care.FINAL) {
      long found = parts.etcd().compactRevision(epoch.known().getCompactRevision());
      etcdCompactRevision = owner == epoch.owner() ? found : 0;
    }
    users.align(care);
  }
}
