package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Command;
import io.concordkv.txn.Priority;
import io.concordkv.txn.StepResult;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionRank;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Clients of etcd wait while a transaction has locked their keys. They see no other effect.
final class LockedRequestsTest {
  private static final TransactionId TRANSACTION = new TransactionId(9, 1, 1);
  private static final Bytes KEY = Bytes.of("a");

  private final TestNodes nodes = TestNodes.found(3, NodeConfig.DEFAULT);
  private final List<String> read = new ArrayList<>();
  private final List<Long> written = new ArrayList<>();
  private final List<ErrorCode> failures = new ArrayList<>();

  private static Operation.Put put(String value) {
    return new Operation.Put(KEY, Bytes.of(value), 0, false, false, false);
  }

  private void step(Command.TransactionStep step) {
    var results = new ArrayList<StepResult>();
    var steps = nodes.leader().node().defaultShard().steps();
    assertThat(steps.propose(step, Principal.NOBODY, results::add)).isNull();
    nodes.until("the step is applied", () -> !results.isEmpty());
    assertThat(results.getFirst()).isInstanceOf(StepResult.Done.class);
  }

  private void lock() {
    nodes.put(nodes.leader(), "a");
    var part = new Operation.GuardedCommit(List.of(), List.of(put("new")), List.of());
    step(new Command.Prepare(TRANSACTION, new TransactionRank(Priority.NORMAL, 1, 2, 3), part));
    nodes.simulation.runFor(Duration.ofSeconds(1));
  }

  private void failed(ConcordException error) {
    failures.add(error.code());
  }

  private void read(TestNodes.One at, boolean serializable) {
    at.node()
        .defaultShard()
        .range(
            RangeQuery.of(Span.of(KEY)),
            serializable,
            Reply.from(
                answer -> read.add(answer.value().pairs().getFirst().value().toUtf8()),
                this::failed));
  }

  private void write(TestNodes.One at, String value) {
    at.node()
        .defaultShard()
        .write(
            put(value), Reply.from(answer -> written.add(answer.value().revision()), this::failed));
  }

  @Test
  void requests_wait_until_the_transaction_ends() {
    lock();
    for (var each : List.of(nodes.leader(), nodes.follower())) {
      read(each, true);
      read(each, false);
      write(each, "later");
    }
    nodes.simulation.runFor(Duration.ofSeconds(1));
    assertThat(read).containsExactly("v", "v");
    assertThat(written).isEmpty();

    step(new Command.Resolve(TRANSACTION, true));
    nodes.until("all are answered", () -> read.size() == 4 && written.size() == 2);

    assertThat(read).containsExactly("v", "v", "new", "new");
    assertThat(written).containsExactlyInAnyOrder(4L, 5L);
    assertThat(failures).isEmpty();
  }

  @Test
  void a_request_that_waits_too_long_fails_without_an_effect() {
    lock();
    read(nodes.follower(), false);
    write(nodes.follower(), "later");

    nodes.until("both fail", () -> failures.size() == 2);

    assertThat(failures).containsExactly(ErrorCode.LOCK_TIMEOUT, ErrorCode.LOCK_TIMEOUT);
    step(new Command.Resolve(TRANSACTION, false));
    read(nodes.follower(), false);
    nodes.until("a read is answered", () -> !read.isEmpty());
    assertThat(read).containsExactly("v");
  }
}
