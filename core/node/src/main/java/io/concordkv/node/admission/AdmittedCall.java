package io.concordkv.node.admission;

import io.concordkv.base.ConcordException;
import io.concordkv.base.env.Env;
import io.concordkv.mvcc.Result;
import io.concordkv.node.admission.KeyspaceCounts.Count;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.ForwardingReply;
import io.concordkv.node.api.Reply;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A call from its arrival until its response, with its token and its rows in the window.
final class AdmittedCall<T> implements ForwardingReply<T> {
  /// A large response counts until it has left, but a slow client gets only this much time.
  private static final Duration SEND_TIME = Duration.ofMillis(100);

  final CallCost cost;
  final KeyspaceCounts counts;

  /// Whether it only releases something. It then takes no token, and is never rejected.
  final boolean releases;

  /// Whether it is above the rate limit.
  boolean exceeded;

  private final AdmissionQueue queue;
  private final Env env;
  private final Reply<T> reply;
  private final Consumer<Reply<T>> request;

  /// Whether the call has used a token of the rate limit that has not been refunded.
  private boolean hasToken;

  /// The rows that the call holds in the window.
  private long heldRows;

  /// The estimate that this call is a sample for, or null.
  private @Nullable ServiceTime service;

  /// The time at which the call left the queue.
  private long startNanos;

  /// The number of similar calls in progress at that time.
  private int concurrent;

  AdmittedCall(AdmissionQueue queue, CallCost cost, Reply<T> reply, Consumer<Reply<T>> request) {
    this.queue = queue;
    this.cost = cost;
    this.reply = reply;
    this.request = request;
    env = queue.node.env;
    counts = queue.node.arrived(queue.keyspace);
    counts.add(cost.kind() == CallCost.Kind.READ ? Count.READS : Count.WRITES, 1);
    releases =
        cost.kind() == CallCost.Kind.CLEANUP
            && (cost.released() == null || queue.releasing.add(cost.released()));
  }

  boolean needsToken() {
    return !releases && queue.keyspace.limit().callsPerSecond() > 0 && !caller().isCharged();
  }

  void exceedRate() {
    if (!exceeded) {
      exceeded = true;
      counts.add(Count.RATE_LIMITED, 1);
    }
    queue.keyspace.exceeded(env.clock().nanos());
  }

  /// @param measured gets the duration of the call. It is null if the shard is not busy
  void start(@Nullable ServiceTime measured) {
    if (needsToken()) {
      hasToken = queue.keyspace.takeToken();
      if (!hasToken) {
        exceedRate();
      }
    }
    if (measured != null) {
      service = measured;
      startNanos = env.clock().nanos();
      concurrent = measured.started();
    }
    heldRows = queue.hold(cost);
    caller().markBegun();
    request.accept(this);
  }

  private void end() {
    if (service != null) {
      service.ended();
      service = null;
    }
    if (releases) {
      queue.releasing.remove(cost.released());
    }
    releaseRows();
  }

  private void releaseRows() {
    if (heldRows > 0) {
      queue.release(heldRows);
      heldRows = 0;
    }
  }

  private void sample() {
    if (service != null) {
      service.sample(startNanos, env.clock().nanos(), concurrent);
    }
  }

  @Override
  public Reply<?> request() {
    return reply;
  }

  @Override
  public void done(T answer) {
    sample();
    end();
    counts.add(Count.WRITTEN_BYTES, cost.writtenBytes());
    if (answer instanceof Answer<?> some && some.value() instanceof Result result) {
      counts.add(Count.READ_BYTES, CallCost.returnedBytes(result));
    }
    reply.done(answer);
  }

  /// Only large responses come here. They take processor time until they have left, so they count
  /// again.
  @Override
  public void whenSent(Runnable task) {
    if (heldRows > 0 || cost.rows() < AdmissionWindow.SMALL_ROWS) {
      reply.whenSent(task);
      return;
    }
    heldRows = queue.hold(cost);
    var timer = env.loop().after(SEND_TIME, this::releaseRows);
    reply.whenSent(() -> {
      timer.cancel();
      releaseRows();
      task.run();
    });
  }

  @Override
  public void failed(ConcordException error) {
    if (cancelled()) {
      // If all calls time out, their durations are the only samples.
      sample();
    }
    end();
    // Neither callers without a permission nor calls that another limit rejects use up the rate.
    boolean refunded =
        switch (error.code()) {
          case USER_EMPTY,
              USER_NOT_FOUND,
              INVALID_AUTH_TOKEN,
              PERMISSION_DENIED,
              TOO_MANY_REQUESTS ->
              true;
          default -> false;
        };
    if (refunded && hasToken) {
      hasToken = false;
      queue.keyspace.returnToken();
    }
    reply.failed(error);
  }
}
