package io.concordkv.node.maintenance;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import io.concordkv.node.requests.KeyspaceReads;
import io.concordkv.node.requests.LinearizableReads;
import io.concordkv.node.shard.OmittedData;
import io.concordkv.node.shard.ShardStateMachine;

/// Starts a snapshot only when the local state has all data that its caller expects. On the loop.
record SnapshotAdmission(ShardStateMachine shard, LinearizableReads reads, KeyspaceReads keys) {
  /// Runs `start` at a position with every write that was acknowledged before now, as a
  /// linearizable read of all keys does, or fails `request`.
  void admit(SnapshotScope scope, Reply<?> request, Runnable start) {
    if (scope.serializable()) {
      admitKeyspace(scope, request, start);
      return;
    }
    var step = new RequestStep<>(request, _ -> {}, why -> request.failed(explain(why)));
    reads.await(
        step, () -> admitKeyspace(scope, request, () -> keys.awaitPendingWrites(step, start)));
  }

  private void admitKeyspace(SnapshotScope scope, Reply<?> request, Runnable next) {
    if (scope.selected() || OmittedData.of(shard).keyspaces().isEmpty()) {
      next.run();
    } else {
      request.failed(
          failure(
              "the cluster has several keyspaces, but a snapshot holds only one. Save all with"
                  + " `concord backup save`, or select one, as in"
                  + " `concord --keyspace=default snapshot save FILE`"));
    }
  }

  private static ConcordException explain(ConcordException why) {
    if (why.code() != ErrorCode.TIMEOUT && why.code() != ErrorCode.LOCK_TIMEOUT) {
      return why;
    }
    return failure(
        (why.code() == ErrorCode.TIMEOUT
                ? "the member reaches no quorum"
                : "a transaction over several keyspaces has not ended")
            + ", so the snapshot could lack acknowledged writes. To save the member's state"
            + " anyway, use `concord snapshot save FILE --consistency=s`");
  }

  static ConcordException failure(String cause) {
    var code = ErrorCode.SNAPSHOT_FAILED;
    return new ConcordException(code, code.message() + ": " + cause);
  }
}
