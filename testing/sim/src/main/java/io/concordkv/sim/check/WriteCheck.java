package io.concordkv.sim.check;

import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.mvcc.Result;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.HistoryRetention;
import io.concordkv.node.command.RequestId;
import io.concordkv.sim.model.ModelReplay;
import io.concordkv.sim.model.ReplayStep;
import io.concordkv.sim.violation.Violation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Checks I15 and the responses to writes against the committed log:
///
/// - An acknowledged write is in the log once. Its response equals the model's result at that
///   position.
/// - A refused write is not in the log.
/// - A write without a response is in the log at most once.
///
/// Clients must register every write here. Equal writes are counted together, so workloads make
/// most of their writes differ.
public final class WriteCheck {
  public static final String ONCE = "I15 applied-once";
  public static final String ACKNOWLEDGED = "I15 acknowledged-is-committed";
  public static final String REFUSED = "I15 refused-is-not-applied";

  private static final long ANY_MEMBER = 0;

  private final ModelReplay replay;
  private final RetentionCheck retention;
  private final Map<Mutation, Asked> asked = new HashMap<>();
  private final Set<RequestId> requests = new HashSet<>();
  private final ArrayDeque<Runnable> claims = new ArrayDeque<>();
  private int unnamedGrants;
  private long told;

  /// The requests and log entries of equal writes.
  private static final class Asked {
    int asks;
    int refused;
    final List<ReplayStep> committed = new ArrayList<>(1);
    final List<ReplayStep> claimed = new ArrayList<>(1);

    void mayBeCommitted(Mutation mutation) {
      Violation.unless(
          refused == 0 || committed.size() <= asks - refused,
          REFUSED,
          () ->
              mutation
                  + " was refused "
                  + refused
                  + " of "
                  + asks
                  + " times, committed "
                  + committed);
      Violation.unless(
          committed.size() <= asks,
          ONCE,
          () -> mutation + " was asked for " + asks + " times, committed " + committed);
    }
  }

  /// One pending write.
  ///
  /// @param member the id of the member that received the request
  /// @param after the index of the last committed entry at the request
  public record Ask(Mutation mutation, long member, long after) {}

  public WriteCheck(ModelReplay replay) {
    this(replay, new RetentionCheck(replay, new HistoryRetention.All(), 0));
  }

  /// @param retention checks compactions that no client requested
  public WriteCheck(ModelReplay replay, RetentionCheck retention) {
    this.replay = replay;
    this.retention = retention;
    replay.observe(this::committed);
  }

  /// The index of the last entry with an outcome that a client has received.
  public long told() {
    return told;
  }

  public Ask ask(Mutation mutation, long member) {
    of(mutation).asks++;
    return new Ask(mutation, member, replay.size());
  }

  /// Registers a lease grant without an id. The member chooses the id.
  public Ask askGrant(long ttlSeconds, long member) {
    unnamedGrants++;
    return new Ask(new Mutation.GrantLease(0, ttlSeconds), member, replay.size());
  }

  public void done(Ask ask, Answer<? extends Result> answer) {
    claims.add(() -> claim(ask, answer));
  }

  /// Records the response to a write that several members have received.
  public void doneAnywhere(Ask ask, Result result) {
    var anywhere = new Ask(ask.mutation, ANY_MEMBER, ask.after);
    var name = AnswerChecks.check(ask.mutation);
    claims.add(() -> claim(anywhere, ask.mutation, new Outcome.Done(result), name));
  }

  public void failed(Ask ask, ErrorCode code) {
    claims.add(() -> claim(ask, code));
  }

  /// Checks the responses since the last call. Call this after each event, once the replay has all
  /// entries committed so far.
  public void judge() {
    for (var claim = claims.poll(); claim != null; claim = claims.poll()) {
      claim.run();
    }
  }

  private Asked of(Mutation mutation) {
    return asked.computeIfAbsent(mutation, _ -> new Asked());
  }

  private void committed(ReplayStep step) {
    var mutation = step.mutation();
    var envelope = step.envelope();
    if (envelope == null) {
      return;
    }
    Violation.unless(
        requests.add(envelope.request()),
        ONCE,
        () -> envelope.request() + " is committed again: " + step);
    // A keyed write may be in the log many times, but is executed once.
    boolean copy = envelope.key() != null && step.outcome() instanceof Outcome.Rejected;
    if (mutation == null || copy || refusedByAlarm(step)) {
      return;
    }
    var known = of(mutation);
    known.committed.add(step);
    if (mutation instanceof Mutation.Compact(var revision) && retention.compacts()) {
      // The leader may compact to a revision that a client requested, too.
      if (known.asks == 0) {
        retention.compacted(step, revision);
      }
      return;
    }
    if (known.asks == 0 && mutation instanceof Mutation.GrantLease) {
      Violation.unless(--unnamedGrants >= 0, ONCE, () -> "no client asked for " + step);
    } else if (!alsoByLeaders(mutation)) {
      known.mayBeCommitted(mutation);
    }
  }

  /// Leaders revoke expired leases and compact without a client request.
  private boolean alsoByLeaders(Mutation mutation) {
    return mutation instanceof Mutation.RevokeLease
        || (mutation instanceof Mutation.Compact && retention.compacts());
  }

  /// Members refuse a change without a proposal, too, if they know of the alarm. So such an entry
  /// counts as none.
  private static boolean refusedByAlarm(ReplayStep step) {
    return step.outcome() instanceof Outcome.Rejected(var code)
        && (code == ErrorCode.NO_SPACE || code == ErrorCode.CORRUPT);
  }

  private void claim(Ask ask, Answer<? extends Result> answer) {
    var result = answer.value();
    var name = AnswerChecks.check(ask.mutation);
    Violation.unless(
        answer.header().revision() == result.revision() && answer.header().memberId() == ask.member,
        AnswerChecks.HEADER,
        () -> answer + " of " + ask);
    var mutation =
        ask.mutation instanceof Mutation.GrantLease(var id, var ttl)
                && id == 0
                && result instanceof Result.Granted granted
            ? new Mutation.GrantLease(granted.id(), ttl)
            : ask.mutation;
    claim(ask, mutation, new Outcome.Done(result), name);
  }

  private void claim(Ask ask, ErrorCode code) {
    switch (code) {
      case CANCELED,
          NO_SPACE,
          TOO_MANY_REQUESTS,
          REQUEST_TOO_LARGE,
          ANSWER_TOO_LARGE,
          CHANGE_TOO_LARGE,
          LEASE_TTL_TOO_LARGE -> {
        if (ask.mutation instanceof Mutation.GrantLease(var id, _) && id == 0) {
          unnamedGrants--;
          Violation.unless(
              unnamedGrants >= 0, REFUSED, () -> ask + " was refused, but is committed");
          return;
        }
        var known = of(ask.mutation);
        known.refused++;
        if (!alsoByLeaders(ask.mutation)) {
          known.mayBeCommitted(ask.mutation);
        }
      }
      case COMPACTED,
          FUTURE_REVISION,
          KEY_NOT_FOUND,
          LEASE_NOT_FOUND,
          LEASE_EXISTS,
          PERMISSION_DENIED ->
          claim(ask, ask.mutation, new Outcome.Rejected(code), AnswerChecks.check(ask.mutation));
      // The outcome is unknown.
      default -> {}
    }
  }

  private void claim(Ask ask, Mutation mutation, Outcome answer, String check) {
    if (mutation instanceof Operation.GuardedCommit commit && AnswerChecks.readsOnly(commit)) {
      throw new IllegalStateException("what only reads is not in the log: " + commit);
    }
    var known = of(mutation);
    ReplayStep other = null;
    for (var step : known.committed) {
      var envelope = step.envelope();
      if (step.index() > ask.after
          && envelope != null
          && (ask.member == ANY_MEMBER || envelope.request().node() == ask.member)
          && !known.claimed.contains(step)) {
        if (answer.equals(step.outcome())) {
          known.claimed.add(step);
          told = Math.max(told, step.index());
          return;
        }
        other = step;
      }
    }
    if (other != null) {
      throw new Violation(
          check,
          ask + " was told " + answer + ", the model says " + other.outcome() + ": " + other);
    }
    throw new Violation(
        ACKNOWLEDGED, ask + " was told " + answer + ", committed are only " + known.committed);
  }
}
