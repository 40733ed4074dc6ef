package io.concordkv.node.table;

import io.concordkv.backup.journal.HistoryIds;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.HistoryChange;
import io.concordkv.node.journal.ClusterCopies;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The [HistoryIds] of the cluster. Only shard 1 has the row, and no copy gets it.
public final class HistoryTable implements ReplicatedTable<HistoryChange> {
  private static final Bytes KEY = ShardKeys.named("histories").finish();

  private final ClusterCopies copies;
  private final List<Consumer<HistoryIds>> observers = new ArrayList<>(0);

  /// The stored ids, or `NONE`.
  private HistoryIds ids = HistoryIds.NONE;

  /// The id of the backup from which the cluster was restored, or empty.
  private String origin = "";

  HistoryTable(ClusterCopies copies) {
    this.copies = copies;
  }

  public HistoryIds ids() {
    return ids;
  }

  /// The id of the backup from which the whole cluster was restored, or empty if it was not
  /// restored.
  public String origin() {
    return origin;
  }

  /// The id of the present history of a keyspace, or 0 if it is unknown.
  public long of(ShardMap map, int keyspace) {
    return of(ids, map, keyspace);
  }

  /// The id of the current history of a keyspace among `ids`, or 0 if it is unknown. Any thread may
  /// call it.
  public static long of(HistoryIds ids, ShardMap map, int keyspace) {
    if (keyspace == KeyspaceDescriptor.DEFAULT.id()) {
      return ids.defaultHistory();
    }
    var shards = map.shardsOf(keyspace);
    return shards.isEmpty() ? 0 : ids.historyOf(shards.getFirst().cursorId());
  }

  /// Tells `observer` the ids now, and while each change is applied.
  public void observe(Consumer<HistoryIds> observer) {
    observers.add(observer);
    observer.accept(ids);
  }

  /// Begins a new history, in the batch that ends the old one.
  ///
  /// @param restore the restore that has replaced `default`, or null if all keyspaces begin a new
  ///   history
  public void renew(RestoreDestination.@Nullable Plan restore, long salt, WriteBatch batch) {
    if (ids.isKnown()) {
      if (restore != null && restore.scope() == RestoreDestination.Scope.EMPTY_CLUSTER) {
        // The id of a plan begins with that of its backup.
        origin = restore.id().split("[/ ]", 2)[0];
      }
      store(restore == null ? ids.renewAll(salt) : ids.renewDefault(salt), batch);
    }
  }

  /// Begins a new history, in the batch in which a standby loads a base of `default`.
  ///
  /// @param all whether the other keyspaces are replaced, too
  public void renewCopy(boolean all, long salt, WriteBatch batch) {
    if (ids.isKnown()) {
      store(all ? ids.renewAll(salt) : ids.renewDefault(salt), batch);
    }
  }

  @Override
  public Class<HistoryChange> commands() {
    return HistoryChange.class;
  }

  @Override
  public void load(Engine engine) {
    var row = engine.get(KEY);
    var in = new ByteReader(row == null ? Bytes.EMPTY : row);
    set(row == null ? HistoryIds.NONE : HistoryIds.read(in));
    origin = row == null ? "" : in.text();
  }

  @Override
  public @Nullable ErrorCode apply(
      HistoryChange command, Principal by, long index, WriteBatch batch) {
    switch (command) {
      case HistoryChange.Assign(var first) -> store(ids.isKnown() ? ids : first, batch);
      case HistoryChange.Adopt(var primary) -> {
        if (!ids.isKnown() || !primary.isKnown() || !copies.pair().role().follows()) {
          return ErrorCode.COPY_OUTDATED;
        }
        store(ids.withHistoriesOf(primary), batch);
      }
    }
    return null;
  }

  private void store(HistoryIds next, WriteBatch batch) {
    batch.put(KEY, next.write(new ByteWriter()).text(origin).finish());
    set(next);
  }

  private void set(HistoryIds next) {
    if (!next.equals(ids)) {
      ids = next;
      observers.forEach(observer -> observer.accept(next));
    }
  }

  @Override
  public ClusterFeature feature() {
    return ids.isKnown() ? ClusterFeature.HISTORIES : ClusterFeature.BASE;
  }

  @Override
  public void reset(WriteBatch batch) {
    batch.delete(KEY);
    origin = "";
    set(HistoryIds.NONE);
  }
}
