package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.Check;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.StoredFile;
import java.util.LinkedHashSet;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// Keeps the most recently read table and value files open. A file is opened for a read. If there
/// are too many, the least recently used one without a reader is closed. Thread-safe.
///
/// Concurrent reads may exceed the limit by the number of reading threads.
public final class TableFileCache {
  /// Limits the time that a start spends on [#openAhead].
  private static final int MOST_AHEAD = 1024;

  private final int most;
  private final int ahead;
  private final ReentrantLock lock = new ReentrantLock();

  /// Open files without readers, the least recently used one first.
  private final LinkedHashSet<TableFile> idle = new LinkedHashSet<>();

  /// The number of open files, idle or not.
  private int open;

  public TableFileCache(int most) {
    this(most, 0);
  }

  private TableFileCache(int most, int ahead) {
    this.most = most;
    this.ahead = ahead;
  }

  /// A cache that opens up to 1,024 files before their first read. They stay readable if another
  /// program deletes them.
  public static TableFileCache eager(int most) {
    return new TableFileCache(most, Math.min(most, MOST_AHEAD));
  }

  /// Opens a file without a read, if this cache is [#eager] and has room.
  void openAhead(TableFile wanted) {
    if (count() < ahead) {
      try {
        var _ = acquire(wanted);
        release(wanted);
      } catch (FileException | CorruptionError _) {
        // The first read tries again, and reports the error.
      }
    }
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

  /// Closes the files of a directory that is about to be deleted, unless they are being read. A
  /// closed engine leaves those open that have not reached its manifest.
  public void evictBelow(String directory) {
    var prefix = directory + "/";
    lock.lock();
    try {
      for (var file : idle.stream().filter(each -> each.path().startsWith(prefix)).toList()) {
        close(file);
      }
    } finally {
      lock.unlock();
    }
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
