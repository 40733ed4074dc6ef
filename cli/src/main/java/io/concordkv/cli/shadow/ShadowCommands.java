package io.concordkv.cli.shadow;

import io.concordkv.cli.command.ClientCommand;
import io.concordkv.cli.maintenance.ClusterRootLogin;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.print.ShownText;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.proto.v1.ShadowStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Runs a keyspace beside a live etcd, switches the clients to it, and keeps a way back.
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
      ShadowCommands.Stop.class
    })
public final class ShadowCommands {
  /// After this time without a report, no follower runs: a spare would have taken over.
  static final long SILENT_MILLIS = 15_000;

  /// A command for a keyspace that has a shadow.
  abstract static class OfShadow extends ClientCommand {
    private static final Duration POLL = Duration.ofMillis(50);
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    abstract void run(ShadowKeyspace keyspace, ShadowStatus status)
        throws IOException, InterruptedException;

    @Override
    public void run() throws IOException, InterruptedException {
      refuse(OutputFormat.FIELDS);
      try (var keyspace = new ShadowKeyspace(login(options().client(session())))) {
        var status = first(keyspace);
        if (status.getVersion() == 0) {
          throw new CommandFailure(
              ExitCode.ERROR,
              "the keyspace has no shadow. Select one with --keyspace, or run `concord shadow start`");
        }
        run(keyspace, status);
      }
    }

    ClientOptions login(ClientOptions given) {
      return given;
    }

    private static ShadowStatus first(ShadowKeyspace keyspace) {
      try {
        return keyspace.status();
      } catch (ClientException.Rejected rejected) {
        if (!ShadowKeyspace.isAboutLogin(rejected)) {
          throw rejected;
        }
        throw new CommandFailure(
            ExitCode.ERROR,
            rejected.getMessage()
                + ". This needs the root of the keyspace. If the shadow has the users of etcd, give --user=root:PASSWORD of etcd");
      }
    }

    void say(String line) {
      out().line(ShownText.of(line));
      out().flush();
    }

    /// The state after a short pause. It outlasts an election.
    static ShadowStatus next(ShadowKeyspace keyspace) throws InterruptedException {
      long endNanos = System.nanoTime() + PATIENCE.toNanos();
      while (true) {
        Thread.sleep(POLL);
        try {
          return keyspace.status();
        } catch (ClientException failure) {
          if (endNanos - System.nanoTime() < 0) {
            throw failure;
          }
        }
      }
    }

    /// Waits until the follower has lifted the fence of an aborted switch.
    static void requireLifted(ShadowKeyspace keyspace, ShadowStatus first)
        throws InterruptedException {
      long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(SILENT_MILLIS);
      for (var status = first;
          status.getReport().getPhase() == Phase.ABORTING;
          status = next(keyspace)) {
        if (endNanos - System.nanoTime() < 0 || status.getOwner() == 0) {
          throw stillFenced(status.getReport());
        }
      }
    }

    static CommandFailure stillFenced(ShadowReport report) {
      return new CommandFailure(
          ExitCode.INTERRUPTED,
          "the switch is aborted, but no follower has lifted its fence. Run `etcdctl alarm disarm` at "
              + ShownText.of(String.join(",", report.getEtcdEndpointsList())));
    }

    static CommandFailure notReady(String text) {
      return new CommandFailure(ExitCode.NOT_READY, ShownText.of(text));
    }

    static CommandFailure refusal(String text) {
      return new CommandFailure(ExitCode.ERROR, "nothing was changed: " + text);
    }
  }

  abstract static class Confirmed extends OfShadow {
    @Option(names = "--yes", description = "skip the confirmation prompt")
    private boolean yes;

    void confirm(String effect) throws IOException {
      if (!yes) {
        requireConsent(effect);
      }
    }
  }

  @Command(name = "status", description = "Print the report; exit with 1 if there is a problem")
  static final class Show extends OfShadow {
    @Override
    ClientOptions login(ClientOptions given) {
      return ClusterRootLogin.ifNeeded(given);
    }

    @Override
    void run(ShadowKeyspace keyspace, ShadowStatus status) {
      new ShadowPrinter(out(), format()).print(status);
      out().flush();
      if (!status.getProblem().isEmpty()) {
        throw new CommandFailure(ExitCode.ERROR, "the shadow has a problem");
      }
    }
  }

  @Command(name = "abort", description = "Abort an unfinished switch, and unblock writes")
  static final class Abort extends OfShadow {
    @Override
    void run(ShadowKeyspace keyspace, ShadowStatus first) throws InterruptedException {
      var status =
          keyspace.update(edit ->
              ShadowFollower.isSwitching(edit.phase())
                  && ShadowSwitch.abort(edit, "an operator has aborted it"));
      var report = status.getReport();
      if (report.getPhase() == Phase.SWITCHED) {
        throw refusal(
            "the switch is complete, and clients may have written since."
                + (report.getReversed()
                    ? " If etcd is lost, restore a `concord snapshot save` of the keyspace"
                    : " To roll back, run `concord shadow reverse`"));
      }
      if (report.getPhase() == Phase.ABORTING && first.getAgeMillis() > SILENT_MILLIS) {
        throw stillFenced(report);
      }
      requireLifted(keyspace, status);
      boolean idle = first.getReport().getPhase() == report.getPhase();
      say(
          (idle ? "No switch is in progress." : "The switch is aborted.")
              + " The clients stay with "
              + (report.getReversed() ? "the keyspace." : "etcd."));
    }
  }

  @Command(
      name = "reload",
      description = "Load a new etcd snapshot, for example after a difference")
  static final class Reload extends OfShadow {
    @Override
    void run(ShadowKeyspace keyspace, ShadowStatus first) {
      var _ =
          keyspace.update(edit -> {
            if (edit.report.getReversed() || edit.before.getVersion() == 0) {
              throw refusal("the keyspace does not follow an etcd");
            } else if (edit.phase() != Phase.FOLLOWING && edit.phase() != Phase.LOADING) {
              throw refusal("the shadow is " + ShadowPrinter.phase(edit.before.getReport()));
            }
            edit.mode = ShadowMode.LOADING;
            edit.report.setPhase(Phase.LOADING);
            return true;
          });
      say("The follower loads a new snapshot. `concord shadow status` shows the progress.");
    }
  }

  @Command(
      name = "stop",
      description = "End the shadow. If the clients use etcd, the keyspace is emptied")
  static final class Stop extends Confirmed {
    @Override
    void run(ShadowKeyspace keyspace, ShadowStatus first) throws IOException {
      var report = first.getReport();
      boolean discards = !first.getMode().equals(ShadowMode.OPEN.name());
      requireIdle(report.getPhase());
      confirm(
          discards
              ? "This deletes all %d keys of the keyspace, which then accepts clients again. etcd is not changed."
                  .formatted(first.getKeys())
              : "This deletes the report, and a rollback is no longer possible. The keyspace and etcd are not changed.");
      long owner = FollowerTerm.newOwner();
      var _ =
          keyspace.update(edit -> {
            requireIdle(edit.phase());
            // The consent was for the store that the clients used then.
            if ((edit.mode == ShadowMode.OPEN) == discards) {
              throw refusal("the shadow has changed meanwhile");
            }
            edit.ends = !discards;
            edit.mode = discards ? ShadowMode.LOADING : ShadowMode.OPEN;
            edit.owner = owner;
            edit.report.setPhase(Phase.STOPPING);
            return true;
          });
      if (discards) {
        var _ = keyspace.apply(new ShadowCommand.Clear(owner));
        var _ =
            keyspace.update(edit -> {
              edit.ends = true;
              edit.mode = ShadowMode.OPEN;
              return edit.owner == owner;
            });
      }
      say("The shadow has ended." + (discards ? " The keyspace has no keys; its users stay." : ""));
      if (report.getPhase() == Phase.ABORTING) {
        throw stillFenced(report);
      }
    }

    private static void requireIdle(Phase phase) {
      if (ShadowFollower.isSwitching(phase)) {
        throw refusal("a switch is in progress. `concord shadow abort` ends it");
      }
    }
  }
}
