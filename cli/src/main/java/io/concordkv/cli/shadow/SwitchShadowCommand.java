package io.concordkv.cli.shadow;

import io.concordkv.cli.command.GlobalOptions;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.shadow.ShadowObstacle;
import io.concordkv.shadow.ShadowOperator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "switch",
    description = {
      "Cut over: block writes to etcd, and open the keyspace",
      "Exits with 0 when the old etcd has stopped, and with 7 while it may run."
    })
final class SwitchShadowCommand extends ShadowCommands.Moving {
  @Option(
      names = "--wait",
      paramLabel = "10m",
      description = "how long to wait for the old etcd to stop (default: 10m)")
  private @Nullable String wait;

  @Override
  void run(ShadowOperator operator, ShadowKeyspace keyspace) throws InterruptedException {
    var request = request(operator);
    var patience = wait == null ? null : GlobalOptions.duration("--wait", wait);
    var status = operator.current();
    var report = status.getReport();
    if (!report.getReversed()
        && report.getPhase() == Phase.FOLLOWING
        && status.getClosed()
        && !status.getAuthEnabled()) {
      throw ShadowObstacle.unchanged(
          "the keyspace admits only the cluster's root, so the clients of etcd could not use it. Give it users with `concord keyspace alter NAME --root-password`");
    }
    try (var probes = new EtcdProbes(keyspace.options().tls())) {
      request.switchOver(patience, probes::probe);
    }
  }
}
