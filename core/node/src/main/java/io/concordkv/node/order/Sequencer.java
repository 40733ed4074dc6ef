package io.concordkv.node.order;

import io.concordkv.node.command.RaiseCeiling;
import io.concordkv.node.order.SequencerFrames.Call;
import io.concordkv.node.order.SequencerFrames.Granted;
import io.concordkv.node.order.SequencerFrames.Refused;
import io.concordkv.node.order.SequencerFrames.Response;
import io.concordkv.node.requests.ShardContext;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// Allocates the revisions of a keyspace, as the leader of its group in one term. On the loop.
///
/// It serves the calls in rounds:
/// 1. A round takes all waiting calls, and starts a linearizable read of the group.
/// 2. If the stored ceiling is too low for the round, it logs a higher one.
/// 3. It allocates from a counter in memory, and responds to each call with its table.
///
/// Invariants:
/// - No later leader had responded when a served call arrived, because of step 1.
/// - No revision is allocated twice: each leader starts at the ceiling of the earlier ones.
final class Sequencer {
  /// The revisions for which one log entry suffices. A change of the leader skips their rest.
  private static final int CEILING_STEP = 1 << 20;

  private final ShardContext group;
  private final long term;
  private final BiConsumer<Long, Response> responses;
  private final long ceilingStep;

  /// The latest call of each member that has arrived after the start of the running round.
  private TreeMap<Long, Call> waiting = new TreeMap<>();

  /// The calls of the running round, by member. It is empty between rounds.
  private TreeMap<Long, Call> round = new TreeMap<>();

  /// Null until the first read has shown the ceiling of the earlier leaders.
  private @Nullable RevisionTable table;

  /// Whether an entry that raises the ceiling early is in the log.
  private boolean raising;

  /// @param responses sends a response to a member
  Sequencer(ShardContext group, long term, BiConsumer<Long, Response> responses) {
    this.group = group;
    this.term = term;
    this.responses = responses;
    ceilingStep = group.env().limit("order/ceiling-step", CEILING_STEP, 40);
  }

  /// Whether `replica` is its replica, and still leads in its term.
  boolean leads(@Nullable ShardContext replica) {
    return group.equals(replica) && group.writes().proposals().leadingTerm() == term;
  }

  void receive(long member, Call call) {
    // Serving a resent call twice would leave a hole, for which readers wait.
    if (!call.equals(round.get(member))) {
      waiting.put(member, call);
      startRound();
    }
  }

  private void startRound() {
    if (round.isEmpty() && !waiting.isEmpty()) {
      round = waiting;
      waiting = new TreeMap<>();
      group.replica().readIndex(this::confirmed);
    }
  }

  private void confirmed(long index) {
    // A former leader's read succeeds through its successor.
    if (index == 0 || !leads(group)) {
      refuse();
      return;
    }
    if (table == null) {
      table = new RevisionTable(ceiling());
    }
    var counter = table;
    long needed = counter.revision();
    for (var call : round.values()) {
      needed += call.counts().values().stream().mapToLong(Long::longValue).sum();
    }
    var raise = new RaiseCeiling(needed + ceilingStep);
    if (needed > ceiling()) {
      group.env().reached("order/awaits-ceiling");
      group.writes().submitAsLeader(raise, () -> grant(counter), _ -> refuse());
      return;
    }
    if (!raising && needed > counter.revision() && ceiling() - needed < ceilingStep / 2) {
      raising = true;
      group.writes().submitAsLeader(raise, () -> raising = false, _ -> raising = false);
    }
    grant(counter);
  }

  private long ceiling() {
    return group.state().tables().ceiling();
  }

  private void grant(RevisionTable counter) {
    group.env().reached("order/allocating");
    round.forEach((member, call) -> {
      long first = counter.allocate(call.counts());
      responses.accept(member, new Granted(call.number(), first, counter.since(call.known())));
    });
    endRound();
  }

  private void refuse() {
    long leader = group.replica().status().leader();
    round.forEach((member, call) -> responses.accept(member, new Refused(call.number(), leader)));
    endRound();
  }

  private void endRound() {
    round.clear();
    startRound();
  }
}
