package io.concordkv.node.control;

import io.concordkv.base.env.Env;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.members.FeatureLevels;
import io.concordkv.node.members.ShardMembers;
import io.concordkv.node.protocol.NodeComponent;
import io.concordkv.node.transaction.TransactionDriver;
import io.concordkv.transport.Transport;
import java.util.List;

/// Builds the parts of a node that change keyspaces and place their shards.
public final class ClusterControl {
  private final LoadSurvey survey;
  private final WitnessMaps witnesses;
  private final KeyspaceChanges keyspaces;
  private final ClusterPlacement placement;
  private final PlacementDriver driver;

  /// Called on the loop.
  ///
  /// @param members the members of the default shard. Their removal waits for the placement
  public ClusterControl(
      Env env,
      NodeConfig config,
      long self,
      Transport transport,
      ControlledShards shards,
      ShardMembers members,
      FeatureLevels levels,
      TransactionDriver transactions) {
    survey = new LoadSurvey(env, shards, transport, self, config.leaders().priority());
    keyspaces = new KeyspaceChanges(env, shards, levels, survey, transactions);
    witnesses = new WitnessMaps(env.clock(), self, transport, shards, keyspaces);
    var datacenters = new DatacenterSurvey(env, transport, shards, survey);
    placement = new ClusterPlacement(env, shards, keyspaces, survey, witnesses, datacenters);
    driver =
        new PlacementDriver(env, config.members(), shards, survey, placement, keyspaces.removal());
    members.requests().explainWith(survey::stranded);
    members.changes().checkWith(driver::refusal);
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
