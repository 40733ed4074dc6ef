package io.concordkv.node.requests;

import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Clock;
import io.concordkv.node.api.KnownLeader;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.command.RequestId;
import io.concordkv.node.intent.KeptRecords;
import io.concordkv.node.journal.ShardJournal;
import io.concordkv.txn.StepResult;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Steps of transactions that this node proposes as the leader of a shard, and their results.
///
/// A step has no deadline, because only the log decides about it. It ends when it is applied here,
/// or when another node leads.
public final class TransactionSteps {
  private final NodeConfig config;
  private final Clock clock;
  private final long group;
  private final RequestId first;
  private final LeaderProposals proposals;
  private final ShardJournal journal;
  private final LinkedHashMap<Long, Consumer<StepResult>> waiting = new LinkedHashMap<>();

  /// The last known leader and term.
  private KnownLeader leadership = KnownLeader.UNKNOWN;

  /// The sequence number of the last step.
  private long sequence;

  /// Whether steps that store pending writes are refused.
  private boolean rejectsIntents;

  /// The sequence number of the last step that stores pending writes.
  private long lastIntent;

  /// @param first the id before the first step; no other request has its incarnation
  TransactionSteps(
      NodeConfig config,
      Clock clock,
      long group,
      RequestId first,
      LeaderProposals proposals,
      ShardJournal journal) {
    this.journal = journal;
    this.config = config;
    this.clock = clock;
    this.group = group;
    this.first = first;
    this.proposals = proposals;
    sequence = first.sequence();
  }

  /// The journal that records the steps.
  public ShardJournal journal() {
    return journal;
  }

  /// Proposes `step` on behalf of `by`, whose permissions count for the part. `result` runs once,
  /// on the loop.
  ///
  /// @return the reason why the step was not proposed, or null if it was. After a refusal, `result`
  ///   never runs
  public @Nullable ErrorCode propose(
      Command.TransactionStep step, Principal by, Consumer<StepResult> result) {
    return propose(step, 0, by, null, result);
  }

  /// @param revision that of a committed transaction in its `resolve` step, or 0
  /// @param needs the positions of other shards for the record of the step, or null if they are
  ///   unknown
  public @Nullable ErrorCode propose(
      Command.TransactionStep step,
      long revision,
      Principal by,
      @Nullable ShardPositions needs,
      Consumer<StepResult> result) {
    boolean intent = step instanceof Command.Prepare prepare && !prepare.part().success().isEmpty();
    if (waiting.size() >= config.maxPending() || (intent && rejectsIntents)) {
      return ErrorCode.TOO_MANY_REQUESTS;
    }
    var id = new RequestId(first.node(), first.incarnation(), ++sequence);
    long millis = clock.wall().toEpochMilli();
    var command =
        EnvelopeCodec.encode(
            new CommandEnvelope(
                group, 0, id, by.name(), by.revision(), millis, revision, 0, 0, step, needs, null));
    if (command.length() > config.maxEntryBytes()) {
      return ErrorCode.REQUEST_TOO_LARGE;
    }
    waiting.put(id.sequence(), result);
    var refused =
        proposals.proposeStep(
            command, needsRevision(step), _ -> applied(id, new StepResult.Moved()));
    if (refused != null) {
      waiting.remove(id.sequence());
    } else if (intent) {
      lastIntent = id.sequence();
    }
    return refused;
  }

  /// The other steps end transactions, which must be possible without the sequencer.
  private static boolean needsRevision(Command.TransactionStep step) {
    return switch (step) {
      case Command.Prepare _ -> true;
      case Command.Decide decide -> !decide.abort() && !KeptRecords.isKept(decide.participants());
      case Command.Resolve _, Command.Forget _ -> false;
    };
  }

  /// Sets whether steps that store pending writes are rejected. Their transactions then retry.
  public void rejectIntents(boolean reject) {
    rejectsIntents = reject;
  }

  /// Whether a step that stores pending writes is proposed, but not yet applied.
  public boolean isPreparing() {
    return waiting.containsKey(lastIntent);
  }

  int size() {
    return waiting.size();
  }

  /// A step was applied here.
  public void applied(RequestId request, StepResult result) {
    boolean own = request.node() == first.node() && request.incarnation() == first.incarnation();
    var receiver = own ? waiting.remove(request.sequence()) : null;
    if (receiver != null) {
      receiver.accept(result);
    }
  }

  /// The leader that this node knows.
  public KnownLeader leadership() {
    return leadership;
  }

  void lead(KnownLeader now) {
    leadership = now;
    if (!now.here()) {
      end();
    }
  }

  void end() {
    var unknown = List.copyOf(waiting.values());
    waiting.clear();
    unknown.forEach(receiver -> receiver.accept(new StepResult.Unknown()));
  }
}
