package io.concordkv.client;

import io.concordkv.client.internal.connect.CallTrace;
import io.concordkv.client.internal.connect.PrefixedPaths;
import io.concordkv.client.internal.failure.CallFailure;
import io.concordkv.client.internal.failure.ErrorNames;
import io.concordkv.client.internal.failure.FailureText;
import io.concordkv.client.internal.failure.RetryBackoff;
import io.concordkv.client.internal.failure.TransportRefusals;
import io.concordkv.client.internal.thread.ClientTimer;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Routes one call to a member that can serve it.
///
/// 1. If the preferred member has just served a call, it gets the request. Otherwise a
///    [MemberSearch] finds a member before anything is sent.
/// 2. If a member refuses the call because of its role, or because it knows no leader, it has not
///    executed it. The search continues.
/// 3. If a read has no response after a while, a new search finds a second member, which gets the
///    read, too, but only once. The first response counts. Without credit in the `HedgeBudget`, the
///    first member must also miss its health check.
/// 4. If the member of a [KeyedWrite] misses its health check while another one passes it, the
///    write is told to send a second request.
///
/// Invariant: a write is handed to a live connection once. It is sent again only if the [CallTrace]
/// shows that this did not happen, or if GOAWAY or the member reported that it was not executed.
final class CallAttempt<Q, A> {
  /// Time without a response before the next member is checked.
  static final long PATIENCE_MILLIS = 100;

  /// The same for a member that already has this request: the call may just take long.
  private static final long LONG_PATIENCE_MILLIS = 500;

  /// A member that cannot pass a call on gets it again only with this time left.
  private static final long LAST_ATTEMPT_MILLIS = 500;

  private final CallRouter calls;
  private final MethodDescriptor<Q, A> method;
  private final Q request;
  private final CallKind kind;
  private final MemberOrder order;
  private final List<MemberConnection> members;
  private final String token;
  private final Metadata headers;
  private final Deadline deadline;
  private final KeyedWrite.@Nullable Request keyed;
  private final CompletableFuture<A> done = new CompletableFuture<>();

  /// Members that currently have the request.
  private final Map<MemberConnection, ClientCall<Q, A>> underWay = new HashMap<>(4);

  /// Members that failed this call, the latest one last, with the number of their failures.
  private final Map<MemberConnection, Integer> failed = new LinkedHashMap<>(4);

  /// Members with a role that excludes this call.
  private final Set<MemberConnection> wrong = new HashSet<>(4);

  private @Nullable ClientException refusal;

  /// The most useful refusal of a member: the latest one that names a shard, or else the latest.
  private @Nullable ClientException reported;

  private long sentNanos;
  private boolean searching;
  private boolean probing;
  private boolean hedged;
  private volatile boolean metStandby;

  /// @param order the candidates
  /// @param token identifies the user, or is empty for a call without one
  /// @param headers further headers of the call
  CallAttempt(
      CallRouter calls,
      MethodDescriptor<Q, A> method,
      Q request,
      CallKind kind,
      MemberOrder order,
      String token,
      Metadata headers,
      Deadline deadline) {
    this.calls = calls;
    this.method = method;
    this.request = request;
    this.kind = kind;
    this.order = order;
    this.members = order.members();
    this.token = token;
    this.headers = headers;
    this.deadline = deadline;
    this.keyed = calls.keyed();
  }

  CompletableFuture<A> start() {
    var preferred = members.getFirst();
    if (preferred.fresh()) {
      send(preferred);
    } else {
      search(PATIENCE_MILLIS);
    }
    if ((kind.repeatable() || keyed != null) && members.size() > 1 && !done.isDone()) {
      calls.hurryUntilDone(this, done);
    }
    return done;
  }

  /// Searches for a second member if a call has been pending for long.
  void hurry() {
    MemberConnection slow;
    synchronized (this) {
      long waited = System.nanoTime() - sentNanos;
      if (searching
          || hedged
          || probing
          || underWay.isEmpty()
          || waited < TimeUnit.MILLISECONDS.toNanos(LONG_PATIENCE_MILLIS)) {
        return;
      }
      slow = underWay.keySet().iterator().next();
      probing = !kind.repeatable();
    }
    if (kind.repeatable()) {
      search(LONG_PATIENCE_MILLIS, calls.hedges().take());
    } else {
      var candidates = new ArrayList<>(members);
      candidates.remove(slow);
      candidates.add(0, slow);
      var _ =
          new MemberSearch(calls, candidates, true, LONG_PATIENCE_MILLIS, deadline)
              .start()
              .thenAccept(result -> probed(slow, result));
    }
  }

  /// @param slow the member that had the write when the search started
  private void probed(MemberConnection slow, MemberSearch.Result result) {
    var serving = result instanceof MemberSearch.Result.Found found ? found.member() : slow;
    synchronized (this) {
      probing = false;
      sentNanos = System.nanoTime();
      hedged = !serving.equals(slow) && underWay.containsKey(slow);
      if (!hedged) {
        return;
      }
    }
    order.prefer(serving);
    Objects.requireNonNull(keyed).hedge();
  }

  private void search(long patienceMillis) {
    search(patienceMillis, true);
  }

  /// @param othersFirst whether a member that has the request is checked last, instead of first
  private void search(long patienceMillis, boolean othersFirst) {
    List<MemberConnection> candidates;
    synchronized (this) {
      searching = true;
      if (done.isDone()) {
        return;
      }
      // A member that already has the request may respond to checks but never the request.
      var last = new LinkedHashSet<>(failed.keySet());
      last.addAll(underWay.keySet());
      candidates = new ArrayList<>(members);
      candidates.removeAll(last);
      candidates.addAll(last);
      if (!othersFirst) {
        candidates.removeAll(underWay.keySet());
        candidates.addAll(0, underWay.keySet());
      }
      candidates.removeAll(wrong);
    }
    if (candidates.isEmpty()) {
      // Every member has refused with a reason.
      fail(Objects.requireNonNull(refusal));
      return;
    }
    var _ =
        new MemberSearch(calls, candidates, kind.needsLeader(), patienceMillis, deadline)
            .start()
            .thenAccept(this::searched)
            .whenComplete((ignored, broken) -> {
              if (broken != null) {
                // Without this, an error in the client itself would let the caller wait forever.
                done.completeExceptionally(broken);
              }
            });
  }

  private void searched(MemberSearch.Result result) {
    if (result instanceof MemberSearch.Result.Found found) {
      var member = found.member();
      if (members.size() > 1) {
        // A search that ends where it began must not undo a newer preference.
        if (!member.equals(members.getFirst()) || hasFailed(member)) {
          order.prefer(member);
        }
        if (metStandby) {
          // Tokens and the ids of shards must come from the same cluster.
          calls.prefer(member);
        }
      }
      send(member);
    } else if (result instanceof MemberSearch.Result.Nobody nobody) {
      synchronized (this) {
        searching = false;
        if (!underWay.isEmpty()) {
          return;
        }
      }
      fail(nobodyServes(nobody.failures()));
    }
  }

  /// Waits for a free stream, so that a call which never gets one is known to be unsent.
  private void send(MemberConnection member) {
    var slots = member.slots();
    if (!slots.isFull()) {
      transmit(member);
      return;
    }
    var turn = new CompletableFuture<Boolean>();
    var limit =
        ClientTimer.CALLS.after(
            deadline.timeRemaining(TimeUnit.NANOSECONDS),
            TimeUnit.NANOSECONDS,
            () -> turn.complete(false));
    var _ =
        turn.thenAccept(free -> {
          limit.cancel(false);
          if (free) {
            transmit(member);
          } else {
            searched(new MemberSearch.Result.Nobody(Map.of(member, slots.refusal())));
          }
        });
    slots.await(turn);
  }

  private void transmit(MemberConnection member) {
    var trace = new CallTrace();
    var call =
        member.call(
            method,
            trace.follow(ScanMethods.limit(method, CallOptions.DEFAULT.withDeadline(deadline))),
            kind.needsLeader(),
            token,
            keyed == null ? headers : keyed.headers(method, headers));
    synchronized (this) {
      searching = false;
      sentNanos = System.nanoTime();
      if (done.isDone() || underWay.putIfAbsent(member, call) != null) {
        return;
      }
      hedged |= underWay.size() > 1;
    }
    ClientCalls.asyncUnaryCall(
        ScanMethods.observe(method, call), request, new Answer(member, trace));
  }

  private final class Answer implements StreamObserver<A> {
    private final MemberConnection member;
    private final CallTrace trace;
    private @Nullable A value;

    Answer(MemberConnection member, CallTrace trace) {
      this.member = member;
      this.trace = trace;
    }

    @Override
    public void onNext(A answer) {
      value = answer;
    }

    @Override
    public void onCompleted() {
      if (value == null) {
        onError(Status.INTERNAL.withDescription("the response is missing").asRuntimeException());
        return;
      }
      member.served();
      calls.hedges().succeeded();
      done.complete(value);
      release(member);
    }

    @Override
    public void onError(Throwable failure) {
      release(member);
      if (!done.isDone()) {
        failed(member, Status.fromThrowable(failure), trace, failure);
      }
    }
  }

  /// Removes the finished copy of the request at `member`. If the call is complete, cancels the
  /// other copies.
  private void release(MemberConnection member) {
    synchronized (this) {
      underWay.remove(member);
    }
    cancelOthers();
  }

  private void cancelOthers() {
    List<ClientCall<Q, A>> others = List.of();
    synchronized (this) {
      if (done.isDone() && !underWay.isEmpty()) {
        others = List.copyOf(underWay.values());
        underWay.clear();
      }
    }
    others.forEach(call -> call.cancel("another member has responded", null));
  }

  private void failed(MemberConnection member, Status status, CallTrace trace, Throwable cause) {
    if (TransportRefusals.isTooLarge(status)) {
      fail(
          new ClientException.Rejected(
              Status.Code.RESOURCE_EXHAUSTED,
              TransportRefusals.TOO_LARGE,
              member.endpoint(),
              cause,
              false));
      return;
    }
    if (status.getCode() == Status.Code.UNIMPLEMENTED && KeyedWrite.needsKeys(method)) {
      // The member serves all other calls, and no other member can store a key before its upgrade.
      var reason = "this server has no idempotency keys, which need ConcordKV 1.2";
      fail(ClientException.Rejected.of(status.withDescription(reason), member.endpoint()));
      return;
    }
    boolean atEtcd = PrefixedPaths.lacksKeyspaces(status);
    if (atEtcd) {
      member.distrust();
    }
    boolean unprocessed =
        atEtcd || (!trace.answered() && TransportRefusals.isExcludedByGoaway(status));
    boolean lost = !trace.ended() && unavailable(status, trace);
    var answer =
        new ClientException.Rejected(
            status.getCode(), FailureText.of(status), member.endpoint(), cause, lost);
    var failure = CallFailure.of(cause);
    boolean wrongMember = failure.wrongMember();
    if (failure.notPrimary()) {
      metStandby = true;
    } else if (status.getCode() == Status.Code.UNAUTHENTICATED && members.size() > 1) {
      // The next login must reach the cluster of this member.
      calls.prefer(member);
    }
    boolean elsewhere = failure.servedElsewhere();
    boolean notExecuted =
        !trace.sent()
            || unprocessed
            || wrongMember
            || (trace.answered() && (failure.noLeader() || elsewhere));
    // An attempt that the deadline interrupts would hide why the member cannot pass the call on.
    boolean last =
        elsewhere
            && hasFailed(member)
            && deadline.timeRemaining(TimeUnit.MILLISECONDS) < LAST_ATTEMPT_MILLIS;
    if (last || deadline.isExpired() || status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
      fail(notExecuted ? reportedOr(answer, trace) : late(member, status, cause));
    } else if (notExecuted && isSuperseded()) {
      fail(answer);
    } else if (notExecuted || (kind.repeatable() && unavailable(status, trace))) {
      synchronized (this) {
        if (trace.answered()
            && (reported == null
                || ErrorNames.namesShard(answer)
                || !ErrorNames.namesShard(reported))) {
          reported = answer;
        }
      }
      searchAfter(member, wrongMember, atEtcd, answer);
    } else if (kind.repeatable() || (isRemote(status, trace) && failure.notExecuted())) {
      member.served();
      fail(answer);
    } else {
      if (keyed != null && members.size() > 1 && unavailable(status, trace)) {
        order.moveOnFrom(member);
      }
      fail(outcomeUnknown(member, status, cause));
    }
  }

  private synchronized ClientException reportedOr(ClientException failure, CallTrace trace) {
    return reported != null
            && (!trace.answered()
                || (ErrorNames.namesShard(reported) && !ErrorNames.namesShard(failure)))
        ? reported
        : failure;
  }

  /// Whether a second request of the write exists. This one then must not go to another member.
  private synchronized boolean isSuperseded() {
    return hedged && !kind.repeatable();
  }

  private synchronized boolean hasFailed(MemberConnection member) {
    return failed.containsKey(member);
  }

  /// Continues with the next member, after a growing pause if this one has failed the call before.
  private void searchAfter(
      MemberConnection member,
      boolean wrongMember,
      boolean atEtcd,
      ClientException.Rejected answer) {
    int failures;
    synchronized (this) {
      refusal = answer;
      failures = Objects.requireNonNullElse(failed.remove(member), 0);
      failed.put(member, failures + 1);
      searching = true; // a read gets no second copy during the pause
      if (wrongMember || (atEtcd && failures + 1 >= PrefixedPaths.MAX_REJECTIONS)) {
        wrong.add(member);
      }
    }
    if (members.size() > 1) {
      order.moveOnFrom(member);
    }
    if (failures > 0) {
      long remainingMillis = deadline.timeRemaining(TimeUnit.MILLISECONDS);
      calls.later(
          RetryBackoff.millis(failures - 1, remainingMillis), () -> search(PATIENCE_MILLIS));
    } else {
      search(PATIENCE_MILLIS);
    }
  }

  private void fail(ClientException why) {
    done.completeExceptionally(why);
    cancelOthers();
  }

  private ClientException nobodyServes(Map<MemberConnection, Status> failures) {
    if (calls.closed()) {
      return calls.closedClient();
    }
    synchronized (this) {
      if (reported != null) {
        return reported;
      }
    }
    for (var each : failures.entrySet()) {
      if (MemberConnection.saysNoLeader(each.getValue())) {
        return ClientException.Rejected.of(each.getValue(), each.getKey().endpoint());
      }
    }
    if (refusal != null) {
      return refusal;
    }
    return ClientException.Unreachable.of(failures);
  }

  private ClientException late(MemberConnection member, Status status, Throwable cause) {
    return kind.repeatable()
        ? new ClientException.Overdue(
            name(), member.endpoint(), calls.options().callTimeout(), reason(status), cause)
        : outcomeUnknown(member, status, cause);
  }

  private ClientException outcomeUnknown(MemberConnection member, Status status, Throwable cause) {
    return new ClientException.OutcomeUnknown(name(), member.endpoint(), reason(status), cause);
  }

  /// The deadline may interrupt a retry, and must not hide the earlier error of a member.
  private synchronized String reason(Status status) {
    var text = FailureText.of(status);
    return status.getCode() == Status.Code.DEADLINE_EXCEEDED && reported != null
        ? text + "; the last error was: " + reported.getMessage()
        : text;
  }

  private String name() {
    var name = method.getBareMethodName();
    return name == null ? method.getFullMethodName() : name;
  }

  /// Whether the other side has sent the status. That of gRPC itself, as for a response that is too
  /// large, says nothing about a write.
  private static boolean isRemote(Status status, CallTrace trace) {
    return trace.ended() || TransportRefusals.isRejectedByProxy(status);
  }

  /// Whether another member may serve a call that this one failed.
  private static boolean unavailable(Status status, CallTrace trace) {
    return switch (status.getCode()) {
      case UNAVAILABLE -> true;
      // A lost connection. gRPC reports it as unknown if it occurs during a write.
      case UNKNOWN, INTERNAL, CANCELLED ->
          !trace.answered() || TransportRefusals.lacksStatus(status);
      default -> false;
    };
  }
}
