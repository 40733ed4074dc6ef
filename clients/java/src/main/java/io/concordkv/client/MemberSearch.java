package io.concordkv.client;

import io.concordkv.client.MemberConnection.Health;
import io.concordkv.client.internal.thread.ClientThreads;
import io.concordkv.client.internal.thread.ClientTimer;
import io.grpc.Deadline;
import io.grpc.Status;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Finds a member that can serve a call, without sending the call.
///
/// Members are checked in order. The next check starts when one fails or has no response within the
/// patience. The first success wins. A member without a leader is checked again after a pause,
/// because an election may be in progress; an unreachable one is not.
final class MemberSearch {
  private static final long PAUSE_MILLIS = 50;
  private static final Status SILENCE = Status.UNAVAILABLE.withDescription("no response in time");

  private final CallRouter calls;
  private final List<MemberConnection> candidates;
  private final boolean needsLeader;
  private final long patienceMillis;
  private final Deadline deadline;
  private final CompletableFuture<Result> result = new CompletableFuture<>();
  private final Map<MemberConnection, Status> failures = new HashMap<>();
  private int begun;

  /// Number of pending checks, including those to be repeated.
  private int open;

  sealed interface Result {
    record Found(MemberConnection member) implements Result {}

    /// No member could serve before the deadline, or none is reachable.
    ///
    /// @param failures the last failure of each member, in the order of the first checks
    record Nobody(Map<MemberConnection, Status> failures) implements Result {}
  }

  /// @param candidates at least one, the preferred one first
  /// @param patienceMillis time without a response after which the next member is checked, too
  MemberSearch(
      CallRouter calls,
      List<MemberConnection> candidates,
      boolean needsLeader,
      long patienceMillis,
      Deadline deadline) {
    this.calls = calls;
    this.candidates = candidates;
    this.needsLeader = needsLeader;
    this.patienceMillis = patienceMillis;
    this.deadline = deadline;
  }

  CompletableFuture<Result> start() {
    // The first check begins before the limit can end, so a failure always names a member.
    begin(0);
    long limitMillis = Math.max(0, deadline.timeRemaining(TimeUnit.MILLISECONDS));
    var limit = ClientTimer.CALLS.after(limitMillis, TimeUnit.MILLISECONDS, this::giveUp);
    var _ = result.whenComplete((found, broken) -> limit.cancel(false));
    return result;
  }

  /// Checks candidate `index`, unless its check has already started.
  private void begin(int index) {
    synchronized (this) {
      if (result.isDone() || index != begun || index == candidates.size()) {
        return;
      }
      begun++;
      open++;
    }
    calls.later(patienceMillis, () -> begin(index + 1));
    check(index);
  }

  private void check(int index) {
    var _ = candidates.get(index).check().thenAccept(health -> checked(index, health));
  }

  private void checked(int index, Health health) {
    var member = candidates.get(index);
    if (health instanceof Health.Leaderless leaderless && needsLeader) {
      again(index, leaderless.status());
    } else if (health instanceof Health.Silent silent) {
      again(index, silent.status());
    } else if (health instanceof Health.Unreachable unreachable) {
      boolean last;
      synchronized (this) {
        failures.put(member, unreachable.status());
        last = --open == 0 && begun == candidates.size();
      }
      if (last) {
        // The failure runs the application's callbacks, and other calls share this check.
        ClientThreads.execute(this::giveUp);
      }
    } else {
      result.complete(new Result.Found(member));
    }
    begin(index + 1);
  }

  private void again(int index, Status status) {
    synchronized (this) {
      failures.put(candidates.get(index), status);
    }
    if (!result.isDone()) {
      calls.later(PAUSE_MILLIS, () -> check(index));
    }
  }

  private static Status silence(MemberConnection member) {
    return member.slots().isOverdrawn() ? member.slots().refusal() : SILENCE;
  }

  private void giveUp() {
    var all = new LinkedHashMap<MemberConnection, Status>();
    synchronized (this) {
      for (var candidate : candidates.subList(0, begun)) {
        all.put(candidate, failures.getOrDefault(candidate, silence(candidate)));
      }
    }
    result.complete(new Result.Nobody(all));
  }
}
