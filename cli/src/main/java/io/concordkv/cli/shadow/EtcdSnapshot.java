package io.concordkv.cli.shadow;

import io.concordkv.base.CorruptionError;
import io.concordkv.cli.source.EtcdCluster;
import io.concordkv.cli.source.UnnamedFile;
import io.concordkv.client.SnapshotOption;
import io.concordkv.member.print.GoText;
import io.concordkv.node.auth.AuthCopy;
import io.concordkv.node.etcdfile.EtcdSnapshotFile;
import io.concordkv.shadow.ShadowObstacle;
import java.nio.file.Path;
import java.util.Set;
import java.util.function.BiConsumer;

/// A checked snapshot of a running etcd, in an [UnnamedFile].
final class EtcdSnapshot {
  private EtcdSnapshot() {}

  /// Has at least all changes from before the call.
  ///
  /// @param progress gets the received and the total bytes
  static EtcdSnapshotFile download(ShadowParts parts, BiConsumer<Long, Long> progress)
      throws InterruptedException {
    return download(parts.etcd().currentMember(), parts.workDirectory(), progress);
  }

  /// The users with the hashes of their passwords, which no other call shows.
  static AuthCopy users(EtcdCluster store, Path workDirectory) throws InterruptedException {
    try (var snapshot = download(store.currentMember(), workDirectory, (_, _) -> {})) {
      return snapshot.auth();
    } catch (CorruptionError damaged) {
      throw new ShadowObstacle("a snapshot is damaged: " + damaged.getMessage());
    }
  }

  /// Fails unless a snapshot of the followed etcd fits into the work directory.
  static void requireSpace(ShadowParts parts) {
    requireSpace(parts.workDirectory(), parts.etcd().currentMember().status().getDbSize());
  }

  static void requireSpace(Path workDirectory, long sizeBytes) {
    // This names the real cause if the directory is missing or read-only.
    UnnamedFile.in(workDirectory).close();
    var directory = workDirectory.toFile();
    // Some file systems report no size at all.
    if (directory.getTotalSpace() > 0 && directory.getUsableSpace() < sizeBytes) {
      throw new ShadowObstacle(
          "a snapshot needs %s, but %s has only %s free. Free some space, or use another --work-dir"
              .formatted(
                  GoText.humanBytes(sizeBytes),
                  workDirectory,
                  GoText.humanBytes(directory.getUsableSpace())));
    }
  }

  private static EtcdSnapshotFile download(
      EtcdCluster.Member member, Path workDirectory, BiConsumer<Long, Long> progress)
      throws InterruptedException {
    requireSpace(workDirectory, member.status().getDbSize());
    var file = UnnamedFile.in(workDirectory);
    boolean complete = false;
    // The file has no name, and ends with this process.
    var options = Set.of(SnapshotOption.PLAINTEXT);
    try (var stream = member.client().maintenance().snapshot(member.endpoint(), options)) {
      long size = 0;
      for (var blob = stream.next(); blob != null; blob = stream.next()) {
        file.write(size, blob.asReadOnlyByteBuffer());
        size += blob.size();
        progress.accept(stream.receivedBytes(), stream.totalBytes());
      }
      var snapshot = EtcdSnapshotFile.of(file);
      snapshot.verify();
      complete = true;
      return snapshot;
    } finally {
      if (!complete) {
        file.close();
      }
    }
  }
}
