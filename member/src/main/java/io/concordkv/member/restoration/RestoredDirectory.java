package io.concordkv.member.restoration;

import io.concordkv.base.real.RealEnv;
import io.concordkv.node.DataDirectoryLock;
import io.concordkv.node.EtcdDirectoryImport;
import io.concordkv.node.SnapshotRestoration;
import io.concordkv.node.api.NodeConfig;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Completes a restoration at the start of a server: imports a directory of `etcdutl snapshot
/// restore`, and logs the data that the restoration has left out.
public final class RestoredDirectory {
  private static final Logger LOG = LoggerFactory.getLogger(RestoredDirectory.class);

  private RestoredDirectory() {}

  /// Call it before the node opens.
  public static void prepare(Path directory) {
    var files = RealEnv.filesUnder(directory);
    if (EtcdDirectoryImport.needsCheck(files)) {
      try (var _ = DataDirectoryLock.of(files)) {
        if (EtcdDirectoryImport.isDue(files)) {
          OmissionWarnings.keep(imported(directory).omitted().warnings(), files);
        }
        EtcdDirectoryImport.check(files).ifPresent(LOG::warn);
      }
    }
    OmissionWarnings.kept(files).forEach(LOG::warn);
  }

  private static SnapshotRestoration.Done imported(Path directory) {
    LOG.info("found a data directory of etcd data-dir={}", directory);
    var done =
        OnLoop.<SnapshotRestoration.Done>await(
            directory,
            "import",
            (env, then) -> EtcdDirectoryImport.run(env, NodeConfig.DEFAULT, then));
    LOG.info(
        "imported the data restored by etcdutl. Its files in {} get no further writes, are not"
            + " encrypted, and can be removed member={} cluster={}",
        directory.resolve("member"),
        Long.toHexString(done.member()),
        Long.toHexString(done.cluster()));
    return done;
  }

  /// Ends the warnings after a successful start.
  public static void started(Path directory) {
    OmissionWarnings.discard(RealEnv.filesUnder(directory));
  }
}
