package io.concordkv.backup.repository;

import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.backup.store.BackupException;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;

/// Reads a whole backup. It checks each object, that no item is missing, and that the last cut
/// meets all needs.
public final class ChainVerifier {
  private final BackupHistory history;
  private final TreeMap<Long, Long> positions = new TreeMap<>();

  /// The number of pieces of each incomplete base.
  private final TreeMap<Long, Long> pieces = new TreeMap<>();

  /// The number of checked objects.
  private int checked;

  public ChainVerifier(Repository repository, String id) {
    this(new BackupHistory(repository, id, RestorePoint.LATEST));
    var _ = SaveRecords.after(repository, id);
  }

  private ChainVerifier(BackupHistory history) {
    this.history = history;
  }

  /// Checks only the first state of a backup, without its later changes.
  public static ChainVerifier ofFirstState(Repository repository, String id) {
    return new ChainVerifier(
        new BackupHistory(repository, id, RestorePoint.LATEST, IndexChain.of(List.of())));
  }

  /// The periods in which the times of the backup contradict each other.
  public List<BackupIndex.Gap> misdated() {
    return history.misdated.gaps();
  }

  /// The backup has no change from after this time.
  public long endMillis() {
    return Math.max(history.savedMillis, history.newest.millis());
  }

  /// The number of data objects.
  public int objects() {
    return history.parts.size();
  }

  /// Checks the next object. Returns false when the backup is found intact.
  public boolean step() {
    if (checked == objects()) {
      if (history.damage != null) {
        throw history.damage;
      } else if (!positions.equals(history.newest.cut().byShard())) {
        throw BackupException.damaged(history.id, "its items do not reach its last cut");
      }
      history.checkReceipts();
      return false;
    }
    var part = history.parts.get(checked++);
    for (var read : history.read(part)) {
      for (var item : read.items()) {
        if (!follows(read.shard(), item) || !history.newest.cut().contains(item.needs())) {
          var why =
              "an item before position %d of shard %d is missing"
                  .formatted(item.position(), read.shard());
          throw history.explain(
              BackupException.damaged(part.data().name(), why), part.indexMillis());
        }
      }
    }
    return true;
  }

  private boolean follows(long shard, JournalItem item) {
    long before = positions.getOrDefault(shard, ShardPositions.ABSENT);
    long open = Objects.requireNonNullElse(pieces.remove(shard), 0L);
    if (item instanceof JournalItem.BasePiece piece) {
      pieces.put(shard, piece.number() + 1);
    } else {
      positions.put(shard, item.position());
    }
    return item.position() > before
        && switch (item) {
          case JournalItem.Change change -> open == 0 && change.position() == before + 1;
          case JournalItem.BasePiece piece -> piece.number() == 0 || piece.number() == open;
          case JournalItem.BaseEnd end -> end.pieces() == open;
          case JournalItem.Drop _ -> true;
        };
  }
}
