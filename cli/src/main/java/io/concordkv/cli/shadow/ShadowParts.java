package io.concordkv.cli.shadow;

import io.concordkv.cli.source.CopyProgress;
import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.shadow.ReplicatorEpoch;
import java.nio.file.Path;

/// The parts that a replicator's jobs share during one epoch.
///
/// @param workDirectory the place for a snapshot of etcd
record ShadowParts(
    EtcdCluster etcd,
    ShadowKeyspace keyspace,
    ReplicatorEpoch epoch,
    CopyProgress progress,
    Path workDirectory) {}
