package io.concordkv.node.sharded;

import io.concordkv.node.leases.LeaseRequests;
import io.concordkv.node.maintenance.StorageQuota;
import io.concordkv.node.requests.KeyspaceRequests;
import io.concordkv.node.requests.RequestGuard;
import io.concordkv.node.requests.ShardContext;

/// The parts of a replica on this node that splits and leases use.
public record LocalReplica(
    ShardContext context,
    LeaseRequests leases,
    KeyspaceRequests keys,
    RequestGuard guard,
    StorageQuota quota) {}
