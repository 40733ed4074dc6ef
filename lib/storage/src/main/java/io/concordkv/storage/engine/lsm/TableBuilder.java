package io.concordkv.storage.engine.lsm;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.lsm.block.Compression;
import io.concordkv.storage.engine.lsm.table.TableInfo;
import io.concordkv.storage.engine.lsm.table.TableWriter;
import org.jspecify.annotations.Nullable;

/// Writes sorted pairs to a file outside of any store, for a fast import
/// ([io.concordkv.storage.engine.ingest.IngestingEngine#intake]) without log, memtable or
/// compaction. The file is a table (docs/formats/sstable.md) with an id that no store assigns. An
/// import refuses unfinished files.
///
/// Used by one thread at a time.
public final class TableBuilder implements AutoCloseable {
  private static final TableWriter.Settings SETTINGS =
      new TableWriter.Settings(16 << 10, 16 << 10, 0, Compression.LZ4, null);

  private final FileSystem files;
  private final String path;
  private final TableWriter writer;

  /// The last added key, or null.
  private @Nullable Bytes last;

  /// Whether the builder is finished or closed.
  private boolean over;

  private TableBuilder(FileSystem files, String path, TableWriter writer) {
    this.files = files;
    this.path = path;
    this.writer = writer;
  }

  /// Starts the file `path`, which must not exist.
  ///
  /// @param drawn a random number that identifies the blocks of this file
  public static TableBuilder create(FileSystem files, String path, long drawn) {
    long id = drawn | Long.MIN_VALUE;
    return new TableBuilder(files, path, TableWriter.prepared(files, path, id, SETTINGS));
  }

  /// Adds a pair. Keys ascend, each once. Another key is a [ConcordException] with
  /// [ErrorCode#BAD_TABLE]; the file stays usable without that pair.
  public void put(Bytes key, Bytes value) {
    requireNonNull(value, "value");
    add(key, value);
  }

  /// Adds a tombstone, which deletes the key from the store. The same order applies.
  public void delete(Bytes key) {
    add(key, null);
  }

  private void add(Bytes key, @Nullable Bytes value) {
    requireNonNull(key, "key");
    if (over) {
      throw new ConcordException(ErrorCode.BAD_TABLE, path + " is finished");
    }
    if (last != null && last.compareTo(key) >= 0) {
      throw new ConcordException(
          ErrorCode.BAD_TABLE,
          "the keys of " + path + " ascend, each once: '" + key + "' cannot follow '" + last + "'");
    }
    writer.add(key, value);
    last = key;
  }

  /// Completes the file and makes it durable. A file without entries is a [ConcordException].
  /// Blocks.
  public TableInfo finish() {
    if (over || last == null) {
      throw new ConcordException(
          ErrorCode.BAD_TABLE, path + (over ? " is finished" : " has no pairs"));
    }
    over = true;
    var info = writer.finish(0);
    int name = path.lastIndexOf('/');
    files.syncDirectory(name < 0 ? "" : path.substring(0, name));
    return info;
  }

  /// Removes the file unless it is finished.
  @Override
  public void close() {
    if (!over) {
      over = true;
      writer.abandon();
    }
  }
}
