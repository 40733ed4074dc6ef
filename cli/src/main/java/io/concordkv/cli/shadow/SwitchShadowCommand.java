package io.concordkv.cli.shadow;

import io.concordkv.cli.command.GlobalOptions;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.ShownText;
import io.concordkv.cli.source.UserListing;
import io.concordkv.client.ClientException;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.proto.v1.ShadowStatus;
import java.io.IOException;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Requests a switch, and prints how the follower executes it. It may end at any time.
@Command(
    name = "switch",
    description = {
      "Cut over: block writes to the active store, and open its copy",
      "Exits with 0 when the old etcd has stopped, and with 7 while it may run."
    })
final class SwitchShadowCommand extends ShadowCommands.Confirmed {
  @Option(
      names = "--max-pause",
      paramLabel = "30s",
      description = "abort the switch if writes are stopped for longer (default: 30s)")
  private String maxPause = "30s";

  @Option(
      names = "--wait",
      paramLabel = "10m",
      description = "how long to wait for the old etcd to stop (default: 10m)")
  private String wait = "10m";

  @Option(
      names = "--passwords-are-set",
      description = "for a rollback: confirm that you repeated all password changes in etcd")
  private boolean passwordsAreSet;

  @Override
  void run(ShadowKeyspace keyspace, ShadowStatus first) throws IOException, InterruptedException {
    var pause = GlobalOptions.duration("--max-pause", maxPause);
    var patience = GlobalOptions.duration("--wait", wait);
    if (pause.toMillis() < 1) {
      throw badArguments("--max-pause must be positive");
    }
    var phase = first.getReport().getPhase();
    var status = first;
    if (phase != Phase.SWITCHED && !ShadowFollower.isSwitching(phase)) {
      requireReady(keyspace, first);
      if (!first.getReport().getReversed() && first.getAuthEnabled() && !first.getCopiesUsers()) {
        say("The keyspace has its own users. Clients of etcd without one will be denied access.");
      }
      confirm(effect(first.getReport()));
      status = keyspace.update(edit -> request(edit, first.getReport(), pause));
    }
    try {
      status = follow(keyspace, status);
    } catch (ClientException silent) {
      throw new CommandFailure(
          ExitCode.INTERRUPTED,
          ShownText.of(
              "the result of the switch is unknown, and writes may be stopped: %s. Run `concord shadow status` when ConcordKV responds again. The follower logs its steps"
                  .formatted(silent.getMessage())));
    }
    var report = status.getReport();
    say(
        "%s at revision %d. Writes were stopped for %d ms."
            .formatted(
                report.getReversed() ? "etcd has all data" : "The keyspace is open",
                report.getSwitchedRevision(),
                report.getPauseMillis()));
    if (report.getReversed()) {
      say("Point the clients to etcd now, and close their connections to the keyspace.");
    } else {
      awaitStop(keyspace, status, patience);
    }
  }

  private static String effect(ShadowReport report) {
    var etcd = ShownText.of(String.join(",", report.getEtcdEndpointsList()));
    return report.getReversed()
        ? "This closes the keyspace for all its clients. They must then use the etcd at "
            + etcd
            + "."
        : "This stops all writes of the etcd at %s, with its alarm CORRUPT. Its clients must then use the keyspace."
            .formatted(etcd);
  }

  private static void requireReady(ShadowKeyspace keyspace, ShadowStatus status) {
    var report = status.getReport();
    String obstacle = null;
    if (status.getAgeMillis() > ShadowCommands.SILENT_MILLIS || status.getOwner() == 0) {
      obstacle =
          "no follower runs. Start `concord shadow %s`"
              .formatted(report.getReversed() ? "reverse" : "start");
    } else if (report.getOpenDifferences() > 0 || status.getDiffersAt() != 0) {
      obstacle = "the keyspace and etcd differ. See `concord shadow status`";
    } else if (report.getPhase() != Phase.FOLLOWING) {
      obstacle = "the shadow is " + ShadowPrinter.phase(report);
    } else if (!report.getReversed()
        && status.getClosed()
        && !status.getAuthEnabled()
        && UserListing.requiresLogin(keyspace.options())) {
      obstacle =
          "the keyspace is closed, so the clients of etcd could not use it. Give it users, or open it with `concord keyspace alter`";
    }
    if (obstacle != null) {
      throw new CommandFailure(ExitCode.ERROR, "nothing was changed: " + obstacle);
    }
  }

  /// The consent is for the shadow in `confirmed`.
  private boolean request(ShadowKeyspace.Edit edit, ShadowReport confirmed, Duration pause) {
    if (edit.report.getStartedMillis() != confirmed.getStartedMillis()
        || (edit.phase() != Phase.FOLLOWING
            && edit.report.getAttempt() == confirmed.getAttempt())) {
      throw new CommandFailure(
          ExitCode.ERROR, "nothing was changed: the shadow has changed meanwhile");
    }
    boolean idle = edit.phase() == Phase.FOLLOWING;
    edit.report
        .setPhase(Phase.COMPARING)
        .setAttempt(edit.report.getAttempt() + 1)
        .setMaxPauseMillis(pause.toMillis())
        .setPasswordsAreSet(passwordsAreSet)
        .clearAbortReason();
    return idle;
  }

  /// Returns the state after the switch.
  private ShadowStatus follow(ShadowKeyspace keyspace, ShadowStatus first)
      throws InterruptedException {
    var status = first;
    Phase told = null;
    while (status.getReport().getPhase() != Phase.SWITCHED) {
      var report = status.getReport();
      if (!ShadowFollower.isSwitching(report.getPhase())) {
        requireLifted(keyspace, status);
        throw new CommandFailure(
            ExitCode.ERROR,
            ShownText.of(
                "the switch is aborted, and the clients stay with %s: %s"
                    .formatted(
                        report.getReversed() ? "the keyspace" : "etcd", report.getAbortReason())));
      } else if (status.getAgeMillis() > ShadowCommands.SILENT_MILLIS) {
        throw new CommandFailure(
            ExitCode.INTERRUPTED,
            "the follower has stopped while the shadow is %s. Start it again, or run `concord shadow abort`"
                .formatted(ShadowPrinter.phase(report)));
      } else if (report.getPhase() != told) {
        told = report.getPhase();
        say(
            told == Phase.COMPARING
                ? "Comparing all keys. Clients can still write."
                : "Writes are stopped.");
      }
      status = next(keyspace);
    }
    return status;
  }

  private void awaitStop(ShadowKeyspace keyspace, ShadowStatus first, Duration patience)
      throws InterruptedException {
    long endNanos = System.nanoTime() + patience.toNanos();
    var status = first;
    if (status.getReport().getRunningMembersCount() > 0) {
      say("Point the clients to the keyspace now, and stop all members of etcd.");
    }
    while (status.getReport().getRunningMembersCount() > 0
        && status.getAgeMillis() <= ShadowCommands.SILENT_MILLIS
        && endNanos - System.nanoTime() > 0) {
      Thread.sleep(Duration.ofMillis(200));
      status = next(keyspace);
    }
    var report = status.getReport();
    if (report.getStartedMillis() != first.getReport().getStartedMillis()) {
      throw notReady("another command has ended the check of etcd. Make sure that it has stopped");
    } else if (report.getOpenDifferences() > 0) {
      throw notReady(report.getDifferenceNotesList().getLast().getText());
    } else if (report.getRunningMembersCount() > 0) {
      throw notReady(
          "the keyspace is open, but etcd may still run at %s. It then serves stale reads, and renews leases. Stop it, and repeat this command while the follower runs"
              .formatted(String.join(", ", report.getRunningMembersList())));
    } else if (report.getUncheckedMembersCount() > 0) {
      throw notReady(
          "the keyspace is open, but no follower has seen %s stop. Make sure that etcd has stopped there, and that nobody has disarmed its alarm"
              .formatted(String.join(", ", report.getUncheckedMembersList())));
    }
    say("No member of etcd responds any more. The switch is complete.");
  }
}
