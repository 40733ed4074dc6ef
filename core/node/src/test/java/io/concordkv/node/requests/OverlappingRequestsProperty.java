package io.concordkv.node.requests;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Command;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.Repetitions;
import io.concordkv.txn.Priority;
import io.concordkv.txn.StepResult;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionRank;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Requests that wait for a quorum, for the locks of a transaction or for the memory of their
/// response, while other requests are cancelled. All limits are small.
final class OverlappingRequestsProperty {
  private static final int MAX_PENDING = 8;
  private static final int LARGE_BYTES = 300 << 10;
  private static final Bytes LARGE = Bytes.of("large");
  private static final long LEASE = 7;

  /// The errors that promise that a write has no effect.
  private static final Set<ErrorCode> REFUSALS =
      EnumSet.of(ErrorCode.CANCELED, ErrorCode.TOO_MANY_REQUESTS, ErrorCode.LOCK_TIMEOUT);

  @Test
  @Tag("scaled")
  void each_request_ends_once_with_a_true_outcome_and_releases_its_resources() {
    var seen = new TreeSet<String>();
    Gen.check(Repetitions.of(4, 40), gen -> new Run(gen, seen).run());
    assertThat(seen)
        .contains(
            "CANCELED", "TOO_MANY_REQUESTS", "LOCK_TIMEOUT", "no memory", "read after a wait");
  }

  /// A call whose client may cancel it, and may be slow to receive the response.
  private static final class Call<T> implements Reply<T> {
    final List<Optional<ErrorCode>> ends = new ArrayList<>();
    private final Consumer<T> check;
    boolean cancelled;
    private boolean received;
    private Runnable whenCancelled = () -> {};
    private Runnable whenSent = () -> {};

    Call(Consumer<T> check) {
      this.check = check;
    }

    @Override
    public void done(T answer) {
      ends.add(Optional.empty());
      check.accept(answer);
    }

    @Override
    public void failed(ConcordException error) {
      ends.add(Optional.of(error.code()));
    }

    @Override
    public boolean cancelled() {
      return cancelled;
    }

    @Override
    public void whenCancelled(Runnable task) {
      whenCancelled = task;
      if (cancelled) {
        task.run();
      }
    }

    @Override
    public void whenSent(Runnable task) {
      whenSent = task;
      if (received) {
        task.run();
      }
    }

    void cancel() {
      cancelled = true;
      whenCancelled.run();
    }

    void receive() {
      received = true;
      whenSent.run();
    }
  }

  private static final class Run {
    private final Gen gen;
    private final Set<String> seen;
    private final TestNodes nodes =
        TestNodes.found(3, NodeConfig.builder().maxPending(MAX_PENDING).build(), 32 << 20);
    private final List<TestNodes.One> members = List.of(nodes.leader(), nodes.follower());
    private final List<Call<?>> calls = new ArrayList<>();
    private final Map<Bytes, Call<?>> writes = new TreeMap<>();
    private final Set<Bytes> acknowledged = new TreeSet<>();
    private final Span small = Span.prefix(Bytes.of("k"));
    private @Nullable TransactionId holder;
    private long transactions;

    Run(Gen gen, Set<String> seen) {
      this.gen = gen;
      this.seen = seen;
    }

    private HostedShard leader() {
      return members.getFirst().node().defaultShard();
    }

    private static Operation.Put put(Bytes key, int bytes) {
      return new Operation.Put(key, Bytes.wrap(new byte[bytes]), 0, false, false, false);
    }

    void run() {
      nodes.<Result>ask(reply -> leader().write(put(LARGE, LARGE_BYTES), reply));
      nodes.<Result>ask(reply -> leader().grantLease(LEASE, 3600, reply));
      for (int step = 0; step < 300; step++) {
        switch (gen.weighted(40, 12, 2, 16, 4)) {
          case 0 -> start(gen.oneOf(members));
          case 1 -> recent().forEach(Call::cancel);
          case 2 -> recent().forEach(Call::receive);
          case 3 -> pass(gen.oneIn(25) ? 8_000_000 : gen.oneOf(10, 300, 5000));
          default -> lockOrRelease();
        }
      }
      if (holder != null) {
        lockOrRelease();
      }
      calls.forEach(Call::receive);
      pass(20_000_000);
      checkOutcomes();
      members.forEach(this::checkIdle);
    }

    private void pass(long micros) {
      nodes.simulation.runFor(Duration.ofNanos(1000 * micros));
    }

    private List<Call<?>> recent() {
      return calls.subList(Math.max(0, calls.size() - 6), calls.size()).stream()
          .filter(_ -> gen.oneIn(4))
          .toList();
    }

    private <T> Call<T> call(Consumer<T> check) {
      var call = new Call<>(check);
      calls.add(call);
      return call;
    }

    private void start(TestNodes.One at) {
      var shard = at.node().defaultShard();
      switch (gen.weighted(6, 6, 6, 2, 1)) {
        case 0 -> {
          var key = Bytes.of("k" + writes.size());
          var call = this.<Answer<Result>>call(_ -> acknowledged.add(key));
          writes.put(key, call);
          shard.write(put(key, 1), call);
        }
        case 1 -> read(shard);
        case 2 -> {
          if (at.env().memory().freeBytes(MemoryUse.ANSWERS) < 2L * LARGE_BYTES) {
            seen.add("no memory");
          }
          shard.range(RangeQuery.of(Span.of(LARGE)), gen.flag(), call(_ -> {}));
        }
        case 3 ->
            shard.keepAlive(LEASE, call(answer -> assertThat(answer.value()).isEqualTo(3600)));
        default -> shard.compact(shard.stateMachine().store().revision(), true, call(_ -> {}));
      }
    }

    /// A read has all earlier writes, and waits for a transaction that has locked its keys.
    private void read(HostedShard shard) {
      var earlier = List.copyOf(acknowledged);
      var blocker = holder;
      Consumer<Result.Ranged> check =
          read -> {
            assertThat(read.pairs().stream().map(KeyValue::key).toList().containsAll(earlier))
                .as("a read has all acknowledged writes")
                .isTrue();
            if (blocker != null) {
              assertThat(holder).isNotEqualTo(blocker);
              seen.add("read after a wait");
            }
          };
      var query = RangeQuery.of(small);
      if (gen.flag()) {
        shard.range(query, false, call(answer -> check.accept(answer.value())));
      } else {
        shard.write(
            new Operation.GuardedCommit(List.of(), List.of(new Operation.Range(query)), List.of()),
            call(answer ->
                check.accept(
                    (Result.Ranged) ((Result.Committed) answer.value()).results().getFirst())));
      }
    }

    /// Locks all small keys with a deletion that never commits.
    private void lockOrRelease() {
      var held = holder;
      var next = new TransactionId(9, 1, ++transactions);
      var delete = new Operation.DeleteRange(small, false);
      Command.TransactionStep step =
          held != null
              ? new Command.Resolve(held, false)
              : new Command.Prepare(
                  next,
                  new TransactionRank(Priority.NORMAL, 1, 2, transactions),
                  new Operation.GuardedCommit(List.of(), List.of(delete), List.of()));
      holder = null;
      var results = new ArrayList<StepResult>();
      nodes.until(
          "the step is proposed",
          () -> leader().steps().propose(step, Principal.NOBODY, results::add) == null);
      nodes.until("the step is applied", () -> !results.isEmpty());
      holder = held == null && results.getFirst() instanceof StepResult.Done ? next : null;
    }

    private void checkOutcomes() {
      for (var call : calls) {
        assertThat(call.ends).hasSize(1);
        call.ends
            .getFirst()
            .ifPresent(code -> {
              seen.add(code.name());
              assertThat(call.cancelled || code != ErrorCode.CANCELED).isTrue();
            });
      }
      var store = leader().stateMachine().store();
      writes.forEach((key, call) -> {
        var failure = call.ends.getFirst();
        if (failure.isEmpty() || REFUSALS.contains(failure.get())) {
          assertThat(store.count(Span.of(key)))
              .as("%s after %s", key, failure)
              .isEqualTo(failure.isEmpty() ? 1 : 0);
        }
      });
    }

    /// Nothing waits or holds memory, and the member accepts as many requests as at its start.
    private void checkIdle(TestNodes.One member) {
      var shard = member.node().defaultShard();
      var backlog = shard.backlog();
      assertThat(List.of(backlog.writes(), backlog.unsent(), backlog.reads(), backlog.questions()))
          .containsOnly(0);
      assertThat(member.env().memory().usedBytes(MemoryUse.ANSWERS)).isZero();
      List<Runnable> kinds =
          List.of(
              () -> read(shard),
              () -> shard.write(put(Bytes.of("last"), 1), call(_ -> {})),
              () -> shard.keepAlive(LEASE, call(_ -> {})),
              () -> shard.compact(Long.MAX_VALUE, true, call(_ -> {})));
      for (var kind : kinds) {
        calls.clear();
        IntStream.range(0, MAX_PENDING).forEach(_ -> kind.run());
        calls.forEach(Call::receive);
        pass(1_000_000);
        assertThat(calls)
            .allSatisfy(call ->
                assertThat(call.ends)
                    .singleElement()
                    .isIn(Optional.empty(), Optional.of(ErrorCode.FUTURE_REVISION)));
      }
    }
  }
}
