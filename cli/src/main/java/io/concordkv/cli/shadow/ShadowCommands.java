package io.concordkv.cli.shadow;

import io.concordkv.cli.command.GlobalOptions;
import io.concordkv.cli.maintenance.ClusterRootLogin;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.client.ClientOptions;
import io.concordkv.shadow.ShadowOperator;
import io.concordkv.shadow.ShadowReports;
import io.concordkv.shadow.SwitchRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Runs a keyspace beside a live etcd, switches the clients to it, and allows a rollback.
@Command(
    name = "shadow",
    description = "Replicate a running etcd with identical revisions, cut over, and roll back",
    footer = {"", "--endpoints, --keyspace and --user always mean ConcordKV."},
    subcommands = {
      StartShadowCommand.class,
      ShadowCommands.Show.class,
      SwitchShadowCommand.class,
      ShadowCommands.Abort.class,
      ShadowCommands.Reload.class,
      ReverseShadowCommand.class,
      RollbackShadowCommand.class,
      ReopenShadowCommand.class,
      ShadowCommands.Open.class,
      ShadowCommands.Acknowledge.class,
      ShadowCommands.Stop.class
    })
public final class ShadowCommands {
  abstract static class Confirmed extends ShadowClientCommand {
    @Option(names = "--yes", description = "skip the confirmation prompt")
    private boolean yes;

    @Override
    boolean hasConsent() {
      return yes;
    }
  }

  /// A command that moves the clients.
  abstract static class Moving extends Confirmed {
    @Option(
        names = "--max-pause",
        paramLabel = "30s",
        description = "abort if writes are stopped for longer (default: 30s)")
    private String maxPause = "30s";

    @Option(
        names = "--passwords-are-set",
        description = "for a rollback: confirm that you repeated all password changes in etcd")
    private boolean passwordsAreSet;

    SwitchRequest request(ShadowOperator operator) {
      var pause = GlobalOptions.duration("--max-pause", maxPause);
      if (pause.toMillis() < 1) {
        throw badArguments("--max-pause must be positive");
      }
      return new SwitchRequest(operator, pause, passwordsAreSet);
    }
  }

  @Command(name = "status", description = "Print the report; exit with 1 if there is a problem")
  static final class Show extends ShadowClientCommand {
    @Override
    ClientOptions login(ClientOptions given) {
      return ClusterRootLogin.ifNeeded(given);
    }

    @Override
    void run(ShadowOperator operator, ShadowKeyspace keyspace) {
      var status = operator.current();
      new ShadowPrinter(out(), format()).print(status);
      out().flush();
      if (!status.getProblem().isEmpty() || ShadowReports.needsAcknowledgement(status)) {
        throw new CommandFailure(ExitCode.ERROR, "the shadow has a problem");
      }
    }
  }

  @Command(
      name = "abort",
      description = "Abort an unfinished switch or rollback, and unblock writes")
  static final class Abort extends ShadowClientCommand {
    @Override
    void run(ShadowOperator operator, ShadowKeyspace keyspace) throws InterruptedException {
      operator.abort();
    }
  }

  @Command(
      name = "reload",
      description = "Load a new etcd snapshot, for example after a difference")
  static final class Reload extends ShadowClientCommand {
    @Override
    void run(ShadowOperator operator, ShadowKeyspace keyspace) {
      operator.reload();
    }
  }

  @Command(
      name = "open",
      description = "Open the copy of a shadow after a restore or a failover, once etcd is stopped")
  static final class Open extends Confirmed {
    @Override
    void run(ShadowOperator operator, ShadowKeyspace keyspace) {
      operator.openCopy();
    }
  }

  @Command(
      name = "acknowledge",
      description = "Confirm that you have handled a reported loss; the report keeps it")
  static final class Acknowledge extends Confirmed {
    @Override
    void run(ShadowOperator operator, ShadowKeyspace keyspace) {
      operator.acknowledge();
    }
  }

  @Command(
      name = "stop",
      description = "End the shadow. If the clients use etcd, the keyspace is emptied")
  static final class Stop extends Confirmed {
    @Override
    void run(ShadowOperator operator, ShadowKeyspace keyspace) {
      operator.stop();
    }
  }
}
