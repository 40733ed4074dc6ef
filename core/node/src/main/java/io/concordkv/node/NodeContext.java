package io.concordkv.node;

import io.concordkv.node.admission.FairAdmission;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.health.DiskWatch;
import io.concordkv.node.health.WatchedEnv;
import io.concordkv.node.keyed.ResultBudget;
import io.concordkv.node.limits.NodeLimits;
import io.concordkv.node.members.FeatureLevels;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.node.order.RevisionOrder;
import io.concordkv.node.sharded.ShardedLeases;
import io.concordkv.replica.ReplicaHost;
import io.concordkv.transport.Transport;
import java.util.function.Supplier;

/// The parts of a node that all its shards share.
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
    RevisionOrder order,
    FairAdmission admission,
    NodeLimits limits,
    LateParts late,
    ResultBudget results) {}
