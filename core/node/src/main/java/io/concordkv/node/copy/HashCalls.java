package io.concordkv.node.copy;

import io.concordkv.backup.journal.ContentHash;
import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.journal.CopyErrors;
import io.concordkv.node.requests.ShardContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Serves [MemberCall#CONTENT_HASH] for one replica. All callers share one computation. A long one
/// gives them empty responses, so that they notice a new leader. On the loop.
final class HashCalls {
  private static final Duration PATIENCE = Duration.ofSeconds(1);

  private final ShardContext shard;
  private final Consumer<CorruptionError> damaged;
  private final List<Completion<Bytes>> waiting = new ArrayList<>();

  /// The running computation, or null.
  private @Nullable ShardHashing running;

  /// The result of the last one, or null.
  private @Nullable ContentHash last;

  /// The stamp of the journal at the last hash. With another one, the content may be replaced.
  private long stamp;

  HashCalls(ShardContext shard, Consumer<CorruptionError> damaged) {
    this.shard = shard;
    this.damaged = damaged;
  }

  void serve(long least, Completion<Bytes> reply) {
    var state = shard.state();
    if (last != null && last.position() >= least && stamp == state.journal().stamp()) {
      reply.done(CallPayloads.encode(last::write));
      return;
    } else if (state.store().reloading() || state.journal().position() < least) {
      throw CopyErrors.of(ErrorCode.TIMEOUT, "the shard is behind its copy, or loads its keys");
    }
    waiting.add(reply);
    shard.env().loop().afterOrAtEnd(PATIENCE, this::release);
    if (running == null) {
      last = null;
      stamp = state.journal().stamp();
      running = new ShardHashing(shard.env(), shard.group(), state, state.store().revision());
      running.run(
          hash -> {
            running = null;
            last = hash;
            release();
          },
          damage -> {
            running = null;
            damaged.accept(damage);
          });
    }
  }

  /// The callers then ask again.
  private void release() {
    var all = List.copyOf(waiting);
    waiting.clear();
    all.forEach(reply -> reply.done(Bytes.EMPTY));
  }

  void stop() {
    if (running != null) {
      running.stop();
    }
  }
}
