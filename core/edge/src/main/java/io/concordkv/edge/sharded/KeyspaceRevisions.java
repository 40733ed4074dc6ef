package io.concordkv.edge.sharded;

import io.concordkv.edge.keyspace.HostedKeyspaces;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.api.Reply;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/// The sequencer of a sharded keyspace, for the calls of clients. Any thread may call it.
///
/// @param keyspace the id of the keyspace
public record KeyspaceRevisions(HostedKeyspaces keyspaces, int keyspace) {
  /// Whether all shards of the keyspace have one order of revisions.
  public boolean isOrdered() {
    return keyspaces.map().sequencerOf(keyspace) != null;
  }

  /// Returns a revision that is at least that of each finished call. Blocks, so use it on a virtual
  /// thread.
  long newest() throws StatusException {
    var revision = new CompletableFuture<Long>();
    Reply<Long> reply =
        Reply.from(
            revision::complete,
            error -> revision.completeExceptionally(ErrorStatuses.of(error).asException()));
    keyspaces.local().order().newest(keyspace, reply);
    try {
      return revision.get();
    } catch (ExecutionException e) {
      throw Status.fromThrowable(e).asException();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.CANCELLED.withCause(e).asException();
    }
  }
}
