package io.concordkv.edge.coordination;

import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.proto.mvccpb.KeyValue;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.LinkedHashSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The state of a keyspace's candidates that outlasts their calls: the removals that are still due,
/// and the latest winners. Internal. Any thread may call it.
public final class CandidateRegistry {
  /// An attempt to delete the key of a candidate. It blocks.
  interface Removal {
    void run() throws StatusException;
  }

  private static final Logger LOG = LoggerFactory.getLogger(CandidateRegistry.class);
  private static final int MAX_WINNERS = 64;

  private record Winner(long lease, int keyHash, long created) {
    static Winner of(KeyValue pair) {
      return new Winner(pair.getLease(), pair.getKey().hashCode(), pair.getCreateRevision());
    }
  }

  final CoordinatedKeyspace keyspace;
  private final MemoryAccount memory;

  /// Guarded by `this`.
  private final LinkedHashSet<Winner> winners = new LinkedHashSet<>();

  /// @param memory the account of waiting calls. A due removal counts there in place of its call,
  ///   so new candidates are refused before the removals exceed its limit
  public CandidateRegistry(CoordinatedKeyspace keyspace, MemoryAccount memory) {
    this.keyspace = keyspace;
    this.memory = memory;
  }

  synchronized void won(KeyValue pair) {
    if (winners.add(Winner.of(pair)) && winners.size() > MAX_WINNERS) {
      winners.removeFirst();
    }
  }

  /// Whether a recent call has won with this key. No removal can then delete it, on any member.
  synchronized boolean hasWon(KeyValue pair) {
    return winners.contains(Winner.of(pair));
  }

  /// Runs `removal` once, and then repeats it in the background until it succeeds.
  ///
  /// @param bytes the memory that it keeps reachable
  void remove(long lease, long bytes, Removal removal) {
    var held = memory.open();
    held.charge(KeyspaceMemory.CALL_BYTES + bytes);
    if (attempt(lease, removal)) {
      held.close();
      return;
    }
    var _ =
        Thread.startVirtualThread(() -> {
          try (held) {
            var pauses = new RetryPauses();
            do {
              pauses.await();
            } while (!attempt(lease, removal));
          } catch (StatusException e) {
            abandon(lease, e.getStatus().toString());
          }
        });
  }

  /// Returns false if another attempt must follow.
  private boolean attempt(long lease, Removal removal) {
    try {
      removal.run();
    } catch (StatusException e) {
      if (!keyspace.isStopping() && isTemporary(e.getStatus())) {
        return false;
      } else if (ErrorStatuses.codeOf(e.getStatus()) != ErrorCode.KEYSPACE_NOT_FOUND) {
        abandon(lease, e.getStatus().toString());
      }
    }
    return true;
  }

  private static boolean isTemporary(Status status) {
    return switch (status.getCode()) {
      case INVALID_ARGUMENT, NOT_FOUND, FAILED_PRECONDITION, PERMISSION_DENIED, UNAUTHENTICATED ->
          false;
      default -> true;
    };
  }

  static void abandon(long lease, String reason) {
    LOG.warn(
        "the key of a failed lock or campaign may stay until its lease ends lease={} reason={}",
        Long.toHexString(lease),
        reason);
  }
}
