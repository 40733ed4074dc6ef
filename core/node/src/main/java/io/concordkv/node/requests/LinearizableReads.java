package io.concordkv.node.requests;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Clock;
import io.concordkv.base.env.Env;
import io.concordkv.base.metrics.Measure;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestDelay;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/// Linearizable reads: they see all writes acknowledged before them. A [Confirmation] is a
/// ReadIndex (Ongaro 2014, section 6.4), or a call to the sequencer of an ordered shard. Without a
/// leader, a read is retried until its timeout.
///
/// Each confirmed read proves that this replica has all writes acknowledged before the read began.
/// [#awaitWithin] serves later reads from that proof, by the monotonic clock of this node alone.
public final class LinearizableReads implements ShardComponent {
  /// As in etcd, which then asks the leader again.
  private static final long SLOW_NANOS = 500_000_000;

  private final NodeConfig config;
  private final ObjLongConsumer<Measure> measures;
  private final Clock clock;
  private final Confirmation confirmation;

  /// Reads to retry, oldest first.
  private final LinkedHashSet<Waiting> again = new LinkedHashSet<>();

  /// Reads without a response.
  private int open;

  private boolean closed;

  /// The start of the newest confirmed read; valid if `confirmed`.
  private long confirmedNanos;

  /// Whether any read has been confirmed, so that the staleness of the state has a bound.
  private boolean confirmed;

  /// Whether a read is renewing that bound in the background.
  private boolean refreshing;

  /// A read without a response. The replica keeps it until its own quorum round ends, so a
  /// cancelled read releases its content.
  private final class Waiting {
    final long startNanos = clock.nanos();

    /// The waiting request, or null once the wait has ended.
    private @Nullable Reply<?> request;

    /// The read to run, or null once the wait has ended.
    private @Nullable Runnable read;

    Waiting(Reply<?> request, Runnable read) {
      this.request = request;
      this.read = read;
      open++;
    }

    /// Runs the read, or fails it with `refusal`. Does nothing if it has already ended.
    void end(@Nullable ErrorCode refusal) {
      var caller = request;
      var now = read;
      request = null;
      read = null;
      if (caller == null || now == null) {
        return;
      }
      open--;
      long nanos = clock.nanos() - startNanos;
      if (nanos > SLOW_NANOS) {
        measures.accept(Measure.SLOW_READ_INDEX, 1);
        if (refusal != null) {
          measures.accept(Measure.FAILED_READ_INDEX, 1);
        }
      }
      if (refusal != null) {
        caller.failed(new ConcordException(refusal));
      } else if (caller.cancelled()) {
        caller.failed(new ConcordException(ErrorCode.CANCELED));
      } else {
        caller.caller().delayed(RequestDelay.QUORUM, nanos);
        now.run();
      }
    }

    void cancel() {
      again.remove(this);
      end(ErrorCode.CANCELED);
    }

    boolean ended() {
      return request == null;
    }
  }

  /// The way to learn that this replica is current.
  public interface Confirmation {
    /// Runs `then` later. Its argument is 0 after a failure. Otherwise this replica has all writes
    /// that were acknowledged before this call.
    void request(LongConsumer then);
  }

  public LinearizableReads(NodeConfig config, Env env, Confirmation confirmation) {
    this.config = config;
    measures = env::measure;
    clock = env.clock();
    this.confirmation = confirmation;
  }

  /// Runs `read` once everything acknowledged before now is applied here, or fails `request`.
  public void await(Reply<?> request, Runnable read) {
    if (closed) {
      request.failed(new ConcordException(ErrorCode.STOPPED));
    } else if (open >= config.maxPending()) {
      request.failed(new ConcordException(ErrorCode.TOO_MANY_REQUESTS));
    } else {
      var waiting = new Waiting(request, read);
      request.whenCancelled(waiting::cancel);
      attempt(waiting);
    }
  }

  /// Runs `read` once everything acknowledged more than `stalenessNanos` ago is applied here, or
  /// fails `request`. Regular calls never wait for another member while a quorum is reachable.
  public void awaitWithin(long stalenessNanos, Reply<?> request, Runnable read) {
    if (stalenessNanos <= 0 || !confirmed || closed) {
      await(request, read);
      return;
    }
    long now = clock.nanos();
    long ageNanos = now - confirmedNanos;
    if (ageNanos >= stalenessNanos) {
      await(request, read);
      return;
    }
    if (ageNanos >= stalenessNanos / 2 && !refreshing) {
      refreshing = true;
      confirmation.request(index -> {
        refreshing = false;
        if (index != 0) {
          confirm(now);
        }
      });
    }
    read.run();
  }

  private void confirm(long askedNanos) {
    if (!confirmed || askedNanos - confirmedNanos > 0) {
      confirmed = true;
      confirmedNanos = askedNanos;
    }
  }

  public int size() {
    return open;
  }

  private void attempt(Waiting waiting) {
    confirmation.request(index -> {
      if (closed) {
        waiting.end(ErrorCode.STOPPED);
      } else if (index != 0) {
        confirm(waiting.startNanos);
        waiting.end(null);
      } else if (!waiting.ended()) {
        again.add(waiting);
      }
    });
  }

  @Override
  public boolean isAwaited() {
    return open > 0;
  }

  @Override
  public void sweep() {
    long now = clock.nanos();
    for (var waiting : drain()) {
      if (now - waiting.startNanos >= config.requestTimeout().toNanos()) {
        waiting.end(ErrorCode.TIMEOUT);
      } else {
        attempt(waiting);
      }
    }
  }

  /// The [Confirmation] ends the reads that it holds.
  @Override
  public void stop() {
    closed = true;
    drain().forEach(waiting -> waiting.end(ErrorCode.STOPPED));
  }

  private List<Waiting> drain() {
    var all = List.copyOf(again);
    again.clear();
    return all;
  }
}
