package io.concordkv.inspection.load;

import io.concordkv.node.journal.ClusterCopies;
import io.concordkv.node.journal.PairRole;
import io.concordkv.proto.v1.ClusterEvent;
import io.concordkv.proto.v1.ClusterEvent.Kind;
import java.time.Instant;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// The states of the whole cluster whose changes are events: its restore, its upgrade, and its role
/// as primary or standby.
///
/// @param restore the number of the latest restore, or 0 if there was none
/// @param restored words for its keyspaces and its backup, as far as they are known while it runs
/// @param failure why it was cancelled, or empty if it was not
/// @param rollbackFormat the format to which the cluster can roll back, or 0 if it cannot
record ClusterTasks(
    long restore,
    boolean restoring,
    String restored,
    String failure,
    int rollbackFormat,
    PairRole role) {
  private static final int MAX_NAMES = 10;

  /// Call it on the loop of the node.
  static ClusterTasks of(ClusterCopies copies, int rollbackFormat) {

    var destination = copies.destination();
    return new ClusterTasks(
        destination.plan() == null ? 0 : destination.task(),
        destination.isRestoring(),
        destination.isRestoring() ? describe(copies) : "",
        destination.failure(),
        rollbackFormat,
        copies.pair().role());
  }

  private static String describe(ClusterCopies copies) {
    var names =
        copies.keyspaces().values().stream()
            .limit(MAX_NAMES)
            .map(keyspace -> keyspace.name())
            .collect(Collectors.joining(", "));
    var request = copies.destination().request();
    return (names.isEmpty() ? "" : " of " + names)
        + (request == null
            ? ""
            : " as of "
                + Instant.ofEpochMilli(request.millis())
                + " from backup "
                + request.backup());
  }

  /// Reports the changes since `before`.
  void report(ClusterTasks before, Consumer<ClusterEvent.Builder> out) {
    boolean started = restore != 0 && restore != before.restore;
    if (started) {
      out.accept(event(Kind.KEYSPACE, "A restore" + restored + " has started."));
    }
    if (!restoring && (started || before.restoring)) {
      var subject = "The restore" + (started ? "" : before.restored);
      var end = failure.isEmpty() ? " has finished." : " has ended: " + failure + ".";
      out.accept(event(Kind.KEYSPACE, subject + end).setWarning(!failure.isEmpty()));
    }
    if (rollbackFormat == 0 && before.rollbackFormat != 0) {
      out.accept(
          event(
              Kind.MEMBER,
              "The upgrade is finalized. A rollback to format %d is no longer possible."
                  .formatted(before.rollbackFormat)));
    }
    if (role != before.role) {
      out.accept(
          event(
              Kind.MEMBER,
              "The cluster's replication role has changed from %s to %s."
                  .formatted(name(before.role), name(role))));
    }
  }

  private static String name(PairRole role) {
    return role.name().toLowerCase(Locale.ROOT);
  }

  private static ClusterEvent.Builder event(Kind kind, String message) {
    return ClusterEvent.newBuilder().setKind(kind).setMessage(message);
  }
}
