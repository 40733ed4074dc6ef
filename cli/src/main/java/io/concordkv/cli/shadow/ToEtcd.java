package io.concordkv.cli.shadow;

import io.concordkv.base.ErrorCode;
import io.concordkv.cli.source.CopyProgress;
import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.cli.source.RevisionQueue;
import io.concordkv.cli.source.RevisionReads;
import io.concordkv.client.ClientException;
import io.concordkv.member.outcome.ServerErrors;
import io.concordkv.member.print.GoText;
import io.concordkv.mvcc.Mutation;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.shadow.ReplicatorEpoch;
import io.concordkv.shadow.ReplicatorJobs;
import io.concordkv.shadow.ShadowDirection;
import io.concordkv.shadow.ShadowObstacle;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Lets an etcd follow the keyspace: one [EtcdTransaction] for each revision.
///
/// The transactions of a [RevisionBatch] are in flight together. Each response must have the
/// expected revision. After a missing response, the events of both stores are compared.
final class ToEtcd implements ShadowDirection {
  private static final int MAX_FLIGHT_BYTES = 1 << 20;
  private static final Duration POLL = Duration.ofMillis(500);
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  private final ShadowParts parts;
  private final EtcdCluster etcd;
  private final ReplicatorEpoch epoch;
  private final CopyProgress progress;
  private final EtcdWriteGuard guard;
  private final EtcdKeepAlive renewal;
  private final EtcdLeases leases;
  private final EtcdUsers users;
  private final CopyRates rates = new CopyRates();
  private volatile long compacted;

  ToEtcd(ShadowParts parts, EtcdKeepAlive renewal) {
    this.parts = parts;
    this.renewal = renewal;
    etcd = parts.etcd();
    epoch = parts.epoch();
    progress = parts.progress();
    users = new EtcdUsers(parts);
    guard = new EtcdWriteGuard(parts);
    leases = new EtcdLeases(parts, renewal, guard);
    progress.reach(epoch.figures().getEtcdRevision());
  }

  @Override
  public void copy() throws InterruptedException {
    if (!synchronize()) {
      throw new ShadowObstacle(
          "replication has stopped, because etcd differs from the keyspace: restore a new snapshot into etcd, and run `concord shadow reverse` again");
    } else if (epoch.phase() == ShadowReport.Phase.SWITCHED) {
      return;
    }
    renewal.suspend(false);
    var waiting = new ArrayDeque<RevisionQueue.Change>();
    try (var queue =
        parts
            .keyspace()
            .call(client ->
                new RevisionQueue(
                    client, progress.position() + 1, true, RevisionQueue.BACKLOG_BYTES))) {
      guard.run(leases::refresh);
      while (epoch.phase() != ShadowReport.Phase.SWITCHED) {
        fill(waiting, queue);
        boolean idle = waiting.isEmpty();
        if (idle) {
          guard.check();
        } else {
          guard.run(() -> write(waiting));
        }
        if (!idle || progress.source() <= progress.position()) {
          epoch.problem(ReplicatorJobs.COPY, "");
        }
      }
    } catch (EtcdWriteGuard.Unconfirmed changed) {
      // The check needs the keyspace, which may be down while clients already use etcd.
      epoch.requireCurrent();
      renewal.suspend(true);
      var _ = synchronize();
    } catch (ClientException.Compacted missed) {
      epoch.difference("the keyspace no longer has the revision " + (progress.position() + 1));
    }
  }

  /// Takes the next revisions, up to the limits of one flight.
  private void fill(ArrayDeque<RevisionQueue.Change> waiting, RevisionQueue queue)
      throws InterruptedException {
    long bytes = waiting.stream().mapToLong(RevisionQueue.Change::bytes).sum();
    while (waiting.size() < RevisionBatch.MAX_REVISIONS && bytes < MAX_FLIGHT_BYTES) {
      var next = queue.poll(waiting.isEmpty() ? POLL : Duration.ZERO);
      if (next == null) {
        return;
      }
      waiting.add(next);
      bytes += next.bytes();
    }
  }

  /// Finds the revision of etcd, and checks the revisions that no response has confirmed. Returns
  /// false after a difference.
  private boolean synchronize() throws InterruptedException {
    var header = etcd.header();
    long confirmed = progress.position();
    // Clients may write to etcd after a rollback, so the phase must be newer than the header.
    if (epoch.update(_ -> false).getReport().getPhase() == ShadowReport.Phase.SWITCHED) {
      return true;
    } else if (epoch.figures().getOpenDifferences() > 0) {
      return false;
    } else if (header.getClusterId() != epoch.figures().getEtcdCluster()) {
      throw new ShadowObstacle("a different etcd cluster responds at the recorded addresses");
    } else if (header.getRevision() > parts.keyspace().status().getRevision()) {
      return foreignWrite(confirmed + 1);
    } else if (header.getRevision() < confirmed) {
      epoch.difference(
          "etcd went back from revision %d to %d".formatted(confirmed, header.getRevision()));
      return false;
    }
    try (var ours =
            parts.keyspace().call(client -> new RevisionQueue(client, confirmed + 1, true));
        var theirs = new RevisionQueue(etcd.client(), confirmed + 1, false)) {
      for (long revision = confirmed + 1; revision <= header.getRevision(); revision++) {
        if (!next(ours).events().equals(next(theirs).events())) {
          return foreignWrite(revision);
        }
        confirm(revision);
      }
    } catch (ClientException.Compacted unchecked) {
      return confirmByKeys(header.getRevision());
    }
    return true;
  }

  /// Checks revisions whose events are compacted. Returns false after a difference.
  private boolean confirmByKeys(long revision) throws InterruptedException {
    try {
      new ResponseComparison(etcd, parts.keyspace(), epoch::difference).compareAll(() -> revision);
    } catch (RevisionReads.Compacted unchecked) {
      // A rollback reports success only after it has compared all keys.
    }
    if (epoch.figures().getOpenDifferences() > 0) {
      return false;
    }
    confirm(revision);
    return true;
  }

  private static RevisionQueue.Change next(RevisionQueue queue) throws InterruptedException {
    var change = queue.poll(PATIENCE);
    if (change == null) {
      throw new ShadowObstacle("the watch of the keyspace has returned no events");
    }
    return change;
  }

  private boolean foreignWrite(long revision) {
    epoch.difference(
        "etcd has a change of its own at or after revision %d: a client has written to it, or a lease has expired there"
            .formatted(revision));
    return false;
  }

  private void confirm(long revision) {
    epoch.edit(report ->
        report.setEtcdRevision(revision).setCheckedRevisions(report.getCheckedRevisions() + 1));
    progress.reach(revision);
  }

  /// Writes the first of `waiting` and some after it, and removes those that etcd has.
  private void write(ArrayDeque<RevisionQueue.Change> waiting) throws InterruptedException {
    var first = waiting.getFirst();
    if (first.revision() != progress.position() + 1) {
      epoch.difference("the revision of the keyspace has jumped to " + first.revision());
      return;
    }
    var batches = RevisionBatch.plan(waiting);
    if (batches.isEmpty()) {
      var writes =
          RevisionWrites.compact(
              first,
              (request, revision) ->
                  RevisionReads.read(etcd.client().kv()::range, request, revision),
              lease -> hasKeysOf(first, lease),
              first.bytes() > MAX_FLIGHT_BYTES);
      guard.check();
      if (writes instanceof Mutation.RevokeLease(var lease)) {
        accept(waiting, Map.of(leases.revoke(lease), first.revision()));
        return;
      }
      batches = List.of(RevisionBatch.of(first, writes));
    }
    if (leases.prepare(batches.stream().flatMap(batch -> batch.changes().stream()).toList())) {
      guard.check();
    }
    send(batches, waiting);
  }

  private boolean hasKeysOf(RevisionQueue.Change change, long lease) {
    var deleted = change.events().stream().map(event -> event.getKv().getKey());
    return new HashSet<>(leases.keys(lease)).equals(deleted.collect(Collectors.toSet()));
  }

  private void send(List<RevisionBatch> batches, ArrayDeque<RevisionQueue.Change> waiting)
      throws InterruptedException {
    var applied = new ConcurrentHashMap<Long, Long>();
    var calls = new ArrayList<CompletableFuture<?>>();
    for (var batch : batches) {
      for (int i = 0; i < batch.changes().size(); i++) {
        epoch.requireCurrent();
        calls.add(
            etcd.client()
                .kv()
                .txnAsync(batch.request())
                .thenAccept(response -> {
                  long revision = batch.applied(response);
                  if (revision != 0) {
                    applied.put(response.getHeader().getRevision(), revision);
                  }
                }));
      }
    }
    try {
      CompletableFuture.allOf(calls.toArray(CompletableFuture[]::new)).get();
    } catch (ExecutionException failed) {
      accept(waiting, applied);
      throw explain(failed.getCause(), progress.position() + 1);
    }
    accept(waiting, applied);
    if (applied.isEmpty()) {
      guard.check();
      var key = waiting.getFirst().events().getFirst().getKv().getKey();
      epoch.difference(
          "the key %s, or one that is changed soon after it, has another version in etcd"
              .formatted(GoText.quoted(key)));
    }
  }

  /// @param applied the keyspace's revisions that were written, by the revision that etcd gave them
  private void accept(ArrayDeque<RevisionQueue.Change> waiting, Map<Long, Long> applied) {
    while (applied.getOrDefault(progress.position() + 1, 0L) == progress.position() + 1) {
      confirm(waiting.removeFirst().revision());
    }
    if (applied.entrySet().stream().anyMatch(each -> !each.getKey().equals(each.getValue()))) {
      var _ = foreignWrite(progress.position() + 1);
    }
  }

  private static RuntimeException explain(@Nullable Throwable failure, long revision) {
    var text = failure == null ? "" : String.valueOf(failure.getMessage());
    var limit = "";
    if (ServerErrors.is(failure, ErrorCode.TOO_MANY_OPERATIONS)) {
      limit = "--max-txn-ops";
    } else if (ServerErrors.isTooLarge(failure)) {
      limit = "--max-request-bytes";
    } else if (ServerErrors.is(failure, ErrorCode.NO_SPACE)) {
      limit = "--quota-backend-bytes, and disarm its alarm";
    }
    return new ShadowObstacle(
        "etcd has not accepted the revision %d (%s)%s"
            .formatted(revision, text, limit.isEmpty() ? "" : ". Raise its " + limit));
  }

  @Override
  public long sourceRevision() {
    long startNanos = System.nanoTime();
    long revision = parts.keyspace().status().getRevision();
    progress.observe(revision, startNanos);
    return revision;
  }

  @Override
  public void tick() throws InterruptedException {
    rates.report(parts, sourceRevision());
  }

  @Override
  public void align(Care care) throws InterruptedException {
    if (care == Care.USUAL && epoch.phase() != ShadowReport.Phase.FOLLOWING) {
      return;
    }
    try {
      leases.align(care);
      if (care == Care.USUAL) {
        guard.run(this::compact);
      }
    } catch (EtcdWriteGuard.Unconfirmed changed) {
      if (care == Care.USUAL) {
        // The copy either confirms the change, or reports it.
        return;
      }
      throw new ShadowObstacle("etcd may differ from the keyspace. See `concord shadow status`");
    }
    users.compare(care);
  }

  /// Compacts etcd, but never past the revision in the stored report: the next replicator checks
  /// the later ones.
  private void compact() {
    var stored = epoch.known();
    long revision = stored.getCompactRevision();
    if (revision > compacted && revision <= stored.getReport().getEtcdRevision()) {
      try {
        epoch.requireCurrent();
        var _ =
            etcd.client()
                .kv()
                .compact(CompactionRequest.newBuilder().setRevision(revision).build());
      } catch (ClientException.Rejected rejected) {
        // A snapshot begins with a compaction.
        if (!RevisionReads.isCompacted(rejected)) {
          throw rejected;
        }
      }
      compacted = revision;
    }
  }
}
