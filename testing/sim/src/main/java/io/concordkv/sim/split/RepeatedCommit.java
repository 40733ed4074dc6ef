package io.concordkv.sim.split;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.CommitKey;
import io.concordkv.node.command.WriteId;
import io.concordkv.node.transaction.CommitOutcome;
import io.concordkv.node.transaction.CommitRequest;
import io.concordkv.sim.violation.Violation;
import io.concordkv.txn.Priority;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A commit that creates three keys without a condition. It is sent again later, even after its
/// response, so it often reaches the half of a former coordinator.
final class RepeatedCommit {
  private final GrowingKeyspace keyspace;
  private final List<Bytes> keys;
  private final CommitKey.@Nullable Claim claim;
  private CommitRequest request;
  private boolean acknowledged;

  /// @param resends whether every second one is a block with a chosen key
  RepeatedCommit(GrowingKeyspace keyspace, int keyspaceId, long number, boolean resends) {
    this.keyspace = keyspace;
    var id = new WriteId(-1, number);
    claim =
        resends && number % 2 == 1
            ? new CommitKey.Claim(
                id,
                keyspaceId,
                keyspace.chance.nextInt(1 << 16),
                true,
                id.write(new ByteWriter()).finish())
            : null;
    keys = Stream.of("a", "bb", "ccc").map(name -> Bytes.of("commit/" + number + name)).toList();
    var writes = keys.stream().<Operation>map(key -> GrowingKeyspace.put(key, 0)).toList();
    var part = new CommitRequest.Part(keyspaceId, Principal.CLUSTER, List.of(), List.of(), writes);
    request =
        CommitRequest.withoutAge(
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
    if (claim != null) {
      // Each run of a block is a new commit.
      var random = new ByteWriter().u64(keyspace.chance.nextLong()).u64(-1).finish();
      var key = new CommitKey(random, CommitKey.BLOCK, claim).encode();
      request = CommitRequest.withoutAge(request.parts(), Priority.NORMAL, null, key, false, 1500);
    }
    Runnable again = () -> keyspace.later(2000, () -> send(times - 1));
    node.transactions()
        .commit(
            request,
            keyspace.once(
                outcome -> {
                  acknowledged |= !(outcome instanceof CommitOutcome.Failed);
                  Violation.unless(
                      !(outcome instanceof CommitOutcome.Repeated(_, var result))
                          || (claim != null && result.equals(claim.result())),
                      "keyed.same-result",
                      () -> "the block of %s has got %s".formatted(keys, outcome));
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
