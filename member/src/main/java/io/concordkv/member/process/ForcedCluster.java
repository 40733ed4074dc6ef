package io.concordkv.member.process;

import io.concordkv.base.real.RealEnv;
import io.concordkv.member.restoration.OnLoop;
import io.concordkv.node.UnsafeRecovery;
import io.concordkv.node.UnsafeRecovery.Done;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.members.MemberIdentity;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The flag `--force-new-cluster`: makes the member with the given data the only one of its
/// cluster. A member without data ignores it.
public final class ForcedCluster {
  private static final Logger LOG = LoggerFactory.getLogger(ForcedCluster.class);

  private ForcedCluster() {}

  static void make(Path directory) {
    if (!MemberIdentity.isSettled(RealEnv.filesUnder(directory))) {
      return;
    }
    long cluster = OnLoop.await(directory, "recover", UnsafeRecovery::cluster);
    var done = recover(directory, cluster);
    LOG.warn(
        "--force-new-cluster made this member the only one. Writes that only other members had are"
            + " lost, and no other member may ever run again. Remove the flag: each start with it"
            + " removes all other members member={} cluster={}",
        Long.toHexString(done.member()),
        Long.toHexString(done.cluster()));
    lostKeyspaces(done).ifPresent(LOG::warn);
    if (!done.shards().isEmpty() || !done.unusable().isEmpty()) {
      LOG.warn(
          "keyspaces continue with the usable replicas of this member. A transaction over several"
              + " shards may have lost a part of its writes recovered={} unusable={}",
          done.shards().size(),
          done.unusable());
    }
  }

  public static Done recover(Path directory, long cluster) {
    return OnLoop.await(
        directory,
        "recover",
        (env, then) ->
            UnsafeRecovery.run(
                env, NodeConfig.DEFAULT, cluster, System.getProperty("user.name"), then));
  }

  /// The warning about keyspaces that the recovered member lacks.
  public static Optional<String> lostKeyspaces(Done done) {
    return done.lost().isEmpty()
        ? Optional.empty()
        : Optional.of(
            "these keyspaces are left out, since this member has no usable replica of one of their"
                + " shards: "
                + String.join(", ", done.lost())
                + ". They stay without a leader: drop them, and restore those with a backup");
  }
}
