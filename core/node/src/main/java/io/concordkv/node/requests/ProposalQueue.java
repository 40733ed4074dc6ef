package io.concordkv.node.requests;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.command.EnvelopeCodec;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The commands that wait for their revisions at the leader of an ordered shard. On the loop.
///
/// Steps of transactions without a revision keep their place. Otherwise a `resolve` could overtake
/// its `prepare`, or raise the shard above the revisions of the commands before it.
///
/// Invariant: a command is proposed only in the term in which it has arrived. Its sender repeats it
/// after that term, so it would be applied twice.
final class ProposalQueue {
  /// The log of the shard.
  interface Log {
    /// Returns the reason of a refusal, or null if this member has proposed `command` in `term`.
    @Nullable ErrorCode propose(Bytes command, long term);
  }

  private static final long AWAITED = -1;

  private static final class Waiting {
    final Bytes command;
    final long term;
    final boolean needsRevision;
    final Consumer<ErrorCode> refused;

    /// The response of the sequencer, or [#AWAITED].
    long revision = AWAITED;

    Waiting(Bytes command, long term, boolean needsRevision, Consumer<ErrorCode> refused) {
      this.command = command;
      this.term = term;
      this.needsRevision = needsRevision;
      this.refused = refused;
    }
  }

  private final NodeConfig config;
  private final RevisionSource source;
  private final Log log;
  private final ArrayDeque<Waiting> waiting = new ArrayDeque<>(0);

  /// The size of the waiting commands.
  private long bytes;

  /// The last revision that was proposed, and its term.
  private long proposedRevision;

  private long proposedTerm;

  ProposalQueue(NodeConfig config, RevisionSource source, Log log) {
    this.config = config;
    this.source = source;
    this.log = log;
  }

  /// Returns the reason of a refusal, or null if the command was proposed or waits.
  ///
  /// @param refused runs later if a waiting command is never proposed
  @Nullable ErrorCode add(
      Bytes command, long term, boolean needsRevision, Consumer<ErrorCode> refused) {
    if (waiting.isEmpty() && !needsRevision) {
      return log.propose(command, term);
    } else if (waiting.size() >= config.maxPending()
        || (bytes > 0 && bytes + command.length() > config.raft().maxUncommittedBytes())) {
      return ErrorCode.TOO_MANY_REQUESTS;
    }
    var added = new Waiting(command, term, needsRevision, refused);
    waiting.add(added);
    bytes += command.length();
    if (needsRevision) {
      source.allocate(revision -> {
        added.revision = revision;
        drain();
      });
    }
    return null;
  }

  /// Whether a waiting command, or one that was proposed in `term`, may raise the shard to
  /// `revision`.
  boolean mayReach(long revision, long term) {
    return !waiting.isEmpty() || (term == proposedTerm && proposedRevision >= revision);
  }

  private void drain() {
    while (!waiting.isEmpty()
        && !(waiting.getFirst().needsRevision && waiting.getFirst().revision == AWAITED)) {
      var next = waiting.remove();
      bytes -= next.command.length();
      var why =
          next.needsRevision ? proposeWithRevision(next) : log.propose(next.command, next.term);
      if (why != null && next.needsRevision) {
        next.refused.accept(why);
      } else if (why != null) {
        refuseFrom(next, why);
      }
    }
  }

  private @Nullable ErrorCode proposeWithRevision(Waiting next) {
    if (next.revision == 0) {
      return ErrorCode.NOT_LEADER;
    }
    var why = log.propose(EnvelopeCodec.withRevision(next.command, next.revision), next.term);
    if (why == null) {
      proposedRevision = next.revision;
      proposedTerm = next.term;
    }
    return why;
  }

  /// Later steps may rely on a step without a revision, as a `resolve` does on its copy of the
  /// record.
  private void refuseFrom(Waiting first, ErrorCode why) {
    var later = List.copyOf(waiting);
    waiting.clear();
    bytes = 0;
    first.refused.accept(why);
    later.forEach(each -> each.refused.accept(why));
  }
}
