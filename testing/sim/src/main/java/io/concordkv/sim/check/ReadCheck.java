package io.concordkv.sim.check;

import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.node.api.Answer;
import io.concordkv.sim.model.ApiModel;
import io.concordkv.sim.model.ModelReplay;
import io.concordkv.sim.violation.Violation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/// Checks the responses to reads. Each response names the revision of the read. That revision must
/// have been current at some time between request and response. The response must equal the model's
/// content at that revision.
public final class ReadCheck {
  public static final String STALE = "I12 stale-read";
  public static final String FUTURE = "model.future-revision";
  public static final String COMPACTED = "model.compacted";

  private final ApiModel model;
  private final ArrayDeque<Runnable> claims = new ArrayDeque<>();
  private long acknowledged = 1;
  private long compactionTold = -1;

  /// A read request.
  ///
  /// @param revision the lowest revision that the response may come from
  /// @param compacted the known compaction revision; lower revisions were already unreadable
  public record Ask(String node, long member, long revision, long compacted) {}

  public ReadCheck(ModelReplay replay) {
    model = replay.model();
  }

  /// The newest revision that any client has received. A linearizable read must not return an older
  /// one.
  public long acknowledged() {
    return acknowledged;
  }

  /// Records that a client has received `revision`.
  public void acknowledged(long revision) {
    acknowledged = Math.max(acknowledged, revision);
  }

  /// Records that a client knows of the compaction to `revision`. Lower revisions are unreadable.
  public void compacted(long revision) {
    compactionTold = Math.max(compactionTold, revision);
  }

  /// Registers a read that must include all acknowledged writes of all clients.
  public Ask linearizable(String node, long member) {
    return new Ask(node, member, acknowledged, compactionTold);
  }

  /// Registers a read of a member's local state, which is at `revision` and compacted to
  /// `compacted`.
  public Ask serializable(String node, long member, long revision, long compacted) {
    return new Ask(node, member, revision, compacted);
  }

  /// Checks I12 as soon as the response arrives.
  public void fresh(Ask ask, long revision) {
    Violation.unless(
        revision >= ask.revision,
        STALE,
        () -> "an answer from revision " + revision + " to " + ask);
  }

  public void ranged(Ask ask, RangeQuery query, Answer<Result.Ranged> answer) {
    fresh(ask, answer.header().revision());
    claims.add(() -> {
      header(ask, answer);
      readable(ask, query, answer.value());
      var expected = model.range(query, answer.value().revision());
      Violation.unless(
          expected.equals(answer.value()),
          AnswerChecks.RANGE,
          () -> ask + " " + query + " was told " + answer.value() + ", the model says " + expected);
    });
  }

  public void committed(Ask ask, Operation.GuardedCommit commit, Answer<Result> answer) {
    fresh(ask, answer.header().revision());
    claims.add(() -> {
      header(ask, answer);
      long now = answer.value().revision();
      for (var query : queries(commit, now)) {
        readable(ask, query, answer.value());
      }
      var expected = model.read(commit, now);
      Violation.unless(
          expected.equals(answer.value()),
          AnswerChecks.COMMIT,
          () ->
              ask + " " + commit + " was told " + answer.value() + ", the model says " + expected);
    });
  }

  /// Checks a failed read. The codes `COMPACTED` and `FUTURE_REVISION` require a matching query in
  /// `queries`.
  public void failed(Ask ask, List<RangeQuery> queries, ErrorCode code) {
    claims.add(() -> {
      boolean fits =
          switch (code) {
            case COMPACTED ->
                queries.stream()
                    .anyMatch(query ->
                        query.revision() > 0 && query.revision() < model.compactRevision());
            case FUTURE_REVISION ->
                queries.stream().anyMatch(query -> query.revision() > ask.revision);
            default -> true;
          };
      Violation.unless(
          fits,
          code == ErrorCode.COMPACTED ? COMPACTED : FUTURE,
          () -> ask + " " + queries + " failed with " + code + " at revision " + model.revision());
    });
  }

  /// Checks the responses since the last call, like [WriteCheck#judge()].
  public void judge() {
    for (var claim = claims.poll(); claim != null; claim = claims.poll()) {
      claim.run();
    }
  }

  private void header(Ask ask, Answer<? extends Result> answer) {
    long revision = answer.value().revision();
    Violation.unless(
        answer.header().revision() == revision
            && answer.header().memberId() == ask.member
            && revision <= model.revision(),
        AnswerChecks.HEADER,
        () -> answer + " to " + ask + " at revision " + model.revision());
  }

  private static void readable(Ask ask, RangeQuery query, Result result) {
    Violation.unless(
        query.revision() <= 0 || query.revision() >= ask.compacted,
        COMPACTED,
        () -> ask + " " + query + " was told " + result);
    Violation.unless(
        query.revision() <= result.revision(),
        FUTURE,
        () -> ask + " " + query + " was told " + result);
  }

  /// The range queries of the branch that the commit takes.
  private List<RangeQuery> queries(Operation.GuardedCommit commit, long now) {
    var queries = new ArrayList<RangeQuery>();
    for (var operation : model.holds(commit, now) ? commit.success() : commit.failure()) {
      if (operation instanceof Operation.Range(var query)) {
        queries.add(query);
      }
    }
    return queries;
  }
}
