package io.concordkv.cli.shadow;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.cli.source.RevisionReads;
import io.concordkv.client.ClientException;
import io.concordkv.member.print.ShownText;
import io.concordkv.shadow.ForcedRollback;
import io.concordkv.shadow.ShadowOperator;
import io.concordkv.shadow.ShadowStore;
import java.util.concurrent.atomic.AtomicBoolean;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "rollback",
    description = {
      "Return to etcd: close the keyspace, and wait until reverse replication has copied its last revision",
      "With --force and --etcd, it works without ConcordKV, and may lose the last writes."
    })
final class RollbackShadowCommand extends ShadowCommands.Moving {
  @Mixin private final EtcdOptions etcdOptions = new EtcdOptions();

  @Option(
      names = "--force",
      description = "return to the etcd at --etcd even if it lacks revisions")
  private boolean force;

  @Option(
      names = "--lift-fence",
      description =
          "with --force: return to the old, fenced etcd, and lose all writes since the switch")
  private boolean liftFence;

  private boolean comparisonSkipped;

  @Override
  void run(ShadowOperator operator, ShadowKeyspace keyspace) throws InterruptedException {
    if (force) {
      try (var etcd = new EtcdCluster(etcdOptions.client(session()));
          var access = new EtcdConnections(etcd)) {
        var _ = ReplicatorCommand.identify(etcd);
        new ForcedRollback(
                operator, access, liftFence, revision -> differ(etcd, keyspace, revision))
            .run();
      }
      if (comparisonSkipped) {
        throw new CommandFailure(
            ExitCode.NOT_READY,
            "the keys were not compared. etcd has all revisions, unless it was restored from an older copy and then written to. Rule that out before `concord shadow stop`");
      }
    } else if (etcdOptions.isGiven() || liftFence) {
      throw badArguments(
          "--etcd and --lift-fence are only for --force. Without it, the replicator of `concord shadow reverse` calls etcd");
    } else {
      rollBack(operator);
    }
  }

  private boolean differ(EtcdCluster etcd, ShadowKeyspace keyspace, long revision)
      throws InterruptedException {
    var found = new AtomicBoolean();
    try {
      new ResponseComparison(etcd, keyspace, _ -> found.set(true)).compareAll(() -> revision);
    } catch (RevisionReads.Compacted compacted) {
      comparisonSkipped = true;
      say("The keys were not compared, because revision " + revision + " is compacted.");
    }
    return found.get();
  }

  private void rollBack(ShadowOperator operator) throws InterruptedException {
    try {
      request(operator).rollBack();
    } catch (ClientException failure) {
      if (operator.keyspace().classify(failure) != ShadowStore.Failure.UNAVAILABLE) {
        throw failure;
      }
      throw new CommandFailure(
          ExitCode.BAD_CONNECTION,
          ShownText.of(
              failure.getMessage()
                  + ". If ConcordKV stays down, `concord shadow rollback --force --etcd=URL,...` returns without its last writes"));
    }
  }
}
