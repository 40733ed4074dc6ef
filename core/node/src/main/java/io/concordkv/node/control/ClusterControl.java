package io.concordkv.node.control;

import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapUpdate;
import io.concordkv.node.members.FeatureLevels;
import io.concordkv.node.protocol.NodeComponent;
import io.concordkv.node.transaction.TransactionDriver;
import io.concordkv.transport.Transport;
import java.util.Collection;
import java.util.List;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/// Builds the parts of a node that change keyspaces and place their shards.
public final class ClusterControl {
  private final LoadSurvey survey;
  private final WitnessMaps witnesses;
  private final KeyspaceChanges keyspaces;
  private final ClusterPlacement placement;
  private final PlacementDriver driver;

  /// Called on the loop.
  ///
  /// @param guard checks each change of the shard map. It returns the update to apply, or throws
  public ClusterControl(
      Env env,
      NodeConfig config,
      long self,
      Transport transport,
      ControlledShards shards,
      FeatureLevels levels,
      TransactionDriver transactions,
      BiFunction<ShardMap, ShardMapUpdate, ShardMapUpdate> guard) {
    survey = new LoadSurvey(env, shards, transport, self, config.leaders().priority());
    keyspaces = new KeyspaceChanges(env, shards, levels, survey, transactions, guard);
    witnesses = new WitnessMaps(env.clock(), self, transport, shards, keyspaces);
    var datacenters = new DatacenterSurvey(env, transport, shards, survey);
    placement = new ClusterPlacement(env, shards, keyspaces, survey, witnesses, datacenters);
    driver =
        new PlacementDriver(env, config.members(), shards, survey, placement, keyspaces.removal());
  }

  /// Returns the reason why the members may not leave the cluster yet, or null if they may.
  ///
  /// @param replaced whether other members take their places in the same change
  public @Nullable ErrorCode departureRefusal(Collection<Long> leaving, boolean replaced) {
    return driver.refusal(leaving, replaced);
  }

  /// The names of the keyspaces that wait for `member` to regain their quorum.
  public List<String> strandedKeyspaces(long member) {
    return survey.stranded(member);
  }

  public KeyspaceChanges keyspaces() {
    return keyspaces;
  }

  public ClusterPlacement placement() {
    return placement;
  }

  public List<NodeComponent> components() {
    return List.of(witnesses, survey, survey.capacity(), placement.datacenters(), driver);
  }
}
