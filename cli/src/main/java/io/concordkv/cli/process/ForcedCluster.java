package io.concordkv.cli.process;

import io.concordkv.base.env.RealEnv;
import io.concordkv.cli.restoration.OnLoop;
import io.concordkv.node.Node;
import io.concordkv.node.UnsafeRecovery;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The flag `--force-new-cluster`: makes the member with the given data the only one of its
/// cluster. A member without data ignores it.
final class ForcedCluster {
  private static final Logger LOG = LoggerFactory.getLogger(ForcedCluster.class);

  private ForcedCluster() {}

  static void make(Path directory) {
    if (!Node.isSettled(RealEnv.filesUnder(directory))) {
      return;
    }
    long cluster = OnLoop.await(directory, "recover", UnsafeRecovery::cluster);
    var done = RecoverCommand.recover(directory, cluster);
    LOG.warn(
        "--force-new-cluster made this member the only one. Writes that only other members had are"
            + " lost, and no other member may ever run again. Remove the flag: each start with it"
            + " removes all other members member={} cluster={}",
        Long.toHexString(done.member()),
        Long.toHexString(done.cluster()));
    RecoverCommand.lostKeyspaces(done).ifPresent(LOG::warn);
    if (!done.shards().isEmpty() || !done.unusable().isEmpty()) {
      LOG.warn(
          "keyspaces continue with the usable replicas of this member. A transaction over several"
              + " shards may have lost a part of its writes recovered={} unusable={}",
          done.shards().size(),
          done.unusable());
    }
  }
}
