package io.concordkv.shadow;

import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowReport.Phase;
import io.concordkv.proto.v1.ShadowStatus;
import java.time.Duration;

/// The commands that only change the stored state, and the steps that all commands share. A command
/// may be killed at any time. It returns for exit code 0, and throws a [ShadowObstacle] otherwise.
public record ShadowOperator(ShadowHost host, ShadowStore keyspace, Terminal terminal) {
  /// After this time without a report, no replicator runs: a spare would have taken over.
  static final long SILENT_MILLIS = 15_000;

  private static final Duration POLL = Duration.ofMillis(50);
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  public interface Terminal {
    void say(String line);

    /// Throws unless the operator agrees to `effect`.
    void confirm(String effect);
  }

  /// The state of the shadow, which must exist.
  public ShadowStatus current() {
    var status = keyspace.status();
    if (status.getVersion() == 0) {
      throw new ShadowObstacle(
          "the keyspace has no shadow. Select one with --keyspace, or run `concord shadow start`");
    }
    return status;
  }

  /// The state after a short pause. It outlasts an election.
  ShadowStatus next() throws InterruptedException {
    long startNanos = host.nanos();
    while (true) {
      host.sleep(POLL);
      try {
        return keyspace.status();
      } catch (RuntimeException failure) {
        if (host.hasPassed(startNanos, PATIENCE)) {
          throw failure;
        }
      }
    }
  }

  /// Waits until the replicator has lifted the fence of an aborted switch.
  void requireLifted(ShadowStatus first) throws InterruptedException {
    long startNanos = host.nanos();
    for (var status = first; status.getReport().getPhase() == Phase.ABORTING; status = next()) {
      if (host.hasPassed(startNanos, Duration.ofMillis(SILENT_MILLIS)) || status.getOwner() == 0) {
        throw stillFenced(status.getReport());
      }
    }
  }

  private static ShadowObstacle stillFenced(ShadowReport report) {
    return new ShadowObstacle(
        ShadowObstacle.Outcome.UNKNOWN,
        "the switch is aborted, but no replicator has lifted its fence. Run `etcdctl alarm disarm` at "
            + String.join(",", report.getEtcdEndpointsList()));
  }

  public void abort() throws InterruptedException {
    var first = current();
    var status = keyspace.update(edit -> edit.abort("an operator has aborted it"));
    var report = status.getReport();
    if (report.getPhase() == Phase.SWITCHED) {
      throw ShadowObstacle.unchanged(
          "the switch is complete, and clients may have written since."
              + (report.getReversed()
                  ? " If etcd is unchanged, run `concord shadow reopen`. If it is lost, restore a `concord snapshot save` of the keyspace"
                  : " To roll back, run `concord shadow reverse`, and then `concord shadow rollback`"));
    } else if (report.getPhase() == Phase.ABORTING && first.getAgeMillis() > SILENT_MILLIS) {
      throw stillFenced(report);
    }
    requireLifted(status);
    boolean idle = first.getReport().getPhase() == report.getPhase();
    terminal.say(
        (idle ? "No switch is in progress." : "The switch is aborted.")
            + " The clients stay with "
            + (report.getReversed() ? "the keyspace." : "etcd."));
  }

  public void reload() {
    var _ =
        keyspace.update(edit -> {
          if (edit.report.getReversed() || edit.before.getVersion() == 0) {
            throw ShadowObstacle.unchanged("the keyspace does not follow an etcd");
          } else if (edit.phase() != Phase.FOLLOWING && edit.phase() != Phase.LOADING) {
            throw ShadowObstacle.unchanged(
                "the shadow is " + ShadowReports.phase(edit.before.getReport()));
          }
          return edit.reload("");
        });
    terminal.say(
        "The replicator loads a new snapshot. `concord shadow status` shows the progress.");
  }

  public void acknowledge() {
    var first = current();
    var doubts = ShadowReports.doubts(first);
    if (!ShadowReports.needsAcknowledgement(first)) {
      terminal.say("There is nothing to acknowledge.");
      return;
    }
    terminal.confirm("This confirms that you have handled the following: " + doubts + ".");
    var _ =
        keyspace.update(edit -> {
          requireSame(edit.continues(first.getReport()));
          edit.report.setAcknowledged(doubts);
          return true;
        });
    terminal.say("Acknowledged, and kept in the report: " + doubts + ".");
  }

  /// Opens the restored or promoted copy of a shadow.
  public void openCopy() {
    var first = current();
    if (!ShadowReports.isCopy(first)) {
      throw ShadowObstacle.unchanged(
          "the keyspace is no copy of a shadow. A shadow opens with `concord shadow switch`, and after a rollback with `concord shadow reopen`");
    }
    terminal.confirm(
        "This opens the keyspace at revision %d. It lacks all later changes of etcd, and some keys if the shadow was loading a snapshot. Stop etcd first, or both stores accept writes."
            .formatted(first.getRevision()));
    var _ =
        keyspace.update(edit -> {
          requireSame(edit.openCopy());
          return true;
        });
    terminal.say("The keyspace is open.");
  }

  public void stop() {
    var first = current();
    var report = first.getReport();
    boolean discards = !first.getMode().equals(ShadowMode.OPEN.name());
    var doubts = ShadowReports.doubts(first);
    if (ShadowReports.isSwitching(report)) {
      throw ShadowObstacle.unchanged("a switch is in progress. `concord shadow abort` ends it");
    } else if (ShadowReports.hasUncopiedRevisions(first)
        && ShadowReports.needsAcknowledgement(first)) {
      throw ShadowObstacle.unchanged(doubts + ". Save them, and run `concord shadow acknowledge`");
    } else if (report.getLossesCount() > 0 && ShadowReports.needsAcknowledgement(first)) {
      throw ShadowObstacle.unchanged(
          doubts + ". A stop deletes this record, so run `concord shadow acknowledge` first");
    }
    if (!doubts.isEmpty()) {
      terminal.say("Warning: " + doubts + ".");
    }
    if (report.getRunningMembersCount() > 0) {
      terminal.say(
          "Warning: the old etcd "
              + ShadowReports.oldEtcd(first)
              + ". No replicator will check its fence.");
    }
    terminal.confirm(
        discards
            ? "This deletes all %d keys of the keyspace, which then accepts clients again. etcd is not changed."
                .formatted(first.getKeys())
            : "This deletes the report, and a rollback is no longer possible. The keyspace and etcd are not changed.");
    long owner = ReplicatorEpoch.newOwner(host);
    var _ =
        keyspace.update(edit -> {
          // The consent was for the store that the clients used then.
          requireSame(
              edit.continues(report)
                  && edit.isOpen() != discards
                  && ShadowReports.doubts(edit.before).equals(doubts));
          requireSame(edit.stop(owner));
          return true;
        });
    if (discards) {
      var _ = keyspace.apply(new ShadowCommand.Clear(owner));
      var _ = keyspace.update(edit -> edit.endStop(owner));
    }
    terminal.say(
        "The shadow has ended." + (discards ? " The keyspace has no keys; its users stay." : ""));
    if (report.getPhase() == Phase.ABORTING) {
      throw stillFenced(report);
    }
  }

  static void requireSame(boolean same) {
    if (!same) {
      throw ShadowObstacle.unchanged("the shadow has changed meanwhile");
    }
  }

  static void requireNoDoubt(ShadowStatus status) {
    var doubts = ShadowReports.doubts(status);
    if (!doubts.isEmpty()) {
      throw ShadowObstacle.incomplete(
          ShadowReports.needsAcknowledgement(status) ? doubts : "as acknowledged, " + doubts);
    }
  }

  /// After a rollback, no replicator observes the old etcd.
  static void requireCleanReturn(ShadowStatus status) {
    var report = status.getReport();
    if (report.getRunningMembersCount() > 0 && !report.getOldEtcd().getStopped()) {
      var doubts = ShadowReports.doubts(status);
      throw ShadowObstacle.incomplete(
          "the old etcd %s, and no replicator checks its fence any more: stop it%s"
              .formatted(
                  ShadowReports.oldEtcd(status), doubts.isEmpty() ? "" : ". Also, " + doubts));
    }
    requireNoDoubt(status);
  }
}
