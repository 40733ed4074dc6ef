package io.concordkv.node.requests;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Clock;
import io.concordkv.mvcc.PurgeStep;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import io.concordkv.node.shard.ShardStateMachine;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Physical compactions, which get a response after this node has deleted the unreadable revisions.
/// The leader proposes the deletions step by step. A caller waits as long as the steps go on.
///
/// Each compaction gets a place here before it is proposed. After the commit no bound can refuse it
/// any more.
public final class CompactionWaiters implements ShardComponent {
  private final NodeConfig config;
  private final Clock clock;
  private final ShardStateMachine shard;

  /// Applied compactions without a response.
  private final LinkedHashSet<Compaction<?>> waiting = new LinkedHashSet<>();

  /// Places of compactions without a response, applied or not.
  private int taken;

  /// The next step of the purge, or null if there is none.
  private @Nullable PurgeStep next;

  /// The time of the last progress of the purge, or of the start of the wait, in nanoseconds.
  private long since;

  private boolean closed;

  /// The reply to a compaction: waits for the deletions before it passes the result on.
  private final class Compaction<T> {
    private final Reply<T> reply;
    private @Nullable T result;

    Compaction(Reply<T> reply) {
      this.reply = reply;
    }

    void done(T result) {
      this.result = result;
      if (closed) {
        failed(new ConcordException(ErrorCode.STOPPED));
        return;
      }
      if (waiting.isEmpty()) {
        since = clock.nanos();
      }
      waiting.add(this);
      reply.whenCancelled(() -> {
        if (waiting.remove(this)) {
          failed(new ConcordException(ErrorCode.TIMEOUT));
        }
      });
      sweep();
    }

    void failed(ConcordException error) {
      taken--;
      reply.failed(error);
    }

    void purged() {
      taken--;
      reply.done(Objects.requireNonNull(result));
    }
  }

  public CompactionWaiters(NodeConfig config, Clock clock, ShardStateMachine shard) {
    this.config = config;
    this.clock = clock;
    this.shard = shard;
  }

  /// Takes a place for a compaction, then has `propose` propose it with the reply to use. `reply`
  /// gets the result after the deletions, or a refusal if all places are taken.
  public <T> void start(Reply<T> reply, Consumer<Reply<T>> propose) {
    if (taken >= config.maxPending()) {
      reply.failed(new ConcordException(ErrorCode.TOO_MANY_REQUESTS));
    } else {
      taken++;
      var compaction = new Compaction<>(reply);
      propose.accept(new RequestStep<T>(reply, compaction::done, compaction::failed));
    }
  }

  @Override
  public void sweep() {
    if (waiting.isEmpty()) {
      return;
    }
    long now = clock.nanos();
    var step = shard.store().purgeStep();
    if (step == null) {
      drain().forEach(Compaction::purged);
    } else if (!step.equals(next)) {
      since = now;
    } else if (now - since >= config.requestTimeout().toNanos()) {
      fail(ErrorCode.TIMEOUT);
    }
    next = step;
  }

  @Override
  public void stop() {
    closed = true;
    fail(ErrorCode.STOPPED);
  }

  private void fail(ErrorCode why) {
    drain().forEach(each -> each.failed(new ConcordException(why)));
  }

  private List<Compaction<?>> drain() {
    var all = List.copyOf(waiting);
    waiting.clear();
    return all;
  }
}
