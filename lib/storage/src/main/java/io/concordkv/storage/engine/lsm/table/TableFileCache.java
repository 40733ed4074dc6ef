package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.Check;
import io.concordkv.base.env.StoredFile;
import java.util.LinkedHashSet;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// Keeps the most recently read table and value files open. A file is opened for a read. If there
/// are too many, the least recently used one without a reader is closed. Thread-safe.
///
/// Concurrent reads may exceed the limit by the number of reading threads.
public final class TableFileCache {
  private final int most;
  private final ReentrantLock lock = new ReentrantLock();

  /// Open files without readers, the least recently used one first.
  private final LinkedHashSet<TableFile> idle = new LinkedHashSet<>();

  private int open;

  public TableFileCache(int most) {
    this.most = most;
  }

  /// The number of open files.
  int count() {
    lock.lock();
    try {
      return open;
    } finally {
      lock.unlock();
    }
  }

  /// Opens a file, if necessary, and keeps it open until [#release].
  StoredFile acquire(TableFile wanted) {
    lock.lock();
    try {
      var file = wanted.file;
      if (file != null) {
        retain(wanted);
        return file;
      }
    } finally {
      lock.unlock();
    }
    // Opening takes time, so it happens outside of the lock. If two threads open the same file, the
    // first one prevails.
    var fresh = wanted.open();
    StoredFile needless = fresh;
    lock.lock();
    try {
      var file = wanted.file;
      if (file == null) {
        file = fresh;
        wanted.file = fresh;
        open++;
        needless = evicted();
      }
      retain(wanted);
      return file;
    } finally {
      lock.unlock();
      close(needless);
    }
  }

  void release(TableFile used) {
    StoredFile needless = null;
    lock.lock();
    try {
      used.readers--;
      if (used.readers == 0) {
        idle.add(used);
        needless = evicted();
      }
    } finally {
      lock.unlock();
      close(needless);
    }
  }

  /// Closes the file of a table without readers.
  void close(TableFile gone) {
    StoredFile file;
    lock.lock();
    try {
      Check.that(gone.readers == 0, "a table is not closed while it is read");
      file = gone.file;
      if (file != null) {
        idle.remove(gone);
        open--;
        gone.file = null;
      }
    } finally {
      lock.unlock();
    }
    close(file);
  }

  private void retain(TableFile wanted) {
    wanted.readers++;
    idle.remove(wanted);
  }

  /// The file to close if there are too many; null otherwise.
  private @Nullable StoredFile evicted() {
    if (open <= most || idle.isEmpty()) {
      return null;
    }
    var oldest = idle.removeFirst();
    var file = oldest.file;
    oldest.file = null;
    open--;
    return file;
  }

  private static void close(@Nullable StoredFile file) {
    if (file != null) {
      file.close();
    }
  }
}
