package io.concordkv.embedded.files;

import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.StoredFile;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A file system that reads `files`, and silently discards every change. It lets the normal
/// recovery of a log or an engine run on a read-only store. The caller cannot read its own writes.
public final class DiscardingFileSystem implements FileSystem {
  private final FileSystem files;

  public DiscardingFileSystem(FileSystem files) {
    this.files = files;
  }

  /// @param content null for a file that does not exist
  private record UnchangedFile(String path, @Nullable StoredFile content) implements StoredFile {
    @Override
    public long size() {
      return content == null ? 0 : content.size();
    }

    @Override
    public int read(long position, ByteBuffer target) {
      return content == null ? 0 : content.read(position, target);
    }

    @Override
    public void write(long position, ByteBuffer... sources) {
      for (var source : sources) {
        source.position(source.limit());
      }
    }

    @Override
    public void preallocate(long bytes) {}

    @Override
    public void truncate(long size) {}

    @Override
    public void sync() {}

    @Override
    public void close() {
      if (content != null) {
        content.close();
      }
    }
  }

  @Override
  public StoredFile open(String path, Mode mode) {
    if (mode == Mode.READ) {
      return files.open(path, mode);
    }
    boolean exists = mode == Mode.WRITE && files.exists(path);
    return new UnchangedFile(path, exists ? files.open(path, Mode.READ) : null);
  }

  @Override
  public boolean exists(String path) {
    return files.exists(path);
  }

  @Override
  public long size(String path) {
    return files.size(path);
  }

  @Override
  public List<String> list(String directory) {
    return files.exists(directory) ? files.list(directory) : List.of();
  }

  @Override
  public String describe(String path) {
    return files.describe(path);
  }

  @Override
  public long usableSpace() {
    return 0;
  }

  @Override
  public AutoCloseable lock(String path) {
    return files.lockForReading(path);
  }

  @Override
  public void createDirectories(String path) {}

  @Override
  public void rename(String from, String to) {}

  @Override
  public void link(String from, String to) {}

  @Override
  public void delete(String path) {}

  @Override
  public void syncDirectory(String directory) {}
}
