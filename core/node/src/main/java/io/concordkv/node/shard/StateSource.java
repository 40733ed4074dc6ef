package io.concordkv.node.shard;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.Env;
import io.concordkv.node.auth.StoredAuth;
import io.concordkv.node.table.ShadowTable;
import io.concordkv.node.table.ShardKeys;
import io.concordkv.node.table.SplitTable;
import io.concordkv.raft.SnapshotMark;
import io.concordkv.replica.SnapshotPart;
import io.concordkv.replica.SnapshotSource;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import io.concordkv.storage.engine.lsm.LsmEngine;
import io.concordkv.storage.engine.lsm.transfer.FrozenFiles;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A shard's state for another replica.
///
/// - As files, if the files of this replica are deterministic. The receiver keeps those that it
///   already has, and its files are deterministic from then on. This waits for a durable flush
///   point behind the required index.
/// - As pairs otherwise: for a witness, during an upgrade, from a replica that flushed alone, or if
///   no flush point comes in time.
final class StateSource implements SnapshotSource {
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  /// The access to the state machine.
  interface Shard {
    /// The last durable flush point; null if the files of this replica are not deterministic.
    @Nullable SnapshotMark durable();

    SnapshotMark applied();

    /// Requests a flush point.
    void flush();

    LsmEngine engine();
  }

  /// The frozen state.
  private sealed interface Frozen {
    void close();
  }

  private record Files(FrozenFiles files) implements Frozen {
    @Override
    public void close() {
      files.close();
    }
  }

  private record Pairs(View view, Cursor cursor) implements Frozen {
    @Override
    public void close() {
      cursor.close();
      view.close();
    }
  }

  private final Env env;
  private final Shard shard;
  private final long from;
  private final boolean bare;
  private final int partBytes;

  /// The time of the first [#isReady()]. A stream may wait for other streams before that.
  private @Nullable Long since;

  /// The state to send, or null until it is ready.
  private @Nullable Frozen frozen;

  /// Its position, or null until then.
  private @Nullable SnapshotMark mark;

  /// Whether the first part has been returned.
  private boolean begun;

  /// The unsent part of the description of files.
  private Bytes description = Bytes.EMPTY;

  StateSource(Env env, Shard shard, long from, boolean bare, int partBytes) {
    this.env = env;
    this.shard = shard;
    this.from = from;
    this.bare = bare;
    this.partBytes = partBytes;
  }

  @Override
  public boolean isReady() {
    if (frozen != null) {
      return true;
    }
    var durable = shard.durable();
    if (bare || durable == null || hasWaited() || env.fault("snapshot/pairs")) {

      mark = shard.applied();
      var view = shard.engine().view();
      var range = bare ? ShardKeys.GROUP : KeyRange.ALL;
      frozen = new Pairs(view, view.scan(range, Order.ASCENDING));
      env.reached("snapshot/of-pairs");
    } else if (durable.last().index() >= from) {
      mark = durable;
      frozen = new Files(shard.engine().frozenFiles());
      env.reached("snapshot/of-files");
    } else {
      shard.flush();
    }
    return frozen != null;
  }

  private boolean hasWaited() {
    long now = env.clock().nanos();
    since = since == null ? now : since;
    return now - since >= PATIENCE.toNanos();
  }

  @Override
  public SnapshotMark mark() {
    return Objects.requireNonNull(mark, "it is ready");
  }

  @Override
  public @Nullable SnapshotPart next() {
    var state = Objects.requireNonNull(frozen, "it is ready");
    boolean first = !begun;
    begun = true;
    return switch (state) {
      case Pairs(_, var cursor) ->
          first
              ? new StatePart.Heading.Pairs().part()
              : PairStream.next(
                  cursor,
                  partBytes,
                  key ->
                      bare
                          && (StoredAuth.isUserOrRole(key)
                              || key.equals(SplitTable.KEY)
                              || key.equals(ShadowTable.REPORT)));
      case Files(var files) -> {
        if (first) {
          description = files.description();
          yield new StatePart.Heading.Files(description.length()).part();
        }
        if (!description.isEmpty()) {
          yield StatePart.of(nextOfDescription());
        }
        var piece = files.next(partBytes);
        yield piece == null ? null : StatePart.of(piece);
      }
    };
  }

  private Bytes nextOfDescription() {
    int end = Math.min(partBytes, description.length());
    var next = description.slice(0, end);
    description = description.slice(end);
    return next;
  }

  @Override
  public void close() {
    if (frozen != null) {
      frozen.close();
    }
  }
}
