package io.concordkv.embedded.files;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.codec.Crc32c;
import io.concordkv.base.env.FileSystem;
import java.nio.ByteBuffer;

/// A small file that is read and replaced as a whole: a magic number, a version, the content and a
/// checksum. It gets its name only when it is complete and durable.
///
/// @param what the content of such a file, for messages
public record ChecksummedFile(int magic, int version, String what) {
  private static final int FRAME_BYTES = 12;

  /// The first bytes of such a file.
  public ByteWriter begin() {
    return new ByteWriter().u32(magic).u32(version);
  }

  /// Replaces the file `name` by `content`, which must start with [#begin()].
  public void write(FileSystemDirectory directory, String name, ByteWriter content) {
    var unfinished = name + FileSystemDirectory.UNFINISHED;
    content.u32(content.crc(0));
    try (var file = directory.files().open(directory.pathOf(unfinished), FileSystem.Mode.WRITE)) {
      file.truncate(0);
      file.write(0, content.toBytes().toByteBuffer());
      file.sync();
    }
    directory.publish(unfinished, name);
  }

  /// The content of the file. Throws a [CorruptionError] for damage.
  public ByteReader read(FileSystemDirectory directory, String name, long maxBytes) {
    var path = directory.pathOf(name);
    try (var file = directory.files().open(path, FileSystem.Mode.READ)) {
      if (file.size() < FRAME_BYTES || file.size() > maxBytes) {
        throw new CorruptionError(
            directory.files().describe(path), 0, "it does not contain the " + what);
      }
      var buffer = ByteBuffer.allocate((int) file.size());
      int size = file.read(0, buffer);
      var content = Bytes.wrap(buffer.array(), 0, size);
      int end = size - 4;
      if (Crc32c.of(content.slice(0, end)) != new ByteReader(content.slice(end)).u32()) {
        throw new CorruptionError(directory.files().describe(path), 0, "its checksum is wrong");
      }
      var reader = new ByteReader(content.slice(0, end));
      if (reader.u32() != magic || reader.u32() != version) {
        throw new CorruptionError(
            directory.files().describe(path),
            0,
            "it is not the " + what + " in version " + version);
      }
      return reader;
    }
  }
}
