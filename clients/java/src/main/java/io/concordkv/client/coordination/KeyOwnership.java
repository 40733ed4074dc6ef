package io.concordkv.client.coordination;

import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Lease;
import io.concordkv.client.Watcher;
import io.concordkv.client.internal.failure.RetryBackoff;
import io.concordkv.client.internal.thread.ClientThreads;
import io.concordkv.client.internal.thread.ClientTimer;
import io.concordkv.client.kv.LockLostException;
import io.concordkv.proto.mvccpb.Event;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// The hold of a lock or a leadership. It lasts while both its lease and its key exist. Any thread
/// may call it.
final class KeyOwnership {
  /// A shorter hold costs no watch.
  private static final long UNWATCHED_MILLIS = 100;

  private final ConcordClient client;
  private final QueuedCandidacy candidacy;
  private final Lease lease;
  private final CompletableFuture<Throwable> lost;
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile @Nullable Watcher watcher;

  private KeyOwnership(ConcordClient client, QueuedCandidacy candidacy, Lease lease) {
    this.client = client;
    this.candidacy = candidacy;
    this.lease = lease;
    this.lost = lease.lost();
  }

  /// @param candidacy has just won
  static KeyOwnership begin(ConcordClient client, QueuedCandidacy candidacy, Lease lease) {
    var ownership = new KeyOwnership(client, candidacy, lease);
    var _ =
        ClientTimer.CALLS.after(UNWATCHED_MILLIS, TimeUnit.MILLISECONDS, () -> ownership.follow(0));
    var unusedEnd = ownership.lost.thenRun(ownership::closeWatch);
    return ownership;
  }

  QueuedCandidacy candidacy() {
    return candidacy;
  }

  long leaseId() {
    return lease.id();
  }

  boolean held() {
    return !lost.isDone() && lease.alive();
  }

  CompletableFuture<Throwable> lost() {
    return ClientThreads.isolated(lost);
  }

  /// The watch begins before the read, so it also notices a restore after the read.
  private void follow(int retries) {
    try {
      var changes = held() ? watch() : null;
      watcher = changes;
      if (!held()) {
        closeWatch();
      } else if (!candidacy.isStored()) {
        deleted();
      } else if (changes != null && isRegistered(changes)) {
        awaitDeletion(changes, retries);
      } else {
        retry(retries);
      }
    } catch (ClientException failure) {
      if (QueuedCandidacy.isTemporary(failure)) {
        retry(retries);
      } else {
        lose(failure);
      }
    } catch (RuntimeException cannotKnow) {
      lose(cannotKnow);
    }
  }

  /// In a sharded keyspace, the position is a cursor.
  private static boolean isRegistered(Watcher changes) {
    return changes.revision() > 0 || !changes.cursor().isEmpty();
  }

  private void retry(int retries) {
    closeWatch();
    var _ =
        ClientTimer.CALLS.after(
            RetryBackoff.millis(retries), TimeUnit.MILLISECONDS, () -> follow(retries + 1));
  }

  /// Returns null if the member refuses the watch. Repeated reads then replace it.
  private @Nullable Watcher watch() {
    try {
      return client.watch().key(candidacy.key(), 0);
    } catch (ClientException.Rejected refused) {
      return null;
    }
  }

  /// Holds no thread while it waits.
  private void awaitDeletion(Watcher changes, int retries) {
    try {
      var message = held() ? changes.poll(Duration.ZERO) : null;
      if (!held()) {
        closeWatch();
      } else if (message != null
          && message.getEventsList().stream()
              .anyMatch(event -> event.getType() == Event.EventType.DELETE)) {
        deleted();
      } else {
        changes.whenDue(() -> awaitDeletion(changes, retries));
      }
    } catch (ClientException compactedOrCancelled) {
      retry(retries);
    } catch (RuntimeException | InterruptedException cannotKnow) {
      lose(cannotKnow);
    }
  }

  private void deleted() {
    lose(deletion());
  }

  private Throwable deletion() {
    return new IllegalStateException("the key " + candidacy.key().toStringUtf8() + " was deleted");
  }

  private void lose(Throwable why) {
    closeWatch();
    if (held() && lost.complete(why)) {
      LeasedCandidacy.leave(lease);
    }
  }

  private void closeWatch() {
    var current = watcher;
    if (current != null) {
      current.close();
    }
  }

  /// Ends the hold. Only the first call reports a loss.
  void close() {
    var loss = closed.getAndSet(true) ? null : findLoss();
    try {
      if (loss == null) {
        lease.close();
      } else {
        LeasedCandidacy.leave(lease);
        throw new LockLostException(candidacy.key().toStringUtf8(), loss);
      }
    } finally {
      closeWatch();
    }
  }

  /// Returns null if the hold has lasted. The watch reports a deletion late, and a short hold has
  /// none, so this reads the key. Without a response, the lease decides.
  private @Nullable Throwable findLoss() {
    if (!held()) {
      return lost.getNow(new IllegalStateException("its lease was not renewed in time"));
    }
    try {
      return candidacy.isStored() ? null : deletion();
    } catch (RuntimeException noResponse) {
      return null;
    }
  }
}
