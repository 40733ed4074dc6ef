package io.concordkv.cli.shadow;

import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ShownText;
import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.client.ClientException;
import io.concordkv.shadow.ForcedRollback;
import io.concordkv.shadow.ShadowOperator;
import io.concordkv.shadow.ShadowStore;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "rollback",
    description = {
      "Return to etcd: close the keyspace, and wait until the way back has its last revision",
      "With --force and --etcd, it works without ConcordKV, and may lose the last writes."
    })
final class RollbackShadowCommand extends ShadowCommands.Moving {
  @Mixin private final EtcdOptions etcdOptions = new EtcdOptions();

  @Option(
      names = "--force",
      description = "return to the etcd at --etcd even if it lacks revisions")
  private boolean force;

  @Override
  void run(ShadowOperator operator, ShadowKeyspace keyspace) throws InterruptedException {
    if (force) {
      try (var etcd = new EtcdCluster(etcdOptions.client(session()));
          var access = new EtcdConnections(etcd)) {
        var _ = FollowerCommand.identify(etcd);
        new ForcedRollback(operator, access).run();
      }
    } else if (etcdOptions.isGiven()) {
      throw badArguments(
          "--etcd is only for --force. Without it, the follower of `concord shadow reverse` calls etcd");
    } else {
      rollBack(operator);
    }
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
