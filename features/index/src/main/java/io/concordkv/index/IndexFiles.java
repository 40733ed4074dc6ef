package io.concordkv.index;

import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.StoredFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashSet;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The disk as all indexes of a member share it. A failed open or write ends the node, so indexes
/// keep few files open, and leave the reserve of the store free. Any thread may call it.
public final class IndexFiles {
  private final FileSystem files;
  private final int maxOpen;
  private final LongSupplier reserveBytes;

  /// Open files without a running read, the least recently used one first.
  private final LinkedHashSet<Handle> idle = new LinkedHashSet<>();

  /// @param maxOpen limit of the files that stay open between reads
  /// @param reserveBytes the free space below which no index writes
  public IndexFiles(FileSystem files, int maxOpen, LongSupplier reserveBytes) {
    this.files = files;
    this.maxOpen = maxOpen;
    this.reserveBytes = reserveBytes;
  }

  FileSystem system() {
    return files;
  }

  void requireRoom() throws IOException {
    long reserve = reserveBytes.getAsLong();
    if (files.usableSpace() < reserve) {
      throw new IOException(
          "the disk has less than %d MiB free, which the store needs".formatted(reserve >> 20));
    }
  }

  /// Deletes the directory of a closed index, if it exists.
  public void discard(String directory) {
    if (files.exists(directory)) {
      files.list(directory).forEach(name -> files.delete(directory + "/" + name));
      files.delete(directory);
    }
  }

  /// A file that is opened when a read needs it.
  final class Handle {
    private final String path;
    private @Nullable StoredFile file;
    private int readers;
    private boolean closed;

    Handle(String path) {
      this.path = path;
    }

    int read(long position, ByteBuffer target) {
      var open = pin();
      try {
        return open.read(position, target);
      } finally {
        unpin();
      }
    }

    private StoredFile pin() {
      synchronized (idle) {
        var open = file == null ? files.open(path, FileSystem.Mode.READ) : file;
        file = open;
        readers++;
        idle.remove(this);
        return open;
      }
    }

    private void unpin() {
      synchronized (idle) {
        if (--readers == 0) {
          idle.add(this);
          if (closed) {
            release();
          } else if (idle.size() > maxOpen) {
            idle.getFirst().release();
          }
        }
      }
    }

    private void release() {
      var open = file;
      if (idle.remove(this) && open != null) {
        file = null;
        open.close();
      }
    }

    void close() {
      synchronized (idle) {
        closed = true;
        release();
      }
    }
  }
}
