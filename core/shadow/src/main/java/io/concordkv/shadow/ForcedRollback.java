package io.concordkv.shadow;

import io.concordkv.proto.etcdserverpb.AlarmMember;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.proto.v1.ShadowStatus;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Returns the clients to etcd although it may lack revisions. It needs neither ConcordKV nor a
/// replicator, and may be repeated.
///
/// @param liftsFence whether the operator means the old etcd, and not the target of reverse
///   replication
public record ForcedRollback(
    ShadowOperator operator, EtcdAccess etcd, boolean liftsFence, Comparison comparison) {
  public interface Comparison {
    /// Whether the keys of both stores differ at `revision`; false if one has compacted it.
    boolean differsAt(long revision) throws InterruptedException;
  }

  public void run() throws InterruptedException {
    var host = operator.host();
    var terminal = operator.terminal();
    var calls = etcd.any();
    long cluster = calls.header().getClusterId();
    var first = ifAvailable(operator::current);
    first.ifPresent(status -> requireTarget(ShadowReports.upgraded(status), cluster));
    var fences = fences(first);
    if (!fences.isEmpty()) {
      requireLifting(fences, first.isPresent());
    }
    var earlier = RollbackMarker.all(calls);
    earlier.forEach(
        marker -> terminal.say("etcd has the record of an earlier forced rollback: " + marker));
    terminal.confirm(
        "This gives the etcd at %s to the clients, at its revision %d. They lose all later changes of the keyspace%s."
            .formatted(
                String.join(",", etcd.endpoints()),
                calls.header().getRevision(),
                first.map(status -> ", which is at revision " + status.getRevision()).orElse("")));
    long limit = first.map(status -> RollbackMarker.revision(calls, status.getReport())).orElse(0L);
    var closed =
        first.flatMap(status -> ifAvailable(() -> close(status.getReport(), cluster, limit)));
    if (closed.isEmpty() || !RollbackMarker.isSet(calls, closed.get().getReport())) {
      RollbackMarker.add(calls, host.wall(), calls.header().getRevision());
    }
    // A replicator that has missed the marker stops writing within this time.
    host.sleep(ReplicatorEpoch.TAKEOVER);
    fences(first).forEach(calls::disarm);
    if (!calls.alarms().isEmpty()) {
      throw new ShadowObstacle(
          ShadowObstacle.Outcome.UNKNOWN,
          "the rollback has begun: any fence is lifted, and the keyspace may be closed. But etcd has an alarm of its own, and may reject writes. See `etcdctl alarm list`, remove its cause, and repeat this command, which then lists the lost revisions");
    }
    if (closed.isPresent()
        && comparison.differsAt(closed.get().getReport().getSwitchedRevision())) {
      terminal.say("etcd has another history than the keyspace, so it may lack any revision.");
      closed = Optional.of(close(closed.get().getReport(), cluster, 1));
    }
    terminal.say(
        closed.isPresent()
            ? "The keyspace is closed. The last revision known to be copied is %d."
                .formatted(closed.get().getReport().getSwitchedRevision())
            : "etcd is at revision %d. That is the last copied revision, unless clients have written to etcd."
                .formatted(calls.header().getRevision()));
    terminal.say(
        "No replicator writes to this etcd or renews its leases. Point the clients to it now, and stop any other etcd.");
    ShadowOperator.requireCleanReturn(
        closed.orElseThrow(() ->
            ShadowObstacle.incomplete(
                "the keyspace is not closed, and may have later revisions. Keep clients away from ConcordKV, and repeat this command when it runs again")));
  }

  /// Only the report has the ids that tell a fence from the alarm of a removed member.
  private List<AlarmMember> fences(Optional<ShadowStatus> status) {
    return status
        .map(ShadowReports::upgraded)
        .map(report ->
            Stream.of(report.getId(), report.getOldEtcd().getFence())
                .distinct()
                .flatMap(shadow -> EtcdFence.active(etcd.any(), shadow).stream())
                .toList())
        .orElseGet(() -> EtcdFence.possible(etcd.any()));
  }

  private void requireLifting(List<AlarmMember> fences, boolean certain) {
    var found =
        certain
            ? "this etcd is fenced, so it lacks all writes since the switch"
            : "the alarm CORRUPT of %s is a fence, unless that is the ID of a removed member. If this etcd is fenced, it lacks all writes since the switch"
                .formatted(
                    fences.stream()
                        .map(alarm -> Long.toHexString(alarm.getMemberID()))
                        .distinct()
                        .collect(Collectors.joining(", ")));
    if (!liftsFence) {
      throw ShadowObstacle.unchanged(
          found + ". Give the etcd of `concord shadow reverse`, or add --lift-fence to lose them");
    } else if (!certain) {
      operator.terminal().say("Warning: " + found + ". This command disarms the alarm.");
    }
  }

  private Optional<ShadowStatus> ifAvailable(Supplier<ShadowStatus> call) {
    try {
      return Optional.of(call.get());
    } catch (RuntimeException failure) {
      if (operator.keyspace().classify(failure) != ShadowStore.Failure.UNAVAILABLE) {
        throw failure;
      }
      operator.terminal().say("ConcordKV does not respond: " + operator.host().describe(failure));
      return Optional.empty();
    }
  }

  /// During reverse replication, the old etcd must be an explicit choice.
  private void requireTarget(ShadowReport report, long cluster) {
    if (!ShadowReports.hasClients(report) && !ShadowReports.hasReturned(report)) {
      throw ShadowObstacle.unchanged(
          "the clients still use etcd. `concord shadow abort` ends an unfinished switch");
    }
    boolean old = ShadowReports.hasClients(report) && cluster == report.getOldEtcd().getCluster();
    if (cluster != report.getEtcdCluster()
        && !(old && (liftsFence || RollbackMarker.isSet(etcd.any(), report)))) {
      throw ShadowObstacle.unchanged(
          "--etcd names another cluster than the etcd of this keyspace, at "
              + String.join(",", report.getEtcdEndpointsList()));
    }
  }

  /// It always writes, which defeats a concurrent [KeyspaceReopening].
  private ShadowStatus close(ShadowReport confirmed, long cluster, long limit) {
    return operator
        .keyspace()
        .update(edit -> {
          ShadowOperator.requireSame(edit.continues(confirmed));
          edit.report.setAttempt(edit.report.getAttempt() + 1);
          ShadowOperator.requireSame(edit.force(cluster, limit, operator.host().millis()));
          edit.report.clearEtcdEndpoints().addAllEtcdEndpoints(etcd.endpoints());
          return true;
        });
  }
}
