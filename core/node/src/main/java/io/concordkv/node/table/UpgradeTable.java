package io.concordkv.node.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.command.FinalizeUpgrade;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The level of the last [FinalizeUpgrade]. Only shard 1 has the row, and no copy gets it.
final class UpgradeTable implements ReplicatedTable<FinalizeUpgrade> {
  private static final Bytes KEY = ShardKeys.named("upgrade").finish();

  /// The newest finalized feature, or `BASE` if the cluster was never finalized.
  private ClusterFeature finalized = ClusterFeature.BASE;

  private final List<Consumer<ClusterFeature>> observers = new ArrayList<>(0);

  void observe(Consumer<ClusterFeature> observer) {
    observers.add(observer);
    observer.accept(finalized);
  }

  private void set(ClusterFeature next) {
    finalized = next;
    observers.forEach(observer -> observer.accept(next));
  }

  @Override
  public Class<FinalizeUpgrade> commands() {
    return FinalizeUpgrade.class;
  }

  @Override
  public void load(Engine engine) {
    var row = engine.get(KEY);
    set(row == null ? ClusterFeature.BASE : ClusterFeature.upTo(new ByteReader(row).u32()));
  }

  @Override
  public @Nullable ErrorCode apply(
      FinalizeUpgrade command, Principal by, long index, WriteBatch batch) {
    set(finalized.max(command.newest()));
    batch.put(KEY, new ByteWriter().u32(finalized.level()).finish());
    return null;
  }

  @Override
  public ClusterFeature feature() {
    return finalized;
  }

  /// Older features have proofs of their own, which also tell that their rows exist.
  @Override
  public boolean uses(ClusterFeature feature) {
    return feature.level() >= ClusterFeature.FINALIZATION.level()
        && feature.level() <= finalized.level();
  }

  /// A restored cluster is a new one, and stores the level of its own release.
  @Override
  public void reset(WriteBatch batch) {
    batch.delete(KEY);
    set(ClusterFeature.BASE);
  }
}
