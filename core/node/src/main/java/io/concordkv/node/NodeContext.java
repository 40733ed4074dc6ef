package io.concordkv.node;

import io.concordkv.base.ConcordException;
import io.concordkv.node.admission.FairAdmission;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.health.DiskWatch;
import io.concordkv.node.health.WatchedEnv;
import io.concordkv.node.keyed.ResultBudget;
import io.concordkv.node.members.FeatureLevels;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.node.sharded.ShardedLeases;
import io.concordkv.replica.ReplicaHost;
import io.concordkv.transport.Transport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The parts of a node that all its shards share.
///
/// @param clusterRefusal returns the reason why this member serves no shard as a primary, or null
record NodeContext(
    WatchedEnv env,
    Bootstrap bootstrap,
    MemberIdentity identity,
    ReplicaHost host,
    DiskWatch disk,
    Transport transport,
    FeatureLevels levels,
    Supplier<HostedShard> defaultShard,
    ShardedLeases leases,
    FairAdmission admission,
    Supplier<@Nullable ConcordException> clusterRefusal,
    ResultBudget results) {}
