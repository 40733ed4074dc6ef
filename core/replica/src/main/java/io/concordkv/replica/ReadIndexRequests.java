package io.concordkv.replica;

import io.concordkv.raft.consensus.RaftNode;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/// Waiting linearizable reads. Each waits for a quorum round that confirms the leader, and then for
/// the application of its index.
///
/// Only one round runs at a time, and reads that arrive meanwhile share the next one. The number of
/// rounds is thus independent of the number of reads. A round without responses is repeated under a
/// new token, and late replies to the old token are ignored.
final class ReadIndexRequests {
  static final int MAX_WAITING = 1 << 16;
  private static final Duration RETRY = Duration.ofMillis(500);

  private static final class Batch {
    final List<LongConsumer> callers = new ArrayList<>();
    final long deadlineTick;

    Batch(long deadlineTick) {
      this.deadlineTick = deadlineTick;
    }
  }

  private record Confirmed(long index, List<Batch> batches) {}

  private final RaftNode raft;
  private final long patienceTicks;
  private final long retryTicks;
  private final ArrayDeque<Batch> arriving = new ArrayDeque<>(1);
  private final ArrayDeque<Confirmed> confirmed = new ArrayDeque<>(1);

  /// The reads of the running round. It is empty if no round runs.
  private List<Batch> asked = List.of();

  /// The number of the running round. A response with another number is ignored.
  private long token;

  /// The number of ticks so far, which is the clock of all deadlines here.
  private long tick;

  /// The tick at which the running round is repeated.
  private long askAgainTick;

  /// Whether Raft has refused a round in this tick. The next attempt waits for the next tick.
  private boolean refused;

  /// The number of reads in all stages; at most [#MAX_WAITING].
  private int waiting;

  /// @param token start value, different from all tokens of earlier processes of this member
  ReadIndexRequests(RaftNode raft, long token, long patienceTicks, long retryTicks) {
    this.raft = raft;
    this.token = token;
    this.patienceTicks = patienceTicks;
    this.retryTicks = retryTicks;
  }

  /// Repeats a round after 500 ms, or later on slow links, which have a long election timeout.
  ReadIndexRequests(RaftNode raft, long token, int electionTicks, Duration tick) {
    this(
        raft,
        token,
        electionTicks,
        Math.max(Math.ceilDiv(electionTicks, 4), RETRY.toNanos() / tick.toNanos()));
  }

  /// False if too many reads wait.
  boolean add(LongConsumer caller) {
    if (waiting >= MAX_WAITING) {
      return false;
    }
    waiting++;
    var last = arriving.peekLast();
    if (last == null || last.deadlineTick != tick + patienceTicks) {
      last = new Batch(tick + patienceTicks);
      arriving.add(last);
    }
    last.callers.add(caller);
    return true;
  }

  /// Whether no read waits.
  boolean idle() {
    return waiting == 0;
  }

  /// Starts a round if one is due.
  void ask() {
    if (asked.isEmpty() && !arriving.isEmpty() && !refused) {
      asked = new ArrayList<>(arriving);
      arriving.clear();
      askAgain();
    }
  }

  void answered(long answeredToken, long index, long applied) {
    if (asked.isEmpty() || answeredToken != token) {
      return;
    }
    if (index == 0) {
      giveBack();
      return;
    }
    var last = confirmed.peekLast();
    // A later read must not see an earlier state than a read before it.
    confirmed.add(new Confirmed(last == null ? index : Math.max(index, last.index), asked));
    asked = List.of();
    applied(applied);
  }

  void applied(long index) {
    for (var next = confirmed.peek();
        next != null && next.index <= index;
        next = confirmed.peek()) {
      confirmed.remove();
      for (var batch : next.batches) {
        finish(batch, next.index);
      }
    }
  }

  void tick() {
    tick++;
    refused = false;
    var gone = new ArrayList<Batch>();
    while (!arriving.isEmpty() && arriving.element().deadlineTick - tick <= 0) {
      gone.add(arriving.remove());
    }
    gone.forEach(batch -> finish(batch, 0));
    if (!asked.isEmpty() && askAgainTick - tick <= 0) {
      var late = new ArrayList<Batch>();
      var still = new ArrayList<Batch>();
      for (var batch : asked) {
        (batch.deadlineTick - tick <= 0 ? late : still).add(batch);
      }
      asked = still;
      if (!asked.isEmpty()) {
        askAgain();
      }
      late.forEach(batch -> finish(batch, 0));
    }
  }

  private void askAgain() {
    token++;
    long soonest = Long.MAX_VALUE;
    for (var batch : asked) {
      soonest = Math.min(soonest, batch.deadlineTick);
    }
    askAgainTick = Math.min(tick + retryTicks, Math.max(soonest, tick + 1));
    raft.readIndex(token);
  }

  /// No leader could confirm the round: the reads try again at the next tick.
  private void giveBack() {
    for (int i = asked.size() - 1; i >= 0; i--) {
      arriving.addFirst(asked.get(i));
    }
    asked = List.of();
    refused = true;
  }

  /// Fails all reads, because the replica closes.
  void close() {
    var all = new ArrayList<>(asked);
    all.addAll(arriving);
    confirmed.forEach(each -> all.addAll(each.batches));
    asked = List.of();
    arriving.clear();
    confirmed.clear();
    all.forEach(batch -> finish(batch, 0));
  }

  private void finish(Batch batch, long index) {
    waiting -= batch.callers.size();
    for (var caller : batch.callers) {
      caller.accept(index);
    }
  }
}
