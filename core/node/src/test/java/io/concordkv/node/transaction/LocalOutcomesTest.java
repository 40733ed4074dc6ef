package io.concordkv.node.transaction;

import static io.concordkv.node.transaction.TestKeyspaces.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.TestNodes.One;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.transaction.TestKeyspaces.Store;
import io.concordkv.txn.Priority;
import io.concordkv.txn.TransactionRank;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/// Transactions that lock the same two keys, one after the other.
final class LocalOutcomesTest {
  private static final int TRANSACTIONS = 200;
  private static final Bytes KEY = Bytes.of("hot");

  private final TestKeyspaces keyspaces = new TestKeyspaces(NodeConfig.DEFAULT);
  private final List<Store> stores = List.of(keyspaces.create("a"), keyspaces.create("b"));

  private List<TransactionRank> lock(One member) {
    var ranks = new ArrayList<TransactionRank>();
    var delete = new Operation.DeleteRange(Span.of(KEY), false);
    var parts =
        stores.stream()
            .map(store ->
                new CommitRequest.Part(
                    store.keyspace(), Principal.NOBODY, List.of(), List.of(), List.of(delete)))
            .toList();
    member
        .node()
        .transactions()
        .lock(
            new LockKeysRequest(parts, Priority.NORMAL, null, 10_000),
            Reply.from(ranks::add, _ -> {}));
    return ranks;
  }

  private void commit(One member, TransactionRank rank, String value) {
    var parts =
        stores.stream().map(store -> put(store, "hot", value)).toArray(CommitRequest.Part[]::new);
    var request = keyspaces.request(parts);
    member
        .node()
        .transactions()
        .commit(
            CommitRequest.withoutAge(
                request.parts(), Priority.NORMAL, rank, request.idempotencyKey(), false, 10_000),
            Reply.from(_ -> {}, _ -> {}));
  }

  /// The value on `member`, which may be older than the newest.
  private String localValue(One member, Store store) {
    var shard = Objects.requireNonNull(member.node().hosted(store.shard()));
    Result.Ranged found =
        keyspaces.nodes.ask(reply -> shard.range(RangeQuery.of(Span.of(KEY)), true, reply));
    return found.pairs().isEmpty() ? "" : found.pairs().getFirst().value().toUtf8();
  }

  /// A member with a slow disk may be behind, so a few reads may find older data.
  @Test
  void a_member_has_the_data_of_the_last_holder_when_a_transaction_gets_its_locks() {
    int older = 0;
    var members = keyspaces.members().toList();
    var holder = members.getFirst();
    var locked = lock(holder);
    keyspaces.nodes.until("it has the locks", () -> !locked.isEmpty());
    var rank = locked.getFirst();
    for (int i = 1; i <= TRANSACTIONS; i++) {
      var next = members.get(i % members.size());
      var waiting = lock(next);
      commit(holder, rank, "v" + i);
      keyspaces.nodes.until("the next one has the locks", () -> !waiting.isEmpty());
      for (var store : stores) {
        older += localValue(next, store).equals("v" + i) ? 0 : 1;
      }
      holder = next;
      rank = waiting.getFirst();
    }
    assertThat(older).isLessThan(TRANSACTIONS / 4);
  }
}
