package io.concordkv.stress;

import io.concordkv.base.Check;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.StoredFile;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/// Files in memory that check their use. A test fails if it uses a closed file, closes a file
/// twice, or deletes an open one. Opening a missing file creates it.
public final class WatchedFiles implements FileSystem {
  private final ConcurrentHashMap<String, Content> contents = new ConcurrentHashMap<>();

  private static final class Content {
    final AtomicInteger open = new AtomicInteger();
    volatile byte[] bytes = new byte[0];
  }

  /// Returns the number of open file handles.
  public int open() {
    int open = 0;
    for (var content : contents.values()) {
      open += content.open.get();
    }
    return open;
  }

  @Override
  public StoredFile open(String path, Mode mode) {
    var content = contents.computeIfAbsent(path, _ -> new Content());
    content.open.incrementAndGet();
    return new Watched(path, content);
  }

  @Override
  public boolean exists(String path) {
    return contents.containsKey(path);
  }

  @Override
  public long size(String path) {
    var content = contents.get(path);
    return content == null ? 0 : content.bytes.length;
  }

  @Override
  public void createDirectories(String path) {}

  @Override
  public List<String> list(String directory) {
    var start = directory + "/";
    return contents.keySet().stream()
        .filter(path -> path.startsWith(start))
        .map(path -> path.substring(start.length()))
        .sorted()
        .toList();
  }

  @Override
  public void rename(String from, String to) {
    contents.put(to, removed(from));
  }

  @Override
  public void link(String from, String to) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void delete(String path) {
    Check.that(removed(path).open.get() == 0, "a file is not deleted while it is open");
  }

  private Content removed(String path) {
    return Objects.requireNonNull(contents.remove(path), path);
  }

  @Override
  public void syncDirectory(String directory) {}

  @Override
  public AutoCloseable lock(String path) {
    return () -> {};
  }

  @Override
  public long usableSpace() {
    return Long.MAX_VALUE;
  }

  @Override
  public String describe(String path) {
    return path;
  }

  private static final class Watched implements StoredFile {
    private final String path;
    private final Content content;
    private volatile boolean closed;

    Watched(String path, Content content) {
      this.path = path;
      this.content = content;
    }

    private byte[] bytes() {
      Check.that(!closed, "a file is used only while it is open");
      return content.bytes;
    }

    @Override
    public String path() {
      return path;
    }

    @Override
    public long size() {
      return bytes().length;
    }

    @Override
    public int read(long position, ByteBuffer target) {
      var bytes = bytes();
      int count = Math.clamp(bytes.length - position, 0, target.remaining());
      target.put(bytes, (int) Math.min(position, bytes.length), count);
      return count;
    }

    @Override
    public void write(long position, ByteBuffer... sources) {
      int at = (int) position;
      for (var source : sources) {
        int length = source.remaining();
        var longer = Arrays.copyOf(bytes(), Math.max(bytes().length, at + length));
        source.get(longer, at, length);
        content.bytes = longer;
        at += length;
      }
    }

    @Override
    public void preallocate(long bytes) {
      truncate(Math.max(size(), bytes));
    }

    @Override
    public void truncate(long size) {
      content.bytes = Arrays.copyOf(bytes(), (int) size);
    }

    @Override
    public void sync() {}

    @Override
    public void close() {
      Check.that(!closed, "a file is closed once");
      closed = true;
      content.open.decrementAndGet();
    }
  }
}
