package io.concordkv.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.wiring.Completion;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A destination that checks the order of the items, and keeps only their positions.
final class ModelDestination implements RestoreDestination {
  private final BooleanSupplier fails;
  private final TreeMap<Long, Long> positions = new TreeMap<>();
  private final TreeMap<Long, Long> pieces = new TreeMap<>();
  private final TreeSet<Long> announced = new TreeSet<>();

  /// Whether a catalog or a commit is under way.
  private boolean busy;

  /// Runs the end of each catalog and commit.
  Consumer<Runnable> delay = Runnable::run;

  ShardPositions cut = ShardPositions.NONE;
  @Nullable List<Bytes> promoted;

  ModelDestination(BooleanSupplier fails) {
    this.fails = fails;
  }

  @Override
  public void open(Completion<ShardPositions> reply) {
    busy = false;
    pieces.clear();
    positions.clear();
    positions.putAll(cut.byShard());
    reply.done(cut);
  }

  @Override
  public void catalog(ClusterCatalog catalog, Completion<Boolean> reply) {
    announced.addAll(catalog.shardIds());
    answerAlone(reply);
  }

  @Override
  public void append(long shard, List<JournalItem> items, Completion<Boolean> reply) {
    for (var item : items) {
      assertThat(item instanceof JournalItem.Drop || announced.contains(shard)).isTrue();
      long open = Objects.requireNonNullElse(pieces.remove(shard), 0L);
      switch (item) {
        case JournalItem.BasePiece piece -> {
          assertThat(piece.number()).isIn(0L, open);
          pieces.put(shard, piece.number() + 1);
          continue;
        }
        case JournalItem.BaseEnd end -> assertThat(open).isEqualTo(end.pieces());
        case JournalItem.Change change ->
            assertThat(change.position() - 1).isEqualTo(positions.get(shard));
        case JournalItem.Drop _ -> {}
      }
      positions.put(shard, item.position());
    }
    answer(reply);
  }

  @Override
  public void commit(ShardPositions next, Completion<Boolean> reply) {
    assertThat(next.contains(cut) && new ShardPositions(positions).contains(next)).isTrue();
    cut = next;
    answerAlone(reply);
  }

  @Override
  public void promote(List<Bytes> committed, Completion<Boolean> reply) {
    promoted = committed;
    reply.done(true);
  }

  @Override
  public void cancel(Completion<Boolean> reply) {
    reply.done(false);
  }

  private void answerAlone(Completion<Boolean> reply) {
    assertThat(busy).as("catalogs and commits overlap").isFalse();
    busy = true;
    delay.accept(() -> {
      busy = false;
      answer(reply);
    });
  }

  private void answer(Completion<Boolean> reply) {
    if (fails.getAsBoolean()) {
      reply.failed(new ConcordException(ErrorCode.TIMEOUT));
    } else {
      reply.done(true);
    }
  }
}
