package io.concordkv.cli.shadow;

import io.concordkv.node.etcdfile.EtcdSnapshotFile;
import java.util.function.BiConsumer;

/// A checked snapshot of a running etcd, in an [UnnamedFile].
final class EtcdSnapshot {
  private EtcdSnapshot() {}

  /// Has at least all changes from before the call.
  ///
  /// @param progress gets the received and the total bytes
  static EtcdSnapshotFile download(ShadowParts parts, BiConsumer<Long, Long> progress)
      throws InterruptedException {
    var member = parts.etcd().currentMember();
    var file = UnnamedFile.in(parts.workDirectory());
    boolean complete = false;
    try (var stream = member.client().maintenance().snapshot(member.endpoint())) {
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
