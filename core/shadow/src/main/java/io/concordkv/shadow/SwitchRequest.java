package io.concordkv.shadow;

import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.proto.v1.ShadowStatus;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The commands `switch` and `rollback`. They ask the replicator to move the clients, and print its
/// progress. Repeating one never moves the clients in the other direction.
public final class SwitchRequest {
  private static final Duration DEFAULT_WAIT = Duration.ofMinutes(10);
  private static final Duration POLL = Duration.ofMillis(200);

  private final ShadowOperator operator;
  private final ShadowHost host;
  private final ShadowOperator.Terminal terminal;
  private final Duration maxPause;
  private final boolean passwordsAreSet;

  public SwitchRequest(ShadowOperator operator, Duration maxPause, boolean passwordsAreSet) {
    this.operator = operator;
    this.maxPause = maxPause;
    this.passwordsAreSet = passwordsAreSet;
    host = operator.host();
    terminal = operator.terminal();
  }

  /// Moves the clients from etcd to the keyspace. Fails once reverse replication has started.
  ///
  /// @param wait how long to wait for the old etcd to stop, or null if the command has no such
  ///   option
  /// @param probe identifies the server at an address, from the machine of the command
  public void switchOver(@Nullable Duration wait, Function<String, EtcdAccess.Sighting> probe)
      throws InterruptedException {
    var first = operator.current();
    var report = first.getReport();
    if (report.getReversed()) {
      throw repetition(first);
    }
    var status = execute(first);
    announce("The keyspace is open", status.getReport());
    status =
        ShadowReports.isOver(report)
            ? recheck(status, probe)
            : awaitStop(status, wait == null ? DEFAULT_WAIT : wait);
    requireComplete(status, report);
    terminal.say("The old etcd " + ShadowReports.oldEtcd(status) + ". The switch is complete.");
  }

  private static ShadowObstacle repetition(ShadowStatus status) {
    if (!ShadowReports.hasClients(status.getReport())) {
      return ShadowObstacle.unchanged(
          "the clients have returned to etcd. `concord shadow reopen` undoes that while etcd is unchanged");
    }
    var old = ShadowReports.oldEtcd(status);
    return ShadowObstacle.unchanged(
        "the clients have already switched to the keyspace%s. `concord shadow status` shows what is left to do. To return to etcd, run `concord shadow rollback`"
            .formatted(old.isEmpty() ? "" : ", and the old etcd " + old));
  }

  public void rollBack() throws InterruptedException {
    var first = operator.current();
    if (!first.getReport().getReversed()) {
      throw ShadowObstacle.unchanged(
          ShadowReports.hasClients(first.getReport())
              ? "no etcd follows the keyspace: run `concord shadow reverse` first"
              : "the clients still use etcd. `concord shadow abort` ends an unfinished switch");
    }
    var status = execute(first);
    if (status.getReport().getForced()) {
      throw ShadowObstacle.incomplete(
          "a forced rollback has closed the keyspace. Repeat `concord shadow rollback --force` for its result");
    }
    announce("etcd has all data", status.getReport());
    terminal.say("Point the clients to etcd now, and close their connections to the keyspace.");
    ShadowOperator.requireCleanReturn(status);
  }

  private void announce(String result, ShadowReport report) {
    terminal.say(
        "%s at revision %d. Writes were stopped for %d ms."
            .formatted(result, report.getSwitchedRevision(), report.getPauseMillis()));
  }

  /// Writes only a real change, because every update counts as a heartbeat of the replicator.
  private ShadowStatus store(ShadowReport shadow, Consumer<ShadowReport.Builder> change) {
    return operator
        .keyspace()
        .update(edit -> {
          var before = edit.report.build();
          change.accept(edit.report);
          return isSame(before, shadow) && !edit.report.build().equals(before);
        });
  }

  private static boolean isSame(ShadowReport a, ShadowReport b) {
    return ShadowReports.isSameShadow(a, b) && a.getReversed() == b.getReversed();
  }

  /// Requests the switch unless it has begun. Returns the state after it.
  private ShadowStatus execute(ShadowStatus first) throws InterruptedException {
    var report = first.getReport();
    boolean begun = report.getPhase() == Phase.SWITCHED || ShadowReports.isSwitching(report);
    if (!begun) {
      requireReady(first);
      ShadowReports.warnings(report).forEach(each -> terminal.say("Warning: " + each + "."));
      if (!report.getReversed() && first.getAuthEnabled() && !first.getCopiesUsers()) {
        terminal.say(
            "The keyspace has its own users. Clients of etcd without one will be denied access.");
      }
      terminal.confirm(effect(report));
    }
    try {
      return follow(report, begun ? operator.current() : request(report));
    } catch (ShadowObstacle known) {
      throw known;
    } catch (RuntimeException silent) {
      throw new ShadowObstacle(
          ShadowObstacle.Outcome.UNKNOWN,
          "the result of the switch is unknown, and writes may be stopped: %s. Run `concord shadow status` when ConcordKV responds again. The replicator logs its steps"
              .formatted(silent.getMessage()));
    }
  }

  private static String effect(ShadowReport report) {
    return (report.getReversed()
            ? "This closes the keyspace for all its clients. They must then use the etcd at %s."
            : "This stops all writes of the etcd at %s, with its alarm CORRUPT. Its clients must then use the keyspace.")
        .formatted(String.join(",", report.getEtcdEndpointsList()));
  }

  private static void requireReady(ShadowStatus status) {
    var report = status.getReport();
    if (status.getAgeMillis() > ShadowOperator.SILENT_MILLIS || status.getOwner() == 0) {
      throw ShadowObstacle.unchanged(
          "no replicator runs. Start `concord shadow %s`"
              .formatted(report.getReversed() ? "reverse" : "start"));
    } else if (report.getOpenDifferences() > 0 || status.getDiffersAt() != 0) {
      throw ShadowObstacle.unchanged("the keyspace and etcd differ. See `concord shadow status`");
    } else if (report.getPhase() != Phase.FOLLOWING) {
      throw ShadowObstacle.unchanged("the shadow is " + ShadowReports.phase(report));
    }
  }

  /// The consent is for the shadow in `confirmed`.
  private ShadowStatus request(ShadowReport confirmed) {
    return operator
        .keyspace()
        .update(edit -> {
          ShadowOperator.requireSame(
              isSame(edit.before.getReport(), confirmed)
                  && (edit.phase() == Phase.FOLLOWING
                      || edit.report.getAttempt() != confirmed.getAttempt()));
          return edit.request(maxPause, passwordsAreSet);
        });
  }

  private ShadowStatus follow(ShadowReport shadow, ShadowStatus first) throws InterruptedException {
    Phase told = null;
    for (var status = first; ; status = operator.next()) {
      var report = status.getReport();
      if (!isSame(report, shadow)) {
        throw new ShadowObstacle(
            ShadowObstacle.Outcome.UNKNOWN,
            "another command has replaced the shadow. See `concord shadow status`");
      } else if (report.getPhase() == Phase.SWITCHED) {
        return status;
      } else if (!ShadowReports.isSwitching(report)) {
        operator.requireLifted(status);
        throw new ShadowObstacle(
            "the switch is aborted, and the clients stay with %s: %s"
                .formatted(
                    report.getReversed() ? "the keyspace" : "etcd", report.getAbortReason()));
      } else if (status.getAgeMillis() > ShadowOperator.SILENT_MILLIS) {
        throw new ShadowObstacle(
            ShadowObstacle.Outcome.UNKNOWN,
            "the replicator has stopped while the shadow is %s. Start it again, or run `concord shadow abort`"
                .formatted(ShadowReports.phase(report)));
      } else if (report.getPhase() != told) {
        told = report.getPhase();
        terminal.say(
            told == Phase.COMPARING
                ? "Comparing all keys. Clients can still write."
                : "Writes are stopped.");
      }
    }
  }

  /// The quiet period after a stop does not count against `patience`. A loss ends the wait.
  private ShadowStatus awaitStop(ShadowStatus first, Duration patience)
      throws InterruptedException {
    long startNanos = host.nanos();
    terminal.say("Point the clients to the keyspace now, and stop all members of etcd.");
    var status = first;
    while (isSame(status.getReport(), first.getReport())
        && status.getReport().getRunningMembersCount() > 0
        && status.getReport().getLossesCount() == 0
        && status.getAgeMillis() <= ShadowOperator.SILENT_MILLIS
        && !host.hasPassed(
            startNanos,
            status.getReport().getOldEtcd().getStopped()
                ? patience.plus(OldMembers.QUIET.multipliedBy(2))
                : patience)) {
      host.sleep(POLL);
      status = operator.next();
    }
    return status;
  }

  /// The replicator has ended, so its result may be outdated.
  private ShadowStatus recheck(ShadowStatus status, Function<String, EtcdAccess.Sighting> probe)
      throws InterruptedException {
    var report = ShadowReports.upgraded(status);
    var old = report.getOldEtcd();
    var open =
        host.map(report.getMemberAddressesList(), probe).stream()
            .filter(each -> !each.excludes(old.getCluster()))
            .toList();
    var addresses = open.stream().map(EtcdAccess.Sighting::address).toList();
    if (open.stream().anyMatch(each -> each.shows(old.getCluster()))) {
      return store(
          report,
          next ->
              next.clearRunningMembers()
                  .addAllRunningMembers(addresses)
                  .getOldEtcdBuilder()
                  .setStopped(false)
                  .setUnverified(true));
    }
    ShadowOperator.requireNoDoubt(status);
    if (!open.isEmpty() && !OldMembers.hasJustStopped(old, host)) {
      throw ShadowObstacle.incomplete(
          "the keyspace is open, and the old etcd %s. This command cannot tell what runs at %s now: `concord shadow start` checks again"
              .formatted(ShadowReports.oldEtcd(status), String.join(", ", addresses)));
    }
    return status;
  }

  private static void requireComplete(ShadowStatus status, ShadowReport shadow) {
    var report = ShadowReports.upgraded(status);
    if (ShadowReports.hasReturned(report)) {
      throw new ShadowObstacle(
          "another command has rolled the switch back, so the clients must use etcd");
    } else if (report.getReversed()) {
      // A rollback may have been forced, which the keyspace learns later.
      throw ShadowObstacle.incomplete(
          "the replicator of `concord shadow reverse` continues the check of the old etcd. See `concord shadow status`");
    } else if (!isSame(report, shadow)) {
      throw ShadowObstacle.incomplete(
          "another command has ended the check of etcd. Make sure that it has stopped");
    }
    ShadowOperator.requireNoDoubt(status);
    if (report.getRunningMembersCount() > 0) {
      throw ShadowObstacle.incomplete(
          "the keyspace is open, but etcd %s. A running etcd serves stale reads, and renews leases. Stop it, and repeat this command unchanged while the replicator runs"
              .formatted(ShadowReports.oldEtcd(status)));
    }
  }
}
