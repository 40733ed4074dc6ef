package io.concordkv.client.coordination;

import com.google.protobuf.ByteString;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Lease;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeoutException;

/// Opens the lease of a candidate, and closes it if the candidate does not win. This deletes its
/// key from the queue.
final class LeasedCandidacy {
  static final Duration UNLIMITED = Duration.ofNanos(Long.MAX_VALUE);

  private LeasedCandidacy() {}

  /// Waits until a new candidate is the owner.
  ///
  /// @param patience the longest wait. With zero, the candidate enters only an empty queue
  /// @return empty if it is not the owner after `patience`
  static Optional<KeyOwnership> win(
      ConcordClient client, String name, ByteString value, Duration timeToLive, Duration patience)
      throws InterruptedException {
    var lease = client.lease().open(timeToLive);
    boolean won = false;
    try {
      client.keyspaces().checkLockName(name);
      var candidacy = QueuedCandidacy.win(client, lease, name, value, patience);
      won = true;
      return Optional.of(KeyOwnership.begin(client, candidacy, lease));
    } catch (TimeoutException e) {
      return Optional.empty();
    } finally {
      if (!won) {
        leave(lease);
      }
    }
  }

  static void leave(Lease lease) {
    // The revocation must also happen after an interrupt.
    boolean interrupted = Thread.interrupted();
    try {
      lease.close();
    } catch (ClientException unreachable) {
      // The client repeats the revocation in the background.
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
