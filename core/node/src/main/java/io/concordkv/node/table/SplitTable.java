package io.concordkv.node.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Revision;
import io.concordkv.mvcc.store.PartialCopy;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.SplitCommand;
import io.concordkv.node.command.SplitCommand.Phase;
import io.concordkv.node.intent.TransactionKeys;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The part of a shard in splits: its phase as a parent, and its progress as a half. A shard can be
/// a half first and a parent later. On the loop.
public final class SplitTable implements ReplicatedTable<SplitCommand>, ApplyObserver {
  public static final Bytes KEY = ShardKeys.named("split").finish();

  private final ClusterNotices notices;
  private final LeaseTimes leaseTimes;
  private final List<Runnable> observers = new ArrayList<>();

  private final Supplier<ShardData> data;

  /// The id of the lower half in this shard's last split.
  private long lowerHalf;

  /// This shard's phase as a parent.
  private Phase phase = Phase.CANCELLED;

  /// The revision at which that split began.
  private long baseRevision;

  /// The number of pieces that this shard has got as a half.
  private long pieces;

  /// The position of the next piece in the parent.
  private PartialCopy.Position position = PartialCopy.Position.START;

  /// Whether this half has all rows of its parent.
  private boolean filled;

  /// Stands for a missing row.
  private final Bytes unused = row();

  /// Whether the current batch starts or ends the service of the shard.
  private boolean switched;

  SplitTable(ClusterNotices notices, LeaseTimes leaseTimes, Supplier<ShardData> data) {
    this.data = data;
    this.notices = notices;
    this.leaseTimes = leaseTimes;
  }

  /// Whether a split refuses the steps that prepare or decide a transaction.
  ///
  /// @param kept whether the step only stores one of the `KeptRecords`
  public boolean pausesStep(boolean kept) {
    return !serves() || (phase == Phase.DRAINING && !kept);
  }

  /// Runs `observer` when [#serves] may have changed. The rest of the state may still be loading.
  public void observe(Runnable observer) {
    observers.add(observer);
  }

  /// The lower half of the latest split of this shard, or 0 if it has had no split.
  public long lowerHalf() {
    return lowerHalf;
  }

  public Phase phase() {
    return phase;
  }

  /// Whether this shard is being split, or was split.
  public boolean isRunning() {
    return phase != Phase.CANCELLED;
  }

  /// The revision at the start of the split.
  public long baseRevision() {
    return baseRevision;
  }

  /// The number of pieces that this half has received.
  public long pieces() {
    return pieces;
  }

  /// The start of its next piece.
  public PartialCopy.Position position() {
    return position;
  }

  /// Whether this shard is a half with all its rows.
  public boolean isFilled() {
    return filled;
  }

  /// False in a frozen parent and in an incomplete half: other shards may have newer data.
  public boolean serves() {
    return phase != Phase.FROZEN && (pieces == 0 || filled);
  }

  @Override
  public Class<SplitCommand> commands() {
    return SplitCommand.class;
  }

  @Override
  public void load(Engine engine) {
    var stored = engine.get(KEY);
    var in = new ByteReader(stored == null ? unused : stored);
    lowerHalf = in.u64();
    phase = Phase.read(in);
    baseRevision = in.varint();
    pieces = in.varint();
    position = PartialCopy.Position.read(in);
    filled = in.flag();
    in.end();

    observers.forEach(Runnable::run);
  }

  @Override
  public @Nullable ErrorCode apply(
      SplitCommand command, Principal by, long index, WriteBatch batch) {
    var state = data.get();
    var refusal =
        switch (command) {
          case SplitCommand.Advance advance -> advance(advance, state);
          case SplitCommand.Fill fill -> fill(fill, state, index, batch);
        };
    if (refusal == null) {
      batch.put(KEY, row());
    }
    return refusal;
  }

  private Bytes row() {
    var out = new ByteWriter().u64(lowerHalf);
    phase.write(out);
    position.write(out.varint(baseRevision).varint(pieces));
    return out.flag(filled).finish();
  }

  private @Nullable ErrorCode advance(SplitCommand.Advance next, ShardData state) {
    boolean begins = next.lowerHalf() > lowerHalf && next.phase() == Phase.COPYING;
    boolean proceeds = next.lowerHalf() == lowerHalf && next.phase().compareTo(phase) > 0;
    boolean early = next.phase() == Phase.FROZEN && !state.transactions().isDrained();
    if (early || !(begins || proceeds)) {
      return ErrorCode.CANNOT_SPLIT;
    }
    switched = phase == Phase.FROZEN || next.phase() == Phase.FROZEN;
    lowerHalf = next.lowerHalf();
    phase = next.phase();
    baseRevision = begins ? state.store().revision() : baseRevision;
    state.store().keepRows(isRunning());
    return null;
  }

  private @Nullable ErrorCode fill(
      SplitCommand.Fill fill, ShardData state, long index, WriteBatch batch) {
    if (filled || fill.piece() != pieces) {
      return ErrorCode.CANNOT_SPLIT;
    } else if (notices.isFull()) {
      return ErrorCode.NO_SPACE;
    }
    var keys = new PartialCopy.Receiver(state.store(), batch);
    for (var row : fill.rows()) {
      if (TransactionKeys.ALL.contains(row.key())) {
        state.transactions().inherit(row.key(), row.value(), index, batch);
      } else if (LeaseTimes.ROWS.contains(row.key())) {
        leaseTimes.inherit(row.key(), row.value(), batch);
      } else {
        keys.add(row);
      }
    }
    pieces++;
    position = fill.next();
    filled = !state.store().isIncomplete();
    switched = filled;
    return null;
  }

  @Override
  public void written(List<Revision> revisions) {
    if (switched) {
      switched = false;
      if (serves()) {
        data.get().opened().run();
      }
      observers.forEach(Runnable::run);
    }
  }

  @Override
  public ClusterFeature feature() {
    return lowerHalf == 0 && pieces == 0 ? ClusterFeature.BASE : ClusterFeature.GROWING_SHARDS;
  }

  /// Only the default shard is restored, and it is never split.
  @Override
  public void reset(WriteBatch batch) {}
}
