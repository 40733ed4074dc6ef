package io.concordkv.node.leases;

import io.concordkv.base.ConcordException;
import io.concordkv.mvcc.Result;
import io.concordkv.node.admission.CallCost;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.LeaseState;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import io.concordkv.node.leases.LeaseQueries.Told;
import io.concordkv.node.requests.NodeFrames.Question;
import io.concordkv.node.requests.ReadAdmission;
import io.concordkv.node.requests.RequestAdmission;
import io.concordkv.node.requests.RequestDispatcher;
import io.concordkv.node.requests.RequestGuard;
import io.concordkv.node.requests.ResponseHeaders;
import java.util.List;
import java.util.function.Function;

/// The requests of clients for leases. Any thread may call it.
public final class LeaseRequests {
  private final RequestDispatcher dispatcher;
  private final ReadAdmission admission;
  private final RequestGuard guard;
  private final RequestAdmission limits;
  private final LeaseGrants grants;
  private final LeaseQueries queries;
  private final ResponseHeaders headers;

  public LeaseRequests(
      RequestDispatcher dispatcher,
      ReadAdmission admission,
      RequestGuard guard,
      RequestAdmission limits,
      LeaseGrants grants,
      LeaseQueries queries,
      ResponseHeaders headers) {
    this.dispatcher = dispatcher;
    this.admission = admission;
    this.guard = guard;
    this.limits = limits;
    this.grants = grants;
    this.queries = queries;
    this.headers = headers;
  }

  /// Grants a lease. If `id` is 0, the node chooses one.
  public void grant(long id, long ttlSeconds, Reply<Answer<Result>> reply) {
    dispatcher.start(
        reply,
        waiting ->
            limits.withSlot(
                CallCost.GRANT,
                waiting,
                caller -> grants.grant(id, ttlSeconds, headers.forResult(caller))));
  }

  /// The granted TTL, or 0 if there is no such lease.
  public void keepAlive(long id, Reply<Answer<Long>> reply) {
    ask(Question.KEEP_ALIVE, id, LeaseState::ttlSeconds, reply);
  }

  /// @param keys whether the response contains the keys of the lease
  public void timeToLive(long id, boolean keys, Reply<Answer<LeaseState>> reply) {
    ask(keys ? Question.TIME_TO_LIVE_AND_KEYS : Question.TIME_TO_LIVE, id, state -> state, reply);
  }

  private <T> void ask(
      Question question, long id, Function<LeaseState, T> part, Reply<Answer<T>> reply) {
    Function<Told, Answer<T>> answer =
        told -> new Answer<>(headers.of(told.revision()), part.apply(told.state()));
    dispatcher.start(
        reply,
        caller -> {
          var step =
              RequestStep.<Told>of(
                  caller,
                  told -> {
                    var refused = guard.keysRefusal(told.state().keys(), caller.caller());
                    if (refused == null) {
                      caller.done(answer.apply(told));
                    } else {
                      caller.failed(new ConcordException(refused));
                    }
                  });
          if (guard.enforced()) {
            guard.ask(question, id, step, () -> queries.ask(question, id, step));
          } else {
            queries.ask(question, id, step);
          }
        });
  }

  /// The ids of the leases that this node knows.
  public void list(Reply<Answer<List<Long>>> reply) {
    dispatcher.start(reply, caller -> admission.admit(true, caller, () -> answerList(caller)));
  }

  private void answerList(Reply<Answer<List<Long>>> caller) {
    if (guard.enforced()) {
      guard.listLeases(caller, () -> headers.answer(caller, queries.leases()));
    } else {
      headers.answer(caller, queries.leases());
    }
  }
}
