package io.concordkv.edge.health;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.EtcdStore;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.NodeStatus;
import io.concordkv.node.api.Reply;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.MemberType;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/// The health of a replica on this member.
public final class StoreHealth implements KeyspaceHealth {
  private static final int MAX_PARTS = 64;

  /// The errors of a healthy member whose clients belong to another store at present.
  private static final Set<String> SERVED_ELSEWHERE =
      Set.of(
          ErrorCode.NOT_PRIMARY.message(),
          ErrorCode.KEYSPACE_IS_SHADOW.message(),
          ErrorCode.COPY_OF_SHADOW.message(),
          ErrorCode.SHADOW_LOADING.message(),
          ErrorCode.RETURNED_TO_ETCD.message());

  private final EtcdStore store;

  public StoreHealth(EtcdStore store) {
    this.store = store;
  }

  @Override
  public void check(String name, Consumer<String> then) {
    var parts = List.of(name.split(",", MAX_PARTS));
    store.status(
        StoreHealth.<Answer<NodeStatus>>reply(
            answer -> check(parts.getFirst(), parts, answer.value(), then), then));
  }

  private void check(String name, List<String> excluded, NodeStatus status, Consumer<String> then) {
    switch (name) {
      case HEALTH -> health(false, excluded, status, then);
      case SERIALIZABLE_HEALTH -> health(true, excluded, status, then);
      case SERIALIZABLE_READ -> read(true, status, then);
      case LINEARIZABLE_READ -> read(false, status, then);
      case PRIMARY -> read(false, then);
      case NON_LEARNER ->
          then.accept(status.memberType() == MemberType.LEARNER ? "not supported for learner" : "");
      case DISK_SPACE -> then.accept(Objects.toString(status.space(), ""));
      case DATA_CORRUPTION -> then.accept(corruption(status));
      default -> then.accept("unknown check");
    }
  }

  private void health(
      boolean serializable, List<String> excluded, NodeStatus status, Consumer<String> then) {
    var alarm =
        status.alarms().stream().filter(each -> !excluded.contains(each.typeName())).findFirst();
    if (alarm.isPresent()) {
      then.accept("ALARM " + name(alarm.get()));
    } else if (status.isDiskFull() && !excluded.contains("NOSPACE")) {
      then.accept("ALARM NOSPACE");
    } else if (!serializable && status.stall() != null) {
      then.accept(String.valueOf(status.stall()));
    } else if (!serializable && status.leader() == 0) {
      then.accept("RAFT NO LEADER");
    } else {
      read(
          serializable,
          status,
          error -> then.accept(error.isEmpty() ? "" : "RANGE ERROR:" + error));
    }
  }

  private static String name(Alarm alarm) {
    return switch (alarm.type()) {
      case Alarm.NO_SPACE, Alarm.CORRUPT -> alarm.typeName();
      default -> "UNKNOWN";
    };
  }

  /// A node with damage that it cannot repair stops. A node that responds is still repairing it.
  private static String corruption(NodeStatus status) {
    return status.alarms().stream().anyMatch(alarm -> alarm.type() == Alarm.CORRUPT)
        ? "alarm activated: CORRUPT"
        : String.join("; ", status.damages());
  }

  /// Reads at most one key and reports the error, if any. A witness stores no data: it passes the
  /// serializable read always, and the linearizable read while it has no errors to report.
  private void read(boolean serializable, NodeStatus status, Consumer<String> then) {
    if (!serializable && status.stall() != null) {
      // A restart does not help, and may destroy the last copy. So the probes for liveness pass.
      then.accept(String.valueOf(status.stall()));
      return;
    } else if (status.memberType() == MemberType.WITNESS) {
      then.accept(serializable ? "" : String.join("; ", status.errors()));
      return;
    } else if (status.loading()) {
      // A restart would only begin the load again. So the probes for liveness pass.
      then.accept(serializable ? "" : "the member loads a copy of the data");
      return;
    }
    read(
        serializable,
        error ->
            then.accept(
                SERVED_ELSEWHERE.contains(error) && (serializable || status.leader() != 0)
                    ? ""
                    : error));
  }

  private void read(boolean serializable, Consumer<String> then) {
    store.range(
        RangeQuery.of(Span.of(Bytes.of("\0"))).limit(1),
        serializable,
        StoreHealth.<Answer<Result.Ranged>>reply(_ -> then.accept(""), then));
  }

  private static <T> Reply<T> reply(Consumer<T> done, Consumer<String> failed) {
    // Probes have no user. They report whether reads work, never what is stored.
    return Reply.ofCluster(done, error -> failed.accept(error.code().message()));
  }
}
