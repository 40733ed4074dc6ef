package io.concordkv.node.sharded;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Workers;
import io.concordkv.mvcc.store.PartialCopy;
import io.concordkv.node.cluster.HashBuckets;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.command.SplitCommand;
import io.concordkv.node.intent.TransactionKeys;
import io.concordkv.node.requests.ShardContext;
import io.concordkv.node.shard.StateReads;
import io.concordkv.node.table.LeaseTimes;
import io.concordkv.storage.engine.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// Sends the rows of a parent to one half, a piece at a time. The half stores the position, so any
/// leader of the parent can continue. On the loop.
final class HalfCopier {
  /// Limit of a piece. Each replica applies it in a few milliseconds.
  private static final int PIECE_BYTES = 256 << 10;

  /// The time in which the copy of the history must come nearer to its end.
  private static final long GAIN_NANOS = 60_000_000_000L;

  private final ShardContext parent;
  private final ShardDescriptor half;
  private final Predicate<Bytes> wanted;
  private final Runnable progress;
  private final Consumer<String> impossible;

  /// Whether a piece is being read or sent.
  private boolean busy;

  /// Whether the last piece has reached the parent's latest revision.
  private boolean caughtUp;

  /// The number of missing revisions at the last check, or the maximum before the first check.
  private long lag = Long.MAX_VALUE;

  /// The time of the last check that the copy gains on the writes.
  private long checkedNanos;

  /// @param progress runs after each applied piece
  /// @param impossible gets the reason why the copy cannot end
  HalfCopier(
      ShardContext parent,
      KeyspaceDescriptor keyspace,
      ShardDescriptor half,
      Runnable progress,
      Consumer<String> impossible) {
    this.parent = parent;
    this.half = half;
    this.progress = progress;
    this.impossible = impossible;
    var buckets = new HashBuckets(keyspace.partitioning());
    wanted = key -> half.hasBucket(buckets.bucket(key));
  }

  long id() {
    return half.id();
  }

  /// Whether the last piece had all changes up to its time.
  boolean isCaughtUp() {
    return caughtUp;
  }

  /// Sends the next piece, unless one is on its way.
  ///
  /// @param target the replica of the half on this node
  /// @param withLeaseTimes whether the half gets the recorded times of leases. A frozen parent
  ///   confirms no renewal, so they never end a lease early
  void send(ShardContext target, boolean withLeaseTimes) {
    var received = target.state().tables().split();
    if (busy || received.isFilled()) {
      return;
    }
    busy = true;
    var split = parent.state().tables().split();
    boolean frozen = split.phase() == SplitCommand.Phase.FROZEN;
    var archived = parent.state().transactions().results().archive().closedRows(split.lowerHalf());
    var last = new ArrayList<KeyRange>(withLeaseTimes ? List.of(LeaseTimes.ROWS) : List.of());
    last.addAll(TransactionKeys.recordsAndResultsWithout(archived));
    var plan =
        new PartialCopy.Plan(
            wanted,
            split.baseRevision(),
            frozen,
            List.of(archived, TransactionKeys.OUTCOMES),
            last);
    var config = parent.config();
    int bytes =
        Math.min(
            Math.min(PIECE_BYTES, config.maxEntryBytes() / 2),
            4 * config.background().snapshotChunkBytes());
    var copy = new PartialCopy(parent.state().store(), plan, bytes);
    long number = received.pieces();
    var from = received.position();
    StateReads.run(
        parent.env(),
        Workers.Lane.SCAN,
        () -> copy.read(from),
        piece -> submit(target, number, piece),
        damage -> impossible.accept("its data is damaged: " + damage.getMessage()));
  }

  private void submit(ShardContext target, long number, PartialCopy.Piece piece) {
    target
        .writes()
        .submit(
            new SplitCommand.Fill(number, piece.rows(), piece.next()),
            () -> {
              busy = false;
              caughtUp = piece.caughtUp();
              checkGain(piece.next().revision());
              parent.env().reached("split/piece");
              progress.run();
            },
            this::failed);
  }

  /// A split without an end would keep all rows of the parent, and fill the disk.
  private void checkGain(long copiedRevision) {
    long now = parent.env().clock().nanos();
    if (caughtUp || copiedRevision == 0) {
      lag = Long.MAX_VALUE;
    } else if (lag == Long.MAX_VALUE || now - checkedNanos > GAIN_NANOS) {
      long missing = parent.state().store().revision() - copiedRevision;
      if (missing > lag) {
        impossible.accept("clients write faster than it is copied");
      }
      lag = missing;
      checkedNanos = now;
    }
  }

  private void failed(ConcordException why) {
    busy = false;
    if (why.code() == ErrorCode.NO_SPACE) {
      impossible.accept("a half exceeds its quota, or a member lacks the memory or disk for it");
    } else if (why.code() == ErrorCode.REQUEST_TOO_LARGE) {
      impossible.accept("a key-value pair is too large for the copy: raise --max-request-bytes");
    }
  }
}
