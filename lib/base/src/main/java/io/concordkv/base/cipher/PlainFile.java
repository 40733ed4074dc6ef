package io.concordkv.base.cipher;

import io.concordkv.base.env.StoredFile;
import java.nio.ByteBuffer;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// A plain file that is open for reading. It continues with its encrypted copy once that exists.
/// Thread-safe.
final class PlainFile implements StoredFile {
  private final String path;
  private final @Nullable String identity;
  private final Consumer<PlainFile> onClose;

  /// Reads share it. The switch and the close hold it alone.
  private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();

  /// The plain file, or its encrypted copy after the switch.
  private StoredFile current;

  private boolean closed;

  PlainFile(StoredFile plain, @Nullable String identity, Consumer<PlainFile> onClose) {
    path = plain.path();
    current = plain;
    this.identity = identity;
    this.onClose = onClose;
  }

  boolean reads(String otherPath, String otherIdentity) {
    return path.equals(otherPath) && otherIdentity.equals(identity);
  }

  void switchTo(StoredFile copy) {
    lock.writeLock().lock();
    try {
      (closed ? copy : current).close();
      current = copy;
    } finally {
      lock.writeLock().unlock();
    }
  }

  private long use(ToLongFunction<StoredFile> operation) {
    lock.readLock().lock();
    try {
      return operation.applyAsLong(current);
    } finally {
      lock.readLock().unlock();
    }
  }

  private void pass(Consumer<StoredFile> operation) {
    var _ =
        use(file -> {
          operation.accept(file);
          return 0;
        });
  }

  @Override
  public String path() {
    return path;
  }

  @Override
  public long size() {
    return use(StoredFile::size);
  }

  @Override
  public int read(long position, ByteBuffer target) {
    return (int) use(file -> file.read(position, target));
  }

  @Override
  public void write(long position, ByteBuffer... sources) {
    pass(file -> file.write(position, sources));
  }

  @Override
  public void preallocate(long bytes) {
    pass(file -> file.preallocate(bytes));
  }

  @Override
  public void truncate(long size) {
    pass(file -> file.truncate(size));
  }

  @Override
  public void sync() {
    pass(StoredFile::sync);
  }

  @Override
  public void close() {
    onClose.accept(this);
    lock.writeLock().lock();
    try {
      closed = true;
      current.close();
    } finally {
      lock.writeLock().unlock();
    }
  }
}
