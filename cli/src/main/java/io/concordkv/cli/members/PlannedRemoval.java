package io.concordkv.cli.members;

import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.etcdserverpb.MemberRemoveResponse;
import io.concordkv.proto.v1.Node;
import java.time.Duration;
import java.util.function.Consumer;

/// Removes a member, and waits while its replicas of keyspaces move to other members.
///
/// @param progress receives a line when the number of replicas on the member changes
public record PlannedRemoval(ConcordClient client, Consumer<String> progress) {
  /// Gives up when no replica has moved for this time.
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  public MemberRemoveResponse remove(long id) {
    long replicas = -1;
    long sinceNanos = System.nanoTime();
    while (true) {
      try {
        return client.cluster().remove(id);
      } catch (ClientException.Rejected refused) {
        // The server has already waited for some seconds.
        if (!refused.errorName().equals("KEYSPACE_NEEDS_MEMBER")) {
          throw refused;
        }
        long left = replicas(id);
        if (left != replicas) {
          replicas = left;
          sinceNanos = System.nanoTime();
          progress.accept(left + " replicas of keyspaces move to other members");
        } else if (System.nanoTime() - sinceNanos > PATIENCE.toNanos()) {
          throw refused;
        }
      }
    }
  }

  private long replicas(long id) {
    return client.placement().nodes().stream()
        .filter(node -> node.getId() == id)
        .mapToLong(Node::getReplicas)
        .sum();
  }
}
