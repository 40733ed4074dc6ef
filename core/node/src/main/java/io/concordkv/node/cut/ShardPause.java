package io.concordkv.node.cut;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.Scheduler;
import io.concordkv.base.env.Timer;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.node.cut.CutMessage.Step;
import io.concordkv.node.requests.ShardContext;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The steps of one attempt of [ConsistentCuts] at the leader of one shard. The shard resumes at
/// the time limit of a step, even if the coordinator is gone. On the loop.
final class ShardPause {
  private static final Duration POLL = Duration.ofMillis(2);
  private static final RangeQuery ALL_KEYS = RangeQuery.of(Span.prefix(Bytes.EMPTY));

  private final Scheduler loop;
  private final ShardContext shard;
  private final long attempt;
  private final Consumer<CutMessage.Report> coordinator;
  private final Runnable removal;

  /// The last step that was ordered, or null before the first one.
  private @Nullable Step step;

  /// The timer that ends the pause, or null.
  private @Nullable Timer expiry;

  /// Whether the shard has resumed.
  private boolean ended;

  /// @param loop the node's loop, whose timers outlast the replica
  /// @param removal runs at the end
  ShardPause(
      Scheduler loop,
      ShardContext shard,
      long attempt,
      Consumer<CutMessage.Report> coordinator,
      Runnable removal) {
    this.loop = loop;
    this.shard = shard;
    this.attempt = attempt;
    this.coordinator = coordinator;
    this.removal = removal;
  }

  long attempt() {
    return attempt;
  }

  void follow(CutMessage.Order order) {
    if (step != null && order.step().compareTo(step) <= 0) {
      return;
    }
    step = order.step();
    if (step != Step.CONFIRM) {
      cancelExpiry();
      expiry = loop.after(Duration.ofMillis(order.limitMillis()), this::end);
    }
    switch (order.step()) {
      case PROBE -> probe();
      case DRAIN -> drain();
      case HOLD -> hold();
      case CONFIRM -> confirm();
      case CANCEL -> end();
    }
  }

  private void probe() {
    var transactions = shard.state().transactions();
    var intents = List.copyOf(transactions.intents());
    shard
        .replica()
        .readIndex(index -> {
          if (index == 0) {
            // The next probe finds the new leader.
            end();
          } else {
            reportWhen(Step.PROBE, () -> intents.stream().noneMatch(transactions::hasIntent));
          }
        });
  }

  private void drain() {
    shard.writes().steps().rejectIntents(true);
    reportWhen(Step.DRAIN, () -> !shard.writes().steps().isPreparing() && !hasPendingWrites());
  }

  private void hold() {
    shard.replica().holdCommits(true);
    long committed = shard.replica().status().hardState().committed();
    reportWhen(Step.HOLD, () -> shard.state().applied().last().index() >= committed);
  }

  private void confirm() {
    shard
        .replica()
        .readIndex(index -> {
          report(Step.CONFIRM, index != 0 && !hasPendingWrites());
          end();
        });
  }

  private boolean hasPendingWrites() {
    return shard.state().transactions().reader(ALL_KEYS) != null;
  }

  private void reportWhen(Step current, BooleanSupplier done) {
    if (ended) {
      return;
    }
    if (!shard.writes().steps().leadership().here()) {
      report(current, false);
      end();
    } else if (done.getAsBoolean()) {
      report(current, true);
    } else {
      var _ = loop.after(POLL, () -> reportWhen(current, done));
    }
  }

  /// A shard that was split, or whose cluster is a standby, may lack the latest writes.
  private void report(Step current, boolean done) {
    var state = shard.state();
    boolean valid =
        done
            && state.tables().split().serves()
            && state.clientRefusal() == null
            && !state.isInstalling();
    coordinator.accept(
        new CutMessage.Report(
            attempt, current, shard.group(), valid ? state.store().revision() : 0));
  }

  private void cancelExpiry() {
    if (expiry != null) {
      expiry.cancel();
    }
  }

  /// Resumes the shard.
  void end() {
    if (!ended) {
      ended = true;
      cancelExpiry();
      shard.writes().steps().rejectIntents(false);
      shard.replica().holdCommits(false);
      removal.run();
    }
  }
}
