package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.lsm.block.BlockCodec;
import io.concordkv.storage.engine.lsm.block.BlockHandle;
import io.concordkv.storage.engine.lsm.block.Compression;
import io.concordkv.storage.engine.run.ValueReference;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A readable value file. Thread-safe. It is open during reads, and then as long as the
/// [TableFileCache] permits. All data is checked; damage is a `CorruptionError` and is never
/// returned as data.
///
/// Values bypass the block cache. The operating system usually has them in memory, and a few large
/// values would evict the indexes and filters of entire tables.
public final class ValueFile {
  private final TableFile file;
  private final String path;
  private final long id;
  private final long bytes;

  /// The footer, or null until it is first read.
  private volatile ValueFileFormat.@Nullable Footer footer;

  /// The number of open tables that use the file, counted by [ValueFiles].
  int holders;

  ValueFile(FileSystem files, String path, long id, long bytes) {
    this(new TableFileCache(1), files, path, id, bytes);
  }

  ValueFile(TableFileCache cache, FileSystem files, String path, long id, long bytes) {
    this.file = new TableFile(cache, files, path);
    this.path = path;
    this.id = id;
    this.bytes = bytes;
  }

  /// Opens a value file for inspection, without a manifest.
  ///
  /// @param name the file name in `directory`
  public static ValueFile alone(FileSystem files, String directory, String name) {
    var path = directory + "/" + name;
    return new ValueFile(files, path, ValueFileFormat.id(name), files.size(path));
  }

  public long id() {
    return id;
  }

  public String path() {
    return path;
  }

  /// The size of the file in bytes.
  public long bytes() {
    return bytes;
  }

  void openAhead() {
    file.openAhead();
  }

  /// Reads a value.
  Bytes read(ValueReference reference) {
    return load(new BlockHandle(reference.offset(), reference.length()));
  }

  /// The locations of all values, in the order of their writes. Reads no values.
  public List<ValueReference> references() {
    var lengths = footer().lengths();
    var in = new ByteReader(load(lengths));
    var found = new ArrayList<ValueReference>();
    long at = 0;
    for (long left = in.varint(); left > 0; left--) {
      int length = (int) in.varint();
      found.add(ValueReference.withoutHead(id, at, length));
      at += length;
    }
    in.end();
    if (at != lengths.offset()) {
      throw TableFormat.damaged(
          path, lengths.offset(), "the values do not end where their lengths begin");
    }
    return found;
  }

  /// A walk that checks the file part by part.
  public Walk walk() {
    return new Walk(this);
  }

  /// Reads and checks all values.
  public static final class Walk {
    private final ValueFile file;

    /// The blocks of the file, or null until the first step has listed them.
    private @Nullable List<ValueReference> references;

    /// The number of checked blocks.
    private int checked;

    private Walk(ValueFile file) {
      this.file = file;
    }

    /// Checks the next part and returns its size in the file; 0 at the end. The first part is the
    /// list of lengths. Damage is a [io.concordkv.base.CorruptionError]; after a damaged value the
    /// walk can continue.
    public int next() {
      var known = references;
      if (known == null) {
        known = file.references();
        references = known;
        return file.footer().lengths().length();
      }
      if (checked == known.size()) {
        return 0;
      }
      var reference = known.get(checked++);
      var _ = file.read(reference);
      return reference.length();
    }
  }

  /// The layout of a value in the file.
  public TableLayout.Part stored(ValueReference reference) {
    var value = read(reference);
    var type = ByteBuffer.allocate(1);
    long end = reference.offset() + reference.length();
    file.read(open -> open.read(end - BlockCodec.TRAILER_BYTES, type));
    var compression = Compression.of(type.get(0));
    return new TableLayout.Part(
        reference.offset(),
        reference.length(),
        value.length(),
        compression == null ? Compression.NONE : compression);
  }

  /// Closes the file after the last read.
  public void close() {
    file.close();
  }

  /// The first read checks the footer. Concurrent loads have equal results.
  private ValueFileFormat.Footer footer() {
    var known = footer;
    if (known == null) {
      known = file.read(open -> ValueFileFormat.Footer.read(open, id, bytes));
      footer = known;
    }
    return known;
  }

  private Bytes load(BlockHandle handle) {
    var _ = footer();
    return file.read(open -> TableBlocks.loadValue(open, id, bytes, handle));
  }
}
