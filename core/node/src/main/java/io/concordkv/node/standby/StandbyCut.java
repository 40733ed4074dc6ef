package io.concordkv.node.standby;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.copy.CopyContext;
import io.concordkv.node.copy.JournalStatus;
import io.concordkv.node.copy.SourceCalls;
import io.concordkv.node.journal.DestinationShard;
import io.concordkv.node.journal.PairState;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The committed cut of a standby, as its primary needs it for a switchover.
///
/// @param shards in the form in which the primary will follow: their sources are in the standby
/// @param keyspaces the catalog that the standby has
record StandbyCut(
    long clusterId,
    PairState pair,
    List<DestinationShard> shards,
    List<ClusterCatalog.Keyspace> keyspaces) {
  static StandbyCut of(CopyContext context) {
    var copies = context.copies();
    var shards = new ArrayList<DestinationShard>();
    for (var shard : copies.liveShards()) {
      var local = context.map().shard(shard.local());
      if (local != null) {
        shards.add(
            new DestinationShard(
                local.id(),
                local.keyspace(),
                shard.source(),
                0,
                shard.position(),
                shard.revision(),
                0));
      }
    }
    return new StandbyCut(
        context.clusterId(), copies.pair(), shards, List.copyOf(copies.keyspaces().values()));
  }

  /// Whether it has exactly the data and the keyspaces of the sealed primary.
  boolean matches(ShardMap map, Map<Long, JournalStatus> sealed) {
    return shards.size() == map.shards().size()
        && shards.stream().allMatch(each -> isAt(each, sealed.get(each.local())))
        && new LinkedHashSet<>(keyspaces).containsAll(SourceCalls.keyspaces(map));
  }

  private static boolean isAt(DestinationShard shard, @Nullable JournalStatus status) {
    return status != null && status.position() == shard.position();
  }

  void write(ByteWriter out) {
    pair.write(out.u64(clusterId));
    out.list(shards, (w, each) -> each.write(w)).list(keyspaces, ClusterCatalog::writeKeyspace);
  }

  static StandbyCut read(ByteReader in) {
    return new StandbyCut(
        in.u64(),
        PairState.read(in),
        in.list(DestinationShard::read),
        in.list(ClusterCatalog::readKeyspace));
  }
}
