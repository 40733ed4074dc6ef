package io.concordkv.cli.backup;

import io.concordkv.backup.journal.Completion;
import io.concordkv.backup.journal.RestoreSink;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.crypt.Encryption;
import io.concordkv.base.crypt.EncryptionKey;
import io.concordkv.base.crypt.EncryptionKeys;
import io.concordkv.base.env.RealEnv;
import io.concordkv.cli.local.LocalCluster;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.copy.ClusterSink;
import io.concordkv.transport.SilentTransport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// Restores a state into a node without ports, which then is deleted. The node compares the
/// revisions of replayed records with those of the source.
final class TrialRestore {
  private TrialRestore() {}

  /// Returns the number of restored keys.
  static long run(
      Repository repository,
      RestorePoint point,
      Map<String, String> environment,
      ProgressLine progress)
      throws IOException {
    var directory =
        Files.createTempDirectory(
            Path.of(environment.getOrDefault("TMPDIR", System.getProperty("java.io.tmpdir"))),
            "concord-verify");
    try {
      if (repository.isEncrypted()) {
        Encryption.use(
            directory,
            EncryptionKeys.parse(
                EncryptionKey.of("trial", RealEnv.randomBytes(32)).line(), "memory"));
      }
      return OfRepository.<Long>await(
          directory,
          (env, reply) -> {
            var urls = List.of("http://trial:2380");
            var node =
                Node.open(
                    env,
                    NodeConfig.DEFAULT,
                    new Bootstrap("trial", "trial", new TreeMap<>(Map.of("trial", urls)), urls),
                    (_, _, _) -> new SilentTransport());
            Completion<Long> end =
                Completion.of(
                    keys -> node.stop(() -> reply.done(keys)),
                    error -> node.stop(() -> reply.failed(error)));
            var sink =
                new ClusterSink(
                    env, node.journals(), point.plan(RestoreSink.Scope.EMPTY_CLUSTER, false));
            node.defaultShard()
                .whenReady(() ->
                    RestoreBackupCommand.restore(
                        env, sink, repository, point, progress, end.after(_ -> count(node, end))));
          });
    } finally {
      LocalCluster.deleteTree(directory);
    }
  }

  private static void count(Node node, Completion<Long> reply) {
    var states = node.hosted().stream().map(HostedShard::stateMachine).toList();
    if (states.stream()
        .flatMap(each -> each.notices().alarms().stream())
        .anyMatch(alarm -> alarm.type() == Alarm.CORRUPT)) {
      reply.failed(
          new ConcordException(
              ErrorCode.BACKUP_DAMAGED,
              "the replayed changes got other revisions than in the source. Save a new backup"));
    } else {
      reply.done(
          states.stream().mapToLong(each -> each.store().count(Span.prefix(Bytes.EMPTY))).sum());
    }
  }
}
