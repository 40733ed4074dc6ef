package io.concordkv.cli.backup;

import com.google.protobuf.ByteString;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.client.ConcordClient;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.v1.BackupStatusResponse;
import java.util.Optional;

/// Checks the target of a dry run. The cluster checks a real restore itself.
final class RestoreObstacle {
  private static final ByteString ANY_KEY = ByteString.copyFrom(new byte[1]);

  private RestoreObstacle() {}

  /// The reason why a new restore cannot start, with the next step, or empty if it can start.
  ///
  /// @param name that of a single keyspace after the restore
  static Optional<String> find(
      ConcordClient cluster,
      BackupStatusResponse status,
      RestoreDestination.Scope scope,
      String name) {
    if (status.getPaused()) {
      return Optional.of("it is not the primary. Restore into the primary cluster");
    } else if (!status.getRestore().getDescription().isEmpty()) {
      return Optional.of("another restore is in progress: " + status.getRestore().getDescription());
    }
    if (scope != RestoreDestination.Scope.EMPTY_CLUSTER && !KeyspaceDescriptor.isValidName(name)) {
      return Optional.of("a keyspace has a name of at most 63 letters, digits and hyphens");
    }
    return switch (scope) {
      case REPLACE -> Optional.empty();
      case NEW_KEYSPACES ->
          cluster.keyspaces().list().stream()
              .filter(each -> each.getName().equals(name))
              .findAny()
              .map(_ ->
                  "the keyspace "
                      + name
                      + " exists. Choose another name with --as, or give --replace");
      case EMPTY_CLUSTER ->
          isEmpty(cluster)
              ? Optional.empty()
              : Optional.of(
                  "it is not empty. Use a new one, or restore one keyspace with --as or --replace");
    };
  }

  private static boolean isEmpty(ConcordClient cluster) {
    var all = RangeRequest.newBuilder().setKey(ANY_KEY).setRangeEnd(ANY_KEY).setCountOnly(true);
    return cluster.keyspaces().list().size() == 1
        && cluster.kv().range(all.build()).getCount() == 0
        && cluster.lease().list().getLeasesCount() == 0;
  }
}
