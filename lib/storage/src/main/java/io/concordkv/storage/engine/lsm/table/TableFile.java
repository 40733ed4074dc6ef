package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.Check;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.StoredFile;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The file of a table or of values. It is open during reads and, depending on the
/// [TableFileCache], for some time afterwards.
final class TableFile {
  private final TableFileCache all;
  private final FileSystem files;
  private final String path;
  private volatile boolean closed;

  /// Guarded by the lock of [TableFileCache], as are the readers.
  @Nullable StoredFile file;

  /// The number of running reads. The file is not closed while there is one.
  int readers;

  TableFile(TableFileCache all, FileSystem files, String path) {
    this.all = all;
    this.files = files;
    this.path = path;
  }

  String path() {
    return path;
  }

  <T> T read(Function<StoredFile, T> reader) {
    Check.that(!closed, "a closed table is not read");
    var open = all.acquire(this);
    try {
      return reader.apply(open);
    } finally {
      all.release(this);
    }
  }

  /// Opens the file without a read, if its cache is [eager][TableFileCache#eager] and has room.
  void openAhead() {
    all.openAhead(this);
  }

  StoredFile open() {
    try {
      return files.open(path, FileSystem.Mode.READ);
    } catch (FileException e) {
      if (e.kind() == FileException.Kind.NOT_FOUND) {
        throw path.endsWith(ValueFileFormat.SUFFIX)
            ? TableFormat.damaged(path, 0, "tables refer to this value file, but it is missing")
            : TableFormat.missing(path);
      }
      throw e;
    }
  }

  /// Closes the file after the last read.
  void close() {
    closed = true;
    all.close(this);
  }
}
