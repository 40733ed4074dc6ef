package io.concordkv.client.coordination;

import com.google.protobuf.ByteString;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Lease;
import io.concordkv.client.internal.failure.RetryBackoff;
import io.concordkv.client.internal.text.Utf8Text;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.mvccpb.Event;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/// A key in the queue for a lock or a leadership.
///
/// Each candidate writes the key `NAME/LEASE`, with its lease in hex digits and attached to that
/// lease. The candidate with the lowest creation revision is the owner. Each of the others waits
/// until the key before its own is deleted, so that a release wakes one of them.
final class QueuedCandidacy {
  private final ConcordClient client;
  private final Lease lease;
  private final ByteString prefix;
  private final ByteString key;
  private final long deadlineNanos;
  private long createRevision;

  /// Revision of the response that made this candidate the owner.
  private long ownedRevision;

  private QueuedCandidacy(ConcordClient client, Lease lease, String name, Duration patience) {
    this.client = client;
    this.lease = lease;
    this.prefix = prefix(name);
    this.key = prefix.concat(Utf8Text.encode(Long.toHexString(lease.id())));
    this.deadlineNanos =
        System.nanoTime() + Math.min(TimeUnit.NANOSECONDS.convert(patience), Long.MAX_VALUE / 2);
  }

  static ByteString prefix(String name) {
    return Utf8Text.encode(name + "/");
  }

  /// Enters the queue and waits until this candidate is the owner.
  ///
  /// @throws TimeoutException if it is not the owner after `patience`
  /// @throws ClientException if the lease is lost
  static QueuedCandidacy win(
      ConcordClient client, Lease lease, String name, ByteString value, Duration patience)
      throws InterruptedException, TimeoutException {
    var candidacy = new QueuedCandidacy(client, lease, name, patience);
    if (!patience.isPositive()) {
      candidacy.enterEmptyQueue(value);
    } else {
      candidacy.enter(value);
      candidacy.awaitOwnership();
    }
    return candidacy;
  }

  ByteString key() {
    return key;
  }

  long createRevision() {
    return createRevision;
  }

  long ownedRevision() {
    return ownedRevision;
  }

  /// Compares the key with the one that this candidate wrote.
  Compare isMine() {
    return Compare.newBuilder()
        .setKey(key)
        .setCreateRevision(createRevision)
        .setTarget(Compare.CompareTarget.CREATE)
        .build();
  }

  /// Whether the cluster has the key that this candidate wrote.
  boolean isStored() {
    return client
        .kv()
        .get(key)
        .filter(own -> own.getCreateRevision() == createRevision)
        .isPresent();
  }

  /// A loser in the queue would count as the holder until it has left, and refuse other tries.
  private void enterEmptyQueue(ByteString value) throws InterruptedException, TimeoutException {
    var empty =
        Compare.newBuilder()
            .setKey(prefix)
            .setRangeEnd(PrefixRange.of(prefix).end())
            .setTarget(Compare.CompareTarget.CREATE);
    var batch =
        new KvBatch().ifTrue(empty.build()).put(key, value, lease.id()).otherwise().get(key);
    var answer = untilAnswered(() -> client.kv().txn(batch));
    ownedRevision = answer.getHeader().getRevision();
    // The key is there if the response to an earlier attempt was lost.
    var own = answer.getResponses(0).getResponseRange().getKvsList();
    if (!answer.getSucceeded() && own.isEmpty()) {
      throw timeout();
    }
    createRevision = own.isEmpty() ? ownedRevision : own.get(0).getCreateRevision();
  }

  private void enter(ByteString value) throws InterruptedException, TimeoutException {
    var first = RequestOp.newBuilder().setRequestRange(first(prefix)).build();
    var request =
        new KvBatch()
            .ifTrue(
                Compare.newBuilder().setKey(key).setTarget(Compare.CompareTarget.CREATE).build())
            .put(key, value, lease.id())
            .add(first)
            .otherwise()
            .get(key)
            .add(first);
    // The transaction writes the key only if it is missing, so a second execution has no effect.
    var answer = untilAnswered(() -> client.kv().txn(request));
    createRevision =
        answer.getSucceeded()
            ? answer.getHeader().getRevision()
            : answer.getResponses(0).getResponseRange().getKvs(0).getCreateRevision();
    if (answer.getResponses(1).getResponseRange().getKvs(0).getKey().equals(key)) {
      ownedRevision = answer.getHeader().getRevision();
    }
  }

  /// Sends a request until a response arrives or the lease is lost. The queue outlives elections
  /// and restarts, and so does a waiting candidate.
  private <A> A untilAnswered(Supplier<A> request) throws InterruptedException, TimeoutException {
    for (int retries = 0; ; retries++) {
      try {
        return request.get();
      } catch (ClientException e) {
        if (!lease.alive() || !isTemporary(e)) {
          throw e;
        }
        if (System.nanoTime() - deadlineNanos >= 0) {
          throw timeout();
        }
        long remainingMillis = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
        Thread.sleep(RetryBackoff.millis(retries, remainingMillis));
      }
    }
  }

  static boolean isTemporary(ClientException failure) {
    return failure instanceof ClientException.Rejected rejected
        ? rejected.isTemporary()
        : !(failure instanceof ClientException.Compacted);
  }

  /// The request for the oldest candidate.
  static RangeRequest.Builder first(ByteString prefix) {
    return RangeRequest.newBuilder()
        .setKey(prefix)
        .setRangeEnd(PrefixRange.of(prefix).end())
        .setSortTarget(RangeRequest.SortTarget.CREATE)
        .setSortOrder(RangeRequest.SortOrder.ASCEND)
        .setLimit(1);
  }

  private void awaitOwnership() throws InterruptedException, TimeoutException {
    var before =
        first(prefix)
            .setSortOrder(RangeRequest.SortOrder.DESCEND)
            .setMaxCreateRevision(createRevision - 1);
    while (ownedRevision == 0) {
      var answer = untilAnswered(() -> client.kv().range(before.build()));
      if (answer.getKvsCount() > 0) {
        awaitDeletion(answer.getKvs(0).getKey(), answer.getHeader().getRevision() + 1);
      } else {
        var self = RangeRequest.newBuilder().setKey(key).build();
        var own = untilAnswered(() -> client.kv().range(self));
        if (own.getKvsCount() == 0 || own.getKvs(0).getCreateRevision() != createRevision) {
          throw new IllegalStateException(
              "the key " + key.toStringUtf8() + " was deleted while it waited");
        }
        ownedRevision = own.getHeader().getRevision();
      }
    }
  }

  private void awaitDeletion(ByteString other, long revision)
      throws InterruptedException, TimeoutException {
    try (var watcher = client.watch().key(other, revision)) {
      // A candidate without a lease has no key either.
      var _ = lease.lost().thenAccept(ignored -> watcher.close());
      while (true) {
        var message = watcher.poll(Duration.ofNanos(deadlineNanos - System.nanoTime()));
        if (message == null) {
          throw timeout();
        }
        if (message.getEventsList().stream()
            .anyMatch(event -> event.getType() == Event.EventType.DELETE)) {
          return;
        }
      }
    } catch (ClientException.Compacted e) {
      // The caller reads the queue again.
    } catch (ClientException.Rejected e) {
      throw lease.alive() ? e : lost();
    }
  }

  private TimeoutException timeout() {
    return new TimeoutException("another client still has " + prefix.toStringUtf8());
  }

  private RuntimeException lost() {
    return lease.lost().getNow(null) instanceof RuntimeException reason
        ? reason
        : new IllegalStateException("the lease was closed");
  }
}
