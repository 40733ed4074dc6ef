package io.concordkv.node.requests;

import io.concordkv.base.env.Env;
import io.concordkv.base.metrics.Measure;
import io.concordkv.mvcc.Result;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;

/// Replies that report their reads for the metrics.
final class ReadMeasures {
  private ReadMeasures() {}

  static Reply<Result.Ranged> ofRange(Env env, Reply<Result.Ranged> reply) {
    long startNanos = env.clock().nanos();
    return new RequestStep<>(
        reply,
        result -> {
          env.measure(Measure.RANGE, "true", env.clock().nanos() - startNanos);
          reply.done(result);
        },
        error -> {
          env.measure(Measure.RANGE, "false", env.clock().nanos() - startNanos);
          reply.failed(error);
        });
  }

  static Reply<Result> ofCommit(Env env, Reply<Result> reply) {
    return RequestStep.of(
        reply,
        result -> {
          env.measure(Measure.TRANSACTION, 1);
          if (result instanceof Result.Committed committed) {
            committed.results().forEach(_ -> env.measure(Measure.NESTED_RANGE, 1));
          }
          reply.done(result);
        });
  }
}
