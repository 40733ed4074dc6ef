package io.concordkv.node.control;

import io.concordkv.base.env.Env;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.members.FeatureLevels;
import io.concordkv.node.members.ShardMembers;
import io.concordkv.node.transaction.TransactionDriver;
import io.concordkv.transport.Frame;
import io.concordkv.transport.Transport;

/// Builds the parts of a node that change keyspaces and place their shards, and drives them.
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

  /// Handles a frame about the load, the capacity or the leader of shards. Returns false for all
  /// others. On the loop.
  public boolean receive(long from, Frame frame) {
    return survey.receive(from, frame)
        || witnesses.receive(from, frame)
        || placement.datacenters().receive(from, frame);
  }

  /// Does the periodic work. On the loop.
  public void sweep() {
    witnesses.sweep();
    survey.capacity().sweep();
    driver.sweep();
  }
}
