package io.concordkv.cli.maintenance;

import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Credentials;
import io.concordkv.proto.v1.ShardState;
import java.util.List;
import java.util.Optional;

/// The warning of `endpoint health` about the shards of all keyspaces. A member serves reads long
/// before it has all its replicas.
final class ReplicaWarning {
  private static final String DEFAULT = "default";
  private static final int MAX_NAMED = 10;

  private ReplicaWarning() {}

  /// Empty if no replica is missing, or the server is etcd.
  static Optional<String> of(ClientOptions options) {
    boolean selects = !options.keyspace().isEmpty() && !options.keyspace().equals(DEFAULT);
    if (selects && !(options.credentials() instanceof Credentials.None)) {
      // The user of another keyspace would cause a failed login in the default one.
      return Optional.empty();
    }
    try (var client = ConcordClient.open(selects ? options.withKeyspace(DEFAULT) : options)) {
      return of(client.placement().shards());
    } catch (ClientException failed) {
      return failed instanceof ClientException.Rejected refused && refused.isUnsupported()
          ? Optional.empty()
          : Optional.of("the replicas were not checked: " + failed.getMessage());
    }
  }

  private static Optional<String> of(List<ShardState> shards) {
    var lacking = shards.stream().filter(ReplicaWarning::lacksReplica).toList();
    if (lacking.isEmpty()) {
      return Optional.empty();
    }
    var names = lacking.stream().map(ShardState::getKeyspace).distinct().toList();
    return Optional.of(
        "%d of %d shards have missing or lagging replicas, in %s%s. Before you stop a member, wait until `concord member can-stop NAME` succeeds"
            .formatted(
                lacking.size(),
                shards.size(),
                String.join(", ", names.subList(0, Math.min(MAX_NAMED, names.size()))),
                names.size() > MAX_NAMED ? " and more" : ""));
  }

  private static boolean lacksReplica(ShardState shard) {
    return shard.getCopies() < shard.getWantedCopies()
        || shard.getCurrentVotersCount() < shard.getVotersCount();
  }
}
