package io.concordkv.sim.workload;

import io.concordkv.base.ConcordException;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.Reply;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.SimEnv;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The reply to a call that its client may cancel before the response.
final class EndedCall<T> implements Reply<T> {
  static final String ANSWERED = "I15 ended-call-is-answered";

  private final Reply<T> reply;

  /// Environment of the called node, in its life at the time of the call.
  private final SimEnv env;

  private boolean answered;
  private boolean cancelled;
  private @Nullable Runnable task;

  EndedCall(SimNode node, Reply<T> reply) {
    this.reply = reply;
    env = Objects.requireNonNull(node.env());
  }

  @Override
  public void done(T answer) {
    answered = true;
    reply.done(answer);
  }

  @Override
  public void failed(ConcordException error) {
    answered = true;
    reply.failed(error);
  }

  @Override
  public Caller caller() {
    return reply.caller();
  }

  @Override
  public boolean cancelled() {
    return cancelled;
  }

  @Override
  public void whenCancelled(Runnable task) {
    this.task = task;
  }

  void cancel() {
    cancelled = true;
    if (task != null) {
      task.run();
    }
  }

  /// Cancels the call of a write. The node must respond immediately and keep nothing of the call.
  void cancelWrite() {
    cancel();
    if (env.alive()) {
      env.loop()
          .post(() ->
              Violation.unless(answered, ANSWERED, "a node keeps a write whose caller has gone"));
    }
  }
}
