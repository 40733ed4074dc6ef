package io.concordkv.client.coordination;

import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Lease;
import io.concordkv.client.Watcher;
import io.concordkv.client.failure.RetryBackoff;
import io.concordkv.client.thread.ClientThreads;
import io.concordkv.proto.mvccpb.Event;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The hold of a lock or a leadership. It lasts while both its lease and its key exist. Any thread
/// may call it.
final class KeyOwnership {
  /// A shorter hold costs no watch.
  private static final long UNWATCHED_MILLIS = 100;

  private static final Duration POLL = Duration.ofSeconds(1);

  private final ConcordClient client;
  private final QueuedCandidacy candidacy;
  private final Lease lease;
  private final CompletableFuture<Throwable> lost;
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
    CompletableFuture.delayedExecutor(
            UNWATCHED_MILLIS, TimeUnit.MILLISECONDS, ClientThreads::execute)
        .execute(ownership::follow);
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
    return lost.copy();
  }

  private void follow() {
    try {
      for (int retries = 0; held(); retries++) {
        if (seesDeletion()) {
          lose(
              new IllegalStateException(
                  "the key " + candidacy.key().toStringUtf8() + " was deleted"));
        } else {
          Thread.sleep(RetryBackoff.millis(retries));
        }
      }
    } catch (RuntimeException | InterruptedException cannotKnow) {
      lose(cannotKnow);
    }
  }

  /// Returns false if the watch or the hold has ended. The watch begins before the read, so it also
  /// notices a restore after the read.
  private boolean seesDeletion() throws InterruptedException {
    try (var changes = watch()) {
      watcher = changes;
      if (held() && !candidacy.isStored()) {
        return true;
      }
      return changes != null && changes.revision() > 0 && awaitDeletion(changes);
    } catch (ClientException failure) {
      if (!QueuedCandidacy.isTemporary(failure)) {
        throw failure;
      }
      return false;
    }
  }

  /// Returns null if the member refuses the watch. Repeated reads then replace it.
  private @Nullable Watcher watch() {
    try {
      return client.watch().key(candidacy.key(), 0);
    } catch (ClientException.Rejected refused) {
      return null;
    }
  }

  private boolean awaitDeletion(Watcher changes) throws InterruptedException {
    try {
      while (held()) {
        var message = changes.poll(POLL);
        if (message != null
            && message.getEventsList().stream()
                .anyMatch(event -> event.getType() == Event.EventType.DELETE)) {
          return true;
        }
      }
      return false;
    } catch (ClientException compactedOrCancelled) {
      return false;
    }
  }

  private void lose(Throwable why) {
    if (held() && lost.complete(why)) {
      LeasedCandidacy.leave(lease);
    }
  }

  void close() {
    try {
      lease.close();
    } finally {
      var current = watcher;
      if (current != null) {
        current.close();
      }
    }
  }
}
