package io.concordkv.cli.maintenance;

import com.google.protobuf.ByteString;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.real.RealEnv;
import io.concordkv.cli.print.ProgressBar;
import io.concordkv.client.SnapshotStream;
import io.concordkv.node.etcdfile.EtcdSnapshotFile;
import io.concordkv.node.shard.OmittedData;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/// Writes the state of a member to a file. The file appears under its name when it is complete and
/// its checksum was right; until then, `.part` follows its name.
final class SnapshotFile {
  private SnapshotFile() {}

  static void write(SnapshotStream stream, Path file, ProgressBar bar)
      throws IOException, InterruptedException {
    var part = file.resolveSibling(file.getFileName() + ".part");
    Files.deleteIfExists(part);
    boolean complete = false;
    try (var channel = create(part)) {
      for (var bytes = stream.next(); bytes != null; bytes = stream.next()) {
        write(channel, bytes);
        bar.show(stream.receivedBytes(), stream.totalBytes());
      }
      bar.end();
      channel.force(true);
      complete = true;
    } finally {
      if (!complete) {
        Files.deleteIfExists(part);
      }
    }
    Files.move(part, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    try (var directory = FileChannel.open(file.toAbsolutePath().getParent())) {
      directory.force(true);
    }
  }

  /// The data that the saved `file` names as omitted.
  static OmittedData omitted(Path file) {
    var path = file.toAbsolutePath();
    try (var saved = EtcdSnapshotFile.open(RealEnv.filesUnder(path.getRoot()), path.toString())) {
      return saved.omitted();
    } catch (CorruptionError otherFormat) {
      // The checksum was right, so the server has a format of its own.
      return OmittedData.NONE;
    }
  }

  /// Creates a file that only its owner can read, because it has all keys and password hashes.
  private static FileChannel create(Path part) throws IOException {
    return FileChannel.open(
        part,
        Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
  }

  private static void write(FileChannel channel, ByteString bytes) throws IOException {
    for (var buffer : bytes.asReadOnlyByteBufferList()) {
      while (buffer.hasRemaining()) {
        var _ = channel.write(buffer);
      }
    }
  }
}
