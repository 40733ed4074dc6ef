package io.concordkv.sim.split;

import io.concordkv.base.ByteWriter;
import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.transaction.CommitOutcome;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.sim.violation.Violation;
import io.concordkv.txn.Priority;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// A commit that creates three keys without a condition. It is sent again later, even after its
/// answer, so it often reaches the half of a former coordinator.
final class RepeatedCommit {
  private final GrowingKeyspace keyspace;
  private final List<Bytes> keys;
  private CommitRequest request;
  private boolean acknowledged;

  RepeatedCommit(GrowingKeyspace keyspace, int keyspaceId, long number) {
    this.keyspace = keyspace;
    keys = Stream.of("a", "bb", "ccc").map(name -> Bytes.of("commit/" + number + name)).toList();
    var writes = keys.stream().<Operation>map(key -> GrowingKeyspace.put(key, 0)).toList();
    var part = new CommitRequest.Part(keyspaceId, Principal.CLUSTER, List.of(), List.of(), writes);
    request =
        new CommitRequest(
            List.of(part),
            Priority.NORMAL,
            null,
            new ByteWriter().u64(-1).u64(number).finish(),
            false,
            1500);
  }

  void send(int times) {
    var node = keyspace.someNode();
    if (node == null || times == 0) {
      return;
    }
    Runnable again = () -> keyspace.later(2000, () -> send(times - 1));
    node.transactions()
        .commit(
            request,
            keyspace.once(
                outcome -> {
                  acknowledged |= outcome instanceof CommitOutcome.Committed;
                  again.run();
                },
                again));
    request = request.sentAgain();
  }

  boolean isAcknowledged() {
    return acknowledged;
  }

  /// @param versions those of all keys at one point in time
  /// @param required whether the commit was acknowledged before
  void judge(Map<Bytes, Long> versions, boolean required, String check) {
    var found = keys.stream().map(key -> versions.getOrDefault(key, 0L)).distinct().toList();
    Violation.unless(
        found.equals(List.of(1L)) || (!required && found.equals(List.of(0L))),
        check,
        () -> "%s have the versions %s; acknowledged: %s".formatted(keys, found, required));
  }
}
