package io.concordkv.node.transaction;

import io.concordkv.base.env.Scheduler;
import io.concordkv.base.env.Timer;
import io.concordkv.node.intent.StoredTransactions;
import io.concordkv.txn.TransactionPart;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/// The wait for the writes of the last holder of a lock on the replicas of this node. A leader
/// grants a lock when it knows the outcome of the last transaction, which all replicas apply soon
/// after. A read that began at once would find older data here, and would start again.
///
/// This only saves work: reads and commits check their data in any case.
final class LocalOutcomes {
  /// Maximum time to wait.
  static final Duration LIMIT = Duration.ofMillis(20);

  private final Scheduler loop;
  private final LongFunction<@Nullable LocalShard> shards;
  private final LinkedHashSet<Waiting> waiting = new LinkedHashSet<>();

  /// @param shards returns the replica of a shard on this node
  LocalOutcomes(Scheduler loop, LongFunction<@Nullable LocalShard> shards) {
    this.loop = loop;
    this.shards = shards;
  }

  /// Runs `then` when no replica here has a pending write to the keys of `parts`.
  void await(List<TransactionPart> parts, Runnable then) {
    new Waiting(parts, then).proceed();
  }

  /// Ends all waits, because this node stops.
  void close() {
    List.copyOf(waiting).forEach(Waiting::end);
  }

  /// The state of a replica with a pending write to keys of `parts`, or null if there is none.
  private @Nullable StoredTransactions pending(List<TransactionPart> parts) {
    for (var part : parts) {
      var local = shards.apply(part.shard());
      if (local != null && local.state().holder(part.content()) != null) {
        return local.state();
      }
    }
    return null;
  }

  /// A wait; compared by identity.
  private final class Waiting {
    private final List<TransactionPart> parts;
    private final Runnable then;
    private final Runnable retry = this::proceed;

    /// The state whose pending write is awaited, or null if there is none.
    private @Nullable StoredTransactions pending;

    /// The timer that limits the wait, or null before it is started.
    private @Nullable Timer timer;

    Waiting(List<TransactionPart> parts, Runnable then) {
      this.parts = parts;
      this.then = then;
    }

    private void proceed() {
      pending = pending(parts);
      if (pending == null) {
        end();
        return;
      }
      pending.onNextRelease(retry);
      if (waiting.add(this)) {
        timer = loop.after(LIMIT, this::end);
      }
    }

    private void end() {
      waiting.remove(this);
      if (timer != null) {
        timer.cancel();
      }
      if (pending != null) {
        pending.cancel(retry);
      }
      then.run();
    }
  }
}
