package io.concordkv.node.transaction;

import static io.concordkv.node.transaction.TestKeyspaces.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Addition;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.node.Node;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.transaction.TestKeyspaces.Store;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// An order is placed if its key is missing, and takes one item from the stock. The keyspace of the
/// orders coordinates, so the stock votes first.
final class CheckedCommitTest {
  private static final Bytes ORDER = Bytes.of("order");
  private static final Bytes STOCK = Bytes.of("stock");

  private final TestKeyspaces keyspaces = new TestKeyspaces(NodeConfig.DEFAULT);
  private final Store shop = keyspaces.create("shop");
  private final Store orders = keyspaces.create("orders");
  private final HeldSteps steps = new HeldSteps(keyspaces);

  private Node node() {
    return steps.node();
  }

  private static CommitRequest.Part writes(Store store, Operation write) {
    return new CommitRequest.Part(
        store.keyspace(), Principal.NOBODY, List.of(), List.of(), List.of(write));
  }

  private static CommitRequest.Part take(Store store) {
    var add = new Addition(STOCK, -1, 0, Long.MAX_VALUE);
    return new CommitRequest.Part(
        store.keyspace(),
        Principal.NOBODY,
        List.of(),
        List.of(add.condition()),
        List.of(add.put()));
  }

  private static CommitRequest.Part place(Store store) {
    return new CommitRequest.Part(
        store.keyspace(),
        Principal.NOBODY,
        List.of(ReadVersion.inOneShard(Span.of(ORDER), 0, 0)),
        List.of(),
        put(store, "order", "placed").writes());
  }

  private CommitRequest order() {
    return keyspaces.request(take(shop), place(orders));
  }

  /// Commits as another client, and waits until the shards have applied that.
  private void change(CommitRequest.Part... parts) {
    var outcomes = new ArrayList<CommitOutcome>();
    node().transactions().commit(keyspaces.request(parts), Reply.from(outcomes::add, _ -> {}));
    keyspaces.nodes.until(
        "the change is applied",
        () ->
            !outcomes.isEmpty()
                && !Objects.requireNonNull(node().hosted(shop.shard()))
                    .stateMachine()
                    .transactions()
                    .hasIntents());
    assertThat(outcomes.getFirst()).isInstanceOf(CommitOutcome.Committed.class);
  }

  private void stock(String value) {
    change(put(shop, "stock", value));
  }

  private String run(CommitRequest request) {
    var results = new ArrayList<String>();
    new CheckedCommit(
            steps,
            steps,
            request,
            Reply.from(
                outcome -> results.add(describe(request, outcome)),
                error -> results.add(error.code().name())))
        .start();
    return steps.runUntil(results);
  }

  private String describe(CommitRequest request, CommitOutcome outcome) {
    if (!(outcome instanceof CommitOutcome.Failed failed)) {
      return "committed";
    } else if (request.outOfBounds(outcome) != null) {
      return "OUT_OF_BOUNDS";
    }
    return failed.keyspace() == orders.keyspace() && failed.condition() == 0
        ? "order exists"
        : "conflict";
  }

  @ParameterizedTest
  @CsvSource({
    "0, OUT_OF_BOUNDS, false",
    "0, OUT_OF_BOUNDS, true",
    "none, NOT_AN_INTEGER, false",
    "none, NOT_AN_INTEGER, true",
    "-9223372036854775808, INTEGER_OVERFLOW, false"
  })
  void an_error_is_final_only_while_the_reads_hold(String value, String error, boolean resent) {
    stock(value);
    assertThat(run(resent ? order().sentAgain() : order())).isEqualTo(error);
    change(put(orders, "order", "placed"));
    assertThat(run(resent ? order().sentAgain() : order())).isEqualTo("order exists");
  }

  @Test
  void a_missing_lease_or_key_is_final_only_while_the_reads_hold() {
    var leased = writes(shop, new Operation.Put(STOCK, STOCK, 7, false, false, false));
    var kept = writes(shop, new Operation.Put(STOCK, Bytes.EMPTY, 0, false, true, false));
    assertThat(run(keyspaces.request(leased, place(orders)))).isEqualTo("LEASE_NOT_FOUND");
    assertThat(run(keyspaces.request(kept, place(orders)))).isEqualTo("KEY_NOT_FOUND");
    change(put(orders, "order", "placed"));
    assertThat(run(keyspaces.request(leased, place(orders)))).isEqualTo("order exists");
    assertThat(run(keyspaces.request(kept, place(orders)))).isEqualTo("order exists");
  }

  /// The stock is empty only while the order exists, so no serial order has the error.
  private void cancelBeforeTheCheck() {
    change(put(shop, "stock", "0"), put(orders, "order", "placed"));
    var cancel = writes(orders, new Operation.DeleteRange(Span.of(ORDER), false));
    steps.before.put(2, () -> change(put(shop, "stock", "1"), cancel));
  }

  @Test
  void a_read_that_becomes_true_again_does_not_confirm_the_error() {
    cancelBeforeTheCheck();
    assertThat(run(order())).isEqualTo("committed");
  }

  @Test
  void the_stored_failure_of_a_resent_commit_stays() {
    cancelBeforeTheCheck();
    assertThat(run(order().sentAgain())).isEqualTo("conflict");
  }

  @Test
  void the_value_counts_as_it_was_while_the_reads_held() {
    stock("0");
    steps.before.put(2, () -> stock("1"));
    steps.before.put(3, () -> change(put(shop, "stock", "0"), put(orders, "order", "placed")));
    assertThat(run(order())).isEqualTo("order exists");
  }

  @Test
  void a_resent_commit_that_has_taken_the_last_item_succeeds() {
    stock("1");
    var order = order();
    assertThat(run(order)).isEqualTo("committed");
    assertThat(run(order.sentAgain())).isEqualTo("committed");
  }

  @Test
  void the_check_survives_the_loss_of_the_coordinator() {
    var leader = keyspaces.leader(orders);
    var name =
        Stream.of("n0", "n1", "n2")
            .filter(each -> keyspaces.nodes.one(each).equals(leader))
            .findFirst()
            .orElseThrow();
    steps.before.put(2, () -> keyspaces.nodes.kill(name));
    assertThat(run(order())).isEqualTo("OUT_OF_BOUNDS");
  }

  @Test
  void a_failed_read_is_repeated_up_to_a_limit() {
    steps.failingReads = CheckedCommit.MAX_CHECKS - 1;
    assertThat(run(order())).isEqualTo("OUT_OF_BOUNDS");
    steps.failingReads = CheckedCommit.MAX_CHECKS;
    assertThat(run(order())).isEqualTo("UNHEALTHY");
  }

  @Test
  void the_check_ends_with_the_time_of_the_commit() {
    stock("none");
    var counter = new Addition(Bytes.of("counter"), 1, 0, 1);
    var take = take(shop);
    var both =
        new CommitRequest.Part(
            shop.keyspace(),
            Principal.NOBODY,
            List.of(),
            List.of(counter.condition(), take.compares().getFirst()),
            List.of(counter.put(), take.writes().getFirst()));
    assertThat(run(keyspaces.request(both, place(orders)))).isEqualTo("NOT_AN_INTEGER");
    steps.before.put(3, () -> keyspaces.nodes.simulation.runFor(Duration.ofSeconds(10)));
    assertThat(run(keyspaces.request(both, place(orders)))).isEqualTo("UNHEALTHY");
  }

  @Test
  void an_error_that_cannot_be_premature_costs_no_request() {
    assertThat(run(keyspaces.request(take(orders), place(shop)))).isEqualTo("OUT_OF_BOUNDS");
    assertThat(steps.requests).as("an add in the coordinator's shard").isOne();
    assertThat(run(keyspaces.request(take(shop), put(orders, "a", "")))).isEqualTo("OUT_OF_BOUNDS");
    assertThat(steps.requests).as("no condition").isOne();
  }

  /// The steps are the commit, its response, the check, its response, and the read of the stock.
  @ParameterizedTest
  @CsvSource({
    "2, KEYSPACE_NOT_FOUND",
    "3, KEYSPACE_NOT_FOUND",
    "4, KEYSPACE_NOT_FOUND",
    "5, OUT_OF_BOUNDS"
  })
  void a_keyspace_that_is_dropped_during_the_check_gives_no_unproven_error(int step, String error) {
    steps.holdsResponses = true;
    steps.before.put(
        step,
        () -> {
          node().keyspaces().drop("orders", Reply.ofCluster(_ -> {}, _ -> {}));
          keyspaces.nodes.until("it is dropped", () -> steps.map().keyspace("orders") == null);
        });

    assertThat(run(order().sentAgain())).isEqualTo(error);
  }
}
