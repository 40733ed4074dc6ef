package io.concordkv.cli.process;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.real.RealEnv;
import io.concordkv.member.restoration.OmissionWarnings;
import io.concordkv.member.restoration.OnLoop;
import io.concordkv.node.EtcdDirectoryImport;
import io.concordkv.node.EtcdRestoration;
import io.concordkv.node.SnapshotRestoration;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.etcdfile.EtcdSnapshotFile;
import io.concordkv.node.members.MemberIdentity;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/// The commands `concord snapshot status|verify|restore` for a file of `etcdctl snapshot save`.
final class EtcdFileCommands {
  private EtcdFileCommands() {}

  private static EtcdSnapshotFile open(Path file) {
    return EtcdSnapshotFile.open(RealEnv.filesUnder(file.getRoot()), file.toString());
  }

  /// Succeeds for a wrong checksum, as `etcdutl` does, but warns of it.
  static EtcdSnapshotFile.Status status(Path file) {
    try (var snapshot = open(file)) {
      try {
        snapshot.verify();
      } catch (CorruptionError damaged) {
        var warning =
            snapshot.hasDigest()
                ? String.valueOf(damaged.getMessage())
                : file + " has no checksum, so its content was not checked";
        OmissionWarnings.print(List.of(warning), System.err);
      }
      OmissionWarnings.print(snapshot.omitted().warnings(), System.err);
      return snapshot.status();
    }
  }

  static void verify(Path file) {
    try (var snapshot = open(file)) {
      snapshot.verify();
      var status = snapshot.status();
      System.out.println(
          "%s is intact: revision %d, %d keys"
              .formatted(file, status.revision(), status.totalKeys()));
      OmissionWarnings.print(snapshot.omitted().warnings(), System.err);
    }
  }

  static SnapshotRestoration.Done restore(
      Path file, Path target, Bootstrap bootstrap, RestoreFlags flags) {
    var revision = flags.revision();
    try (var snapshot = open(file)) {
      if (!flags.skipsHashCheck()) {
        snapshot.verify();
      }
      flags.confirmIntents(snapshot.omitted());
      missingWrites(file).ifPresent(flags::confirm);
      return OnLoop.await(
          target,
          "restore",
          (env, then) ->
              EtcdRestoration.run(env, NodeConfig.DEFAULT, bootstrap, snapshot, revision, then));
    }
  }

  /// A warning if `file` is the database in a data directory, and lacks later writes: those of a
  /// node that has imported it, or those in the log of etcd.
  static Optional<String> missingWrites(Path file) {
    if (!file.resolveSibling("db").endsWith(EtcdDirectoryImport.DATABASE)) {
      return Optional.empty();
    }
    var files = RealEnv.filesUnder(file.resolve("../../..").normalize());
    if (MemberIdentity.isSettled(files)) {
      return Optional.of(
          "%s is in the data directory of a ConcordKV member, which never writes to it. It lacks all writes since the import. For the current data, use: etcdctl snapshot save FILE"
              .formatted(file));
    }
    return file.endsWith(EtcdDirectoryImport.DATABASE)
        ? EtcdDirectoryImport.missingWrites(files)
        : Optional.empty();
  }
}
