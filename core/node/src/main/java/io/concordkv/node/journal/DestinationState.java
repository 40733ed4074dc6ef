package io.concordkv.node.journal;

import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.journal.RestoreRequest;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.command.StoredNames;
import io.concordkv.node.command.TransactionCodec;
import io.concordkv.txn.TransactionId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The restore or the standby copy that a cluster receives. There is one at a time.
///
/// @param task counts the copies; hidden keyspaces have it in their names
/// @param job the stamp of the only job that may stage and commit
/// @param plan the plan of a restore, or null if the cluster is a standby
/// @param floor the least position after the promotion, or 0 if positions continue
/// @param committed the transactions with a record in shards that a restore leaves out
/// @param failure the reason why the copy was cancelled, or is unusable
public record DestinationState(
    Phase phase,
    long task,
    long job,
    RestoreDestination.@Nullable Plan plan,
    long floor,
    List<TransactionId> committed,
    String failure) {
  public static final DestinationState NONE =
      new DestinationState(Phase.IDLE, 0, 0, null, 0, List.of(), "");

  /// The names are stored.
  public enum Phase {
    IDLE,
    COPYING,
    /// The hidden shards of a restore are checked and protected, and `default` ends its
    /// transactions.
    DRAINING,
    /// The shards reach the cut, and their intents end. The promotion can no longer be cancelled.
    SETTLING,
    /// The shards become primaries, and the keyspaces visible.
    OPENING,
    CANCELLING
  }

  /// The next copy.
  public DestinationState begin(RestoreDestination.@Nullable Plan next) {
    return new DestinationState(Phase.COPYING, task + 1, 0, next, 0, List.of(), "");
  }

  public DestinationState withJob(long stamp) {
    return new DestinationState(phase, task, stamp, plan, floor, committed, failure);
  }

  public DestinationState in(Phase next) {
    return new DestinationState(
        next, task, job, plan, floor, next == Phase.IDLE ? List.of() : committed, failure);
  }

  public DestinationState drain(List<TransactionId> decided) {
    return new DestinationState(Phase.DRAINING, task, job, plan, floor, decided, failure);
  }

  public DestinationState settle(long leastPosition) {
    return new DestinationState(Phase.SETTLING, task, job, plan, leastPosition, committed, failure);
  }

  /// @param flaw the failure to report at the end, or empty if there is none
  public DestinationState open(String flaw) {
    return new DestinationState(Phase.OPENING, task, job, plan, floor, committed, flaw);
  }

  public DestinationState cancel(String reason) {
    return new DestinationState(Phase.CANCELLING, task, job, plan, floor, committed, reason);
  }

  /// Returns null if the copy is no restore, or if its plan was stored by format 5 or earlier.
  public @Nullable RestoreRequest request() {
    return plan == null ? null : RestoreRequest.ofPlanId(plan.id());
  }

  public boolean isRestoring() {
    return plan != null && phase != Phase.IDLE;
  }

  void write(ByteWriter out) {
    writePlan(out.text(phase.name()).varint(task).varint(job), plan);
    out.varint(floor).list(committed, TransactionCodec::writeId).text(failure);
  }

  static DestinationState read(ByteReader in) {
    return new DestinationState(
        StoredNames.read(Phase.values(), in),
        in.varint(),
        in.varint(),
        readPlan(in),
        in.varint(),
        in.list(TransactionCodec::readId),
        in.text());
  }

  public static void writePlan(ByteWriter out, RestoreDestination.@Nullable Plan plan) {
    out.flag(plan != null);
    if (plan != null) {
      out.text(plan.id()).text(plan.scope().name()).flag(plan.bump()).varint(plan.sizeBytes());
    }
  }

  public static RestoreDestination.@Nullable Plan readPlan(ByteReader in) {
    return in.flag()
        ? new RestoreDestination.Plan(
            in.text(),
            StoredNames.read(RestoreDestination.Scope.values(), in),
            in.flag(),
            in.varint())
        : null;
  }
}
