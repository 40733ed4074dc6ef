package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.env.FileSystem;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;

/// The value files that open tables of a directory use. Tables share them. Thread-safe.
public final class ValueFiles {
  private final FileSystem files;
  private final String directory;
  private final TableFileCache cache;
  private final ReentrantLock lock = new ReentrantLock();

  /// By path.
  private final TreeMap<String, ValueFile> open = new TreeMap<>();

  /// Keeps each file open as long as a table uses it.
  public ValueFiles(FileSystem files, String directory) {
    this(files, directory, new TableFileCache(Integer.MAX_VALUE));
  }

  /// @param cache limits the open files
  public ValueFiles(FileSystem files, String directory, TableFileCache cache) {
    this.cache = cache;
    this.files = files;
    this.directory = directory;
  }

  /// Adds a reference to each file. The result is ordered by id.
  List<ValueFile> retain(List<ValueFileUsage> uses, FileCopies copies) {
    lock.lock();
    try {
      var held = new ArrayList<ValueFile>();
      for (var use : uses) {
        long id = use.file();
        var file =
            open.computeIfAbsent(
                ValueFileFormat.path(directory, id, copies),
                path -> new ValueFile(cache, files, path, id, use.fileBytes()));
        file.holders++;
        held.add(file);
      }
      return held;
    } finally {
      lock.unlock();
    }
  }

  /// Drops a reference to each file. Closes and returns those without any left.
  List<ValueFile> release(List<ValueFile> held) {
    lock.lock();
    try {
      var closed = new ArrayList<ValueFile>();
      for (var file : held) {
        if (--file.holders == 0) {
          var gone = Objects.requireNonNull(open.remove(file.path()));
          gone.close();
          closed.add(gone);
        }
      }
      return closed;
    } finally {
      lock.unlock();
    }
  }
}
