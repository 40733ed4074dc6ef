package io.concordkv.cli.shadow;

import com.google.protobuf.ByteString;
import io.concordkv.cli.print.GoText;
import io.concordkv.cli.source.CopyProgress;
import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.cli.source.RevisionQueue;
import io.concordkv.cli.source.RevisionReads;
import io.concordkv.client.ClientException;
import io.concordkv.mvcc.Mutation;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.shadow.FollowerJobs;
import io.concordkv.shadow.FollowerTerm;
import io.concordkv.shadow.ShadowDirection;
import io.concordkv.shadow.ShadowObstacle;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Lets an etcd follow the keyspace: one [EtcdTransaction] for each revision.
///
/// Several transactions are in flight. Each requires the previous one, so one that overtakes it
/// fails and is sent again. Each response must have the expected revision. After a response that is
/// missing or wrong, the events of both stores are compared.
final class ToEtcd implements ShadowDirection {
  /// etcd's default for `--max-txn-ops`.
  private static final int MAX_OPERATIONS = 128;

  private static final int MAX_IN_FLIGHT = 32;
  private static final int MAX_FLIGHT_BYTES = 1 << 20;
  private static final Duration POLL = Duration.ofMillis(500);
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  private final ShadowParts parts;
  private final EtcdCluster etcd;
  private final FollowerTerm term;
  private final CopyProgress progress;
  private final ReentrantLock writing = new ReentrantLock(true);
  private final EtcdLeases leases;
  private final EtcdUsers users;
  private int window = 1;
  private volatile long compacted;

  ToEtcd(ShadowParts parts, EtcdKeepAlive renewal) {
    this.parts = parts;
    etcd = parts.etcd();
    term = parts.term();
    progress = parts.progress();
    users = new EtcdUsers(parts);
    leases = new EtcdLeases(parts, renewal, writing);
    progress.reach(term.figures().getEtcdRevision());
  }

  @Override
  public void copy() throws InterruptedException {
    if (!synchronize()) {
      throw new ShadowObstacle(
          "it has stopped at a difference: restore a new snapshot into etcd, and run `concord shadow reverse` again");
    }
    var waiting = new ArrayDeque<RevisionQueue.Change>();
    try (var queue =
        parts.keyspace().call(client -> new RevisionQueue(client, progress.position() + 1, true))) {
      while (term.phase() != ShadowReport.Phase.SWITCHED) {
        fill(waiting, queue);
        boolean idle = waiting.isEmpty();
        if (idle ? etcd.header().getRevision() != progress.position() : !write(waiting)) {
          return;
        } else if (!idle || progress.source() <= progress.position()) {
          term.problem(FollowerJobs.COPY, "");
        }
      }
    } catch (ClientException.Compacted missed) {
      term.difference("the keyspace no longer has the revision " + (progress.position() + 1));
    }
  }

  /// Takes the next revisions, up to the limits of one flight.
  private void fill(ArrayDeque<RevisionQueue.Change> waiting, RevisionQueue queue)
      throws InterruptedException {
    long bytes = waiting.stream().mapToLong(RevisionQueue.Change::bytes).sum();
    while (waiting.size() < window && bytes < MAX_FLIGHT_BYTES) {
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
    if (term.figures().getOpenDifferences() > 0) {
      return false;
    } else if (header.getClusterId() != term.figures().getEtcdCluster()) {
      throw new ShadowObstacle("another etcd responds at its addresses");
    } else if (header.getRevision() > parts.keyspace().status().getRevision()) {
      return foreignWrite(confirmed + 1);
    } else if (header.getRevision() < confirmed) {
      term.difference(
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
      // The comparisons of responses and that of the switch cover these revisions.
      confirm(header.getRevision());
    }
    return true;
  }

  private static RevisionQueue.Change next(RevisionQueue queue) throws InterruptedException {
    var change = queue.poll(PATIENCE);
    if (change == null) {
      throw new ShadowObstacle("a watch has no events");
    }
    return change;
  }

  private boolean foreignWrite(long revision) {
    term.difference(
        "etcd has a change of its own at or after revision %d: a client has written to it, or a lease has expired there"
            .formatted(revision));
    return false;
  }

  private void confirm(long revision) {
    term.edit(report ->
        report.setEtcdRevision(revision).setCheckedRevisions(report.getCheckedRevisions() + 1));
    progress.reach(revision);
  }

  /// Writes the first of `waiting` and some after it, and removes those that etcd has. Returns
  /// false if etcd is not in the expected state.
  private boolean write(ArrayDeque<RevisionQueue.Change> waiting) throws InterruptedException {
    var first = waiting.getFirst();
    if (first.revision() != progress.position() + 1) {
      term.difference("the revision of the keyspace has jumped to " + first.revision());
      return false;
    }
    var writes =
        isLarge(first)
            ? RevisionWrites.compact(
                first, parts.keyspace(), MAX_OPERATIONS, lease -> hasKeysOf(first, lease))
            : RevisionWrites.plain(first);
    writing.lockInterruptibly();
    try {
      if (writes instanceof Mutation.RevokeLease(var lease)) {
        return accept(waiting, leases.revoke(lease));
      }
      var requests = new ArrayList<TxnRequest>();
      ByteString afterKey = null;
      for (var change : waiting) {
        if (!requests.isEmpty()
            && (afterKey == null || isLarge(change) || requests.size() == window)) {
          break;
        }
        leases.prepare(change);
        requests.add(
            EtcdTransaction.of(
                change, requests.isEmpty() ? writes : RevisionWrites.plain(change), afterKey));
        afterKey = EtcdTransaction.witness(change);
      }
      return send(requests, waiting);
    } finally {
      writing.unlock();
    }
  }

  private static boolean isLarge(RevisionQueue.Change change) {
    return change.events().size() > MAX_OPERATIONS;
  }

  private boolean hasKeysOf(RevisionQueue.Change change, long lease) {
    var deleted = change.events().stream().map(event -> event.getKv().getKey());
    return new HashSet<>(leases.keys(lease)).equals(deleted.collect(Collectors.toSet()));
  }

  private boolean send(List<TxnRequest> requests, ArrayDeque<RevisionQueue.Change> waiting)
      throws InterruptedException {
    term.requireCurrent();
    var responses = requests.stream().map(etcd.client().kv()::txnAsync).toList();
    int written = 0;
    try {
      CompletableFuture.allOf(responses.toArray(CompletableFuture[]::new))
          .exceptionally(_ -> null)
          .get();
      while (written < responses.size() && responses.get(written).get().getSucceeded()) {
        if (!accept(waiting, responses.get(written++).get().getHeader().getRevision())) {
          return false;
        }
      }
    } catch (ExecutionException failed) {
      throw explain(failed.getCause(), progress.position() + 1);
    }
    window = Math.min(MAX_IN_FLIGHT, written == requests.size() ? window * 2 : written + 2);
    if (written == 0 && etcd.header().getRevision() == progress.position()) {
      var key = waiting.getFirst().events().getFirst().getKv().getKey();
      term.difference("the key %s has another version in etcd".formatted(GoText.quoted(key)));
    }
    return written > 0;
  }

  private boolean accept(ArrayDeque<RevisionQueue.Change> waiting, long etcdRevision) {
    boolean expected = waiting.removeFirst().revision() == etcdRevision;
    if (expected) {
      confirm(etcdRevision);
    }
    return expected;
  }

  private static RuntimeException explain(@Nullable Throwable failure, long revision) {
    var text = failure == null ? "" : String.valueOf(failure.getMessage());
    var limit = "";
    if (text.contains("too many operations")) {
      limit = "--max-txn-ops";
    } else if (text.contains("too large") || text.contains("larger than max")) {
      limit = "--max-request-bytes";
    } else if (text.contains("database space exceeded")) {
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
    var _ = sourceRevision();
  }

  @Override
  public void align(Care care) throws InterruptedException {
    if (term.figures().getOpenDifferences() > 0
        || (care == Care.USUAL && term.phase() != ShadowReport.Phase.FOLLOWING)
        || etcd.header().getClusterId() != term.figures().getEtcdCluster()) {
      return;
    }
    leases.align(care);
    if (care == Care.USUAL) {
      compact();
    }
    users.compare(care);
  }

  /// Only revisions that the stored report confirms: the next follower checks the later ones.
  private void compact() {
    var stored = term.known();
    long revision = stored.getCompactRevision();
    if (revision > compacted && revision <= stored.getReport().getEtcdRevision()) {
      try {
        term.requireCurrent();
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
