package io.concordkv.cli.source;

import io.concordkv.base.env.StoredFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/// A temporary file that only its owner can read. It loses its name at once, so it is gone with the
/// process, also after `kill -9`.
public record UnnamedFile(String path, FileChannel channel) implements StoredFile {
  private interface Access<T> {
    T run() throws IOException;
  }

  public static UnnamedFile in(Path directory) {
    return attempt(
        directory.toString(),
        () ->
            new UnnamedFile(
                directory.toString(),
                FileChannel.open(
                    Files.createTempFile(directory, "concord-shadow", ".db"),
                    StandardOpenOption.READ,
                    StandardOpenOption.WRITE,
                    StandardOpenOption.DELETE_ON_CLOSE)));
  }

  private static <T> T attempt(String directory, Access<T> access) {
    try {
      return access.run();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot keep a file in %s (%s)".formatted(directory, e), e);
    }
  }

  @Override
  public long size() {
    return attempt(path, channel::size);
  }

  @Override
  public int read(long position, ByteBuffer target) {
    int start = target.position();
    int last = 0;
    while (target.hasRemaining() && last >= 0) {
      last = attempt(path, () -> channel.read(target, position + target.position() - start));
    }
    return target.position() - start;
  }

  @Override
  public void write(long position, ByteBuffer... sources) {
    var _ = attempt(path, () -> channel.position(position));
    for (var source : sources) {
      while (source.hasRemaining()) {
        var _ = attempt(path, () -> channel.write(source));
      }
    }
  }

  @Override
  public void preallocate(long bytes) {}

  @Override
  public void truncate(long size) {
    var _ = attempt(path, () -> channel.truncate(size));
  }

  /// The file does not outlast a crash.
  @Override
  public void sync() {}

  @Override
  public void close() {
    var _ =
        attempt(
            path,
            () -> {
              channel.close();
              return true;
            });
  }
}
