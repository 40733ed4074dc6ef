package io.concordkv.node.leases;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Clock;
import io.concordkv.base.metrics.Measure;
import io.concordkv.mvcc.lease.Lessor;
import io.concordkv.mvcc.lease.StoredLease;
import io.concordkv.node.api.KnownLeader;
import io.concordkv.node.api.LeaseState;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.protocol.FrameKind;
import io.concordkv.node.requests.NodeFrames;
import io.concordkv.node.requests.NodeFrames.Ask;
import io.concordkv.node.requests.NodeFrames.Question;
import io.concordkv.node.requests.ShardComponent;
import io.concordkv.node.requests.ShardContext;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.replica.Replica;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/// Questions about leases that only the leader can respond: renewals and the remaining time.
///
/// A question stays with the node that a client asked, until a leader responds to it or
/// [NodeConfig#requestTimeout()] is over. The node asks again after an election, a refusal or a
/// long silence. This is safe: a second renewal only restarts the time of a lease.
///
/// The leader confirms its leadership with a quorum before it responds, as for a linearizable read.
/// The successor of a deposed leader may have renewed or revoked the lease.
///
/// Invariant: a client learns of the end of a lease only after the asked node has deleted the keys
/// of the lease. A client can thus create its keys again at once.
public final class LeaseQueries implements ShardComponent {
  /// Time after which a question to another node counts as lost.
  private static final Duration RESEND = Duration.ofMillis(500);

  private final NodeConfig config;
  private final ObjLongConsumer<Measure> measures;
  private final Clock clock;
  private final long group;
  private final ShardStateMachine shard;
  private final Replica replica;
  private final Transport transport;
  private final LeaseCheckpoints checkpoints;

  /// The lease requests that wait for the leader's response, by sequence number. The oldest one
  /// comes first, and has the earliest deadline.
  private final LinkedHashMap<Long, Asked> asked = new LinkedHashMap<>();

  /// The last known leader and term.
  private KnownLeader leadership = KnownLeader.UNKNOWN;

  private boolean closed;

  /// The number of the last question.
  private long sequence;

  /// The state of a lease at a revision.
  public record Told(long revision, LeaseState state) {}

  private static final class Asked {
    final Ask ask;
    final long startNanos;
    final Reply<Told> reply;

    /// The time at which the question is sent again.
    long retryNanos;

    /// Whether another node may have renewed the lease.
    boolean renewedElsewhere;

    Asked(Ask ask, long startNanos, Reply<Told> reply) {
      this.ask = ask;
      this.startNanos = startNanos;
      this.reply = reply;
    }
  }

  /// @param first the first sequence number, different after each start of the node
  LeaseQueries(ShardContext context, long first, LeaseCheckpoints checkpoints) {
    config = context.config();
    measures = context.env()::measure;
    clock = context.env().clock();
    group = context.group();
    sequence = first;
    shard = context.state();
    replica = context.replica();
    transport = context.transport();
    this.checkpoints = checkpoints;
  }

  /// Whether renewals wait for this leader's first entry, or for the removal of a checkpoint.
  boolean renewalsNeedLog() {
    return !checkpoints.tracks() || checkpoints.isRemoving();
  }

  public int size() {
    return asked.size();
  }

  /// The ids of the leases that this node knows, in their order.
  public List<Long> leases() {
    return shard.store().leases().stream().map(StoredLease::id).toList();
  }

  public void ask(Question question, long lease, Reply<Told> reply) {
    if (closed) {
      reply.failed(new ConcordException(ErrorCode.STOPPED));
    } else if (asked.size() >= config.maxPending()) {
      reply.failed(new ConcordException(ErrorCode.TOO_MANY_REQUESTS));
    } else {
      var fresh = new Asked(new Ask(++sequence, question, lease), clock.nanos(), reply);
      asked.put(fresh.ask.sequence(), fresh);
      reply.whenCancelled(() -> cancel(fresh));
      attempt(fresh);
    }
  }

  /// The caller has ended its call.
  private void cancel(Asked question) {
    if (asked.remove(question.ask.sequence()) != null) {
      var why = question.renewedElsewhere ? ErrorCode.TIMEOUT : ErrorCode.CANCELED;
      question.reply.failed(new ConcordException(why));
    }
  }

  private void attempt(Asked question) {
    long now = clock.nanos();
    var refusal = shard.clientRefusal();
    if (question.reply.cancelled()) {
      cancel(question);
    } else if (!shard.tables().split().serves()) {
      asked.remove(question.ask.sequence());
      question.reply.failed(new ConcordException(ErrorCode.SHARD_IS_SPLIT));
    } else if (refusal != null) {
      if (asked.remove(question.ask.sequence()) != null) {
        question.reply.failed(refusal);
      }
    } else if (leadership.here()) {
      // The replica always responds.
      question.retryNanos = now + config.requestTimeout().toNanos();
      decide(question.ask, () -> waits(question), told -> answered(question.ask.sequence(), told));
    } else if (leadership.leader() != 0 && transport.connected(leadership.leader())) {
      question.renewedElsewhere |= question.ask.question() == Question.KEEP_ALIVE;
      question.retryNanos = now + RESEND.toNanos();
      transport.send(leadership.leader(), NodeFrames.ask(group, question.ask));
    } else {
      question.retryNanos = now;
    }
  }

  private boolean waits(Asked question) {
    return asked.containsKey(question.ask.sequence()) && !question.reply.cancelled();
  }

  /// Passes the leader's response to `then`. It passes null if no response is possible now, and the
  /// question has to be repeated.
  ///
  /// @param waits whether the caller still waits: nothing is renewed for others
  private void decide(Ask ask, BooleanSupplier waits, Consumer<@Nullable Told> then) {
    if (!leadership.here()) {
      then.accept(null);
      return;
    }
    boolean renews = ask.question() == Question.KEEP_ALIVE;
    if (renews) {
      shard.lessor().beginRenewal();
    }
    replica.readIndex(index -> {
      boolean leads = index != 0 && leadership.here() && shard.lessor().primary();
      var state = leads && waits.getAsBoolean() ? state(ask.question(), ask.lease()) : null;
      if (renews) {
        shard.lessor().endRenewal();
      }
      if (state == null) {
        then.accept(null);
      } else if (!renews || state.grantedSeconds() == 0) {
        then.accept(new Told(shard.store().revision(), state));
      } else if (checkpoints.isRecorded(ask.lease())) {
        // The timer has restarted, so the lease outlasts the removal.
        checkpoints.remove(
            ask.lease(),
            removed -> {
              if (removed) {
                decide(ask, waits, then);
              } else {
                then.accept(null);
              }
            });
      } else {
        measures.accept(Measure.LEASE_RENEWED, 1);
        then.accept(new Told(shard.store().revision(), state));
      }
    });
  }

  private @Nullable LeaseState state(Question question, long lease) {
    if (!checkpoints.tracks()
        || !shard.tables().split().serves()
        || shard.clientRefusal() != null) {
      return null;
    }
    if (question == Question.KEEP_ALIVE) {
      long ttl = shard.lessor().renew(lease);
      return ttl == Lessor.ENDING ? null : new LeaseState(lease, ttl, ttl, List.of());
    }
    var known = shard.store().lease(lease);
    long remaining = shard.lessor().remainingSeconds(lease);
    if (known == null || remaining < 0) {
      return new LeaseState(lease, -1, 0, List.of());
    }
    List<Bytes> keys =
        question == Question.TIME_TO_LIVE_AND_KEYS ? shard.store().leaseKeys(lease) : List.of();
    return new LeaseState(lease, remaining, known.ttlSeconds(), keys);
  }

  @Override
  public List<FrameKind> frameKinds() {
    return List.of(FrameKind.ASK, FrameKind.ANSWER);
  }

  @Override
  public void receive(long from, Frame frame) {
    if (FrameKind.ASK.matches(frame)) {
      asked(from, NodeFrames.readAsk(frame.payload()));
    } else if (FrameKind.ANSWER.matches(frame)) {
      answered(NodeFrames.readAnswer(frame.payload()));
    }
  }

  void asked(long from, Ask ask) {
    decide(
        ask,
        () -> true,
        told -> {
          var answer =
              told == null
                  ? NodeFrames.undecided(ask)
                  : new NodeFrames.AnswerTo(ask.sequence(), "", told.revision(), told.state());
          transport.send(from, NodeFrames.answer(group, answer));
        });
  }

  /// Another node responds.
  void answered(NodeFrames.AnswerTo answer) {
    boolean decided = answer.error().isEmpty();
    answered(answer.sequence(), decided ? new Told(answer.revision(), answer.state()) : null);
  }

  private void answered(long sequence, @Nullable Told told) {
    var question = asked.get(sequence);
    if (question == null) {
      return;
    }
    if (told == null || deletesKeysLater(told.state())) {
      question.retryNanos = clock.nanos();
    } else {
      asked.remove(sequence);
      question.reply.done(told);
    }
  }

  /// Whether the lease has ended, but this node has not applied that yet.
  private boolean deletesKeysLater(LeaseState state) {
    return state.grantedSeconds() == 0 && shard.store().lease(state.id()) != null;
  }

  @Override
  public void lead(KnownLeader now) {
    boolean changed = now.leader() != leadership.leader();
    leadership = now;
    if (changed && now.leader() != 0) {
      List.copyOf(asked.values()).forEach(this::attempt);
    }
  }

  @Override
  public boolean isAwaited() {
    return !asked.isEmpty();
  }

  /// Ends the questions that waited too long, and repeats those without a response.
  @Override
  public void sweep() {
    long now = clock.nanos();
    long patience = config.requestTimeout().toNanos();
    for (var question : new ArrayList<>(asked.values())) {
      if (now - question.startNanos >= patience) {
        asked.remove(question.ask.sequence());
        var why = leadership.leader() == 0 ? ErrorCode.NO_LEADER : ErrorCode.TIMEOUT;
        question.reply.failed(new ConcordException(why));
      } else if (question.retryNanos - now <= 0) {
        attempt(question);
      }
    }
  }

  @Override
  public void stop() {
    closed = true;
    var all = List.copyOf(asked.values());
    asked.clear();
    all.forEach(question -> question.reply.failed(new ConcordException(ErrorCode.STOPPED)));
  }
}
