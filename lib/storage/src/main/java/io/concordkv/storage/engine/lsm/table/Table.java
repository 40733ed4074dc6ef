package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.StoredFile;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.lsm.block.BlockCache;
import io.concordkv.storage.engine.lsm.block.BlockCodec;
import io.concordkv.storage.engine.lsm.block.BlockHandle;
import io.concordkv.storage.engine.lsm.block.Compression;
import io.concordkv.storage.engine.lsm.block.EntryValue;
import io.concordkv.storage.engine.lsm.table.TableBlocks.Kind;
import io.concordkv.storage.engine.run.BloomFilter;
import io.concordkv.storage.engine.run.DeletedRanges;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A readable table. Thread-safe. All data from the file is checked; damage is a `CorruptionError`
/// and is never returned as data.
///
/// Only the first read of the file detects a difference from the manifest.
public final class Table {
  /// The result of [#get] for a deleted key, compared by identity.
  private static final Bytes DELETED = Bytes.wrap(new byte[] {0});

  private final TableInfo info;
  private final KeyRange span;
  final TableBlocks blocks;
  private final ValueFiles valueFiles;

  /// The value files in use, ordered by id.
  private final List<ValueFile> values;

  /// The number of references. The table's files may go when it reaches 0.
  private int holders;

  private Table(
      TableInfo info,
      TableFile file,
      BlockCache cache,
      ValueFiles valueFiles,
      @Nullable TableProperties properties) {
    this.info = info;
    this.span = info.span();
    this.blocks = new TableBlocks(info, file, cache, properties);
    this.valueFiles = valueFiles;
    this.values = valueFiles.retain(info.values(), info.copies());
  }

  /// Creates the table that `info` describes. Reads the file only if the extent is unknown.
  ///
  /// @param open the cache of open files
  /// @param values value files, shared with other tables of the directory
  public static Table open(
      FileSystem files,
      String directory,
      TableInfo info,
      BlockCache cache,
      TableFileCache open,
      ValueFiles values) {
    var file = new TableFile(open, files, TableFormat.path(directory, info));
    var table =
        info.extent() == TableExtent.UNKNOWN
            ? opened(file, cache, values, stored -> TableProperties.of(stored, info))
            : new Table(info, file, cache, values, null);
    file.openAhead();
    table.values.forEach(ValueFile::openAhead);
    return table;
  }

  /// Creates the table that `info` describes, with a file cache of its own.
  public static Table open(
      FileSystem files, String directory, TableInfo info, BlockCache cache, ValueFiles values) {
    return open(files, directory, info, cache, new TableFileCache(1), values);
  }

  /// Creates the table that `info` describes, with a file cache and value files of its own.
  public static Table open(FileSystem files, String directory, TableInfo info, BlockCache cache) {
    return open(files, directory, info, cache, new ValueFiles(files, directory));
  }

  /// Opens the latest copy of the table `id` without a manifest, by the properties in its file.
  public static Table openAlone(FileSystem files, String directory, long id) {
    int latest = FileCopies.found(files, directory).of(id);
    return openAlone(files, directory, TableFormat.fileName(id, latest));
  }

  /// Opens the table file `name` without a manifest.
  public static Table openAlone(FileSystem files, String directory, String name) {
    long id = TableFormat.id(name);
    var copies = FileCopies.found(files, directory).with(id, TableFormat.copy(name));
    return alone(files, directory + "/" + name, id, copies, new ValueFiles(files, directory));
  }

  /// Opens a prepared table, which belongs to no store. Another file is a `CorruptionError`.
  public static Table openPrepared(FileSystem files, String path) {
    long id;
    try (var file = files.open(path, FileSystem.Mode.READ)) {
      id = TableFormat.footerId(file);
    }
    if (!TableFormat.isPrepared(id)) {
      throw new CorruptionError(path, 0, "this is no prepared table, or it was never finished");
    }
    return alone(files, path, id, FileCopies.NONE, new ValueFiles(files, ""));
  }

  private static Table alone(
      FileSystem files, String path, long id, FileCopies copies, ValueFiles values) {
    var size =
        TableInfo.basic(id, files.size(path), 0, 0, 0, Bytes.EMPTY, Bytes.EMPTY).with(copies);
    var file = new TableFile(new TableFileCache(1), files, path);
    return opened(file, new BlockCache(0), values, stored -> TableProperties.load(stored, size));
  }

  private static Table opened(
      TableFile file,
      BlockCache cache,
      ValueFiles values,
      Function<StoredFile, TableProperties> load) {
    try {
      var properties = file.read(load);
      return new Table(properties.info(), file, cache, values, properties);
    } catch (Throwable damaged) {
      file.close();
      throw damaged;
    }
  }

  /// Checks the existence and size of the file without opening it.
  public static void look(FileSystem files, String directory, TableInfo info) {
    var path = TableFormat.path(directory, info);
    try {
      TableFormat.checkSize(path, files.size(path), info.bytes());
    } catch (FileException e) {
      if (e.kind() == FileException.Kind.NOT_FOUND) {
        throw TableFormat.missing(path);
      }
      throw e;
    }
  }

  /// Opens the file, compares it with the manifest, and returns this table.
  public Table checked() {
    properties();
    return this;
  }

  private TableProperties properties() {
    return blocks.properties();
  }

  /// The layout of the file. Reads and checks all of it.
  public TableLayout layout() {
    var top = top();
    var filter = filter();
    var prefixes = properties().part(TableProperties.PREFIXES);
    var partitions = partitions();
    var data = new ArrayList<TableLayout.Part>();
    long at = 0;
    var cursor = new IndexCursor(this, false);
    for (cursor.toFirst(); cursor.valid(); cursor.next()) {
      var block = cursor.block();
      at = behind(at, block);
      data.add(part(block, compression(at)));
    }
    return new TableLayout(
        data,
        partitions,
        top.isNone() ? null : part(top, Compression.NONE),
        filter.isNone() ? null : BloomFilter.statistics(blocks.load(filter, Kind.FILTER).data),
        prefixes.isNone() ? null : BloomFilter.statistics(blocks.load(prefixes, Kind.FILTER).data),
        ranges().list());
  }

  /// The index blocks without the top level. Checks that the top level matches them.
  private List<TableLayout.Part> partitions() {
    if (!blocks.isParted()) {
      return List.of(part(index(), Compression.NONE));
    }
    var level = blocks.root(false);
    var partitions = new ArrayList<TableLayout.Part>();
    long at = index().offset();
    for (int i = 0; i < level.count(); i++) {
      var block = level.handle(i);
      at = behind(at, block);
      var entries = blocks.below(level, i, Kind.INDEX, false);
      int last = entries.count() - 1;
      if (last < 0 || !entries.key(last).equals(level.key(i))) {
        throw TableFormat.damaged(
            path(), top().offset(), "the top level of the index has other keys than the index");
      }
      partitions.add(part(block, Compression.NONE));
    }
    if (at != index().end()) {
      throw TableFormat.damaged(path(), at, "the top level says nothing of a part of the index");
    }
    return partitions;
  }

  private long behind(long at, BlockHandle block) {
    if (block.offset() != at) {
      throw TableFormat.damaged(path(), at, "the blocks do not lie one behind the other");
    }
    return block.end();
  }

  private TableLayout.Part part(BlockHandle block, Compression compression) {
    return new TableLayout.Part(
        block.offset(), block.length(), blocks.load(block).length, compression);
  }

  private Compression compression(long blockEnd) {
    var type = ByteBuffer.allocate(1);
    blocks.file.read(open -> open.read(blockEnd - BlockCodec.TRAILER_BYTES, type));
    var compression = Compression.of(type.get(0));
    if (compression == null) {
      throw TableFormat.damaged(path(), blockEnd, "no compression has the code of the block");
    }
    return compression;
  }

  String path() {
    return blocks.file.path();
  }

  public TableInfo info() {
    return info;
  }

  /// The range tombstones, which apply to older tables only.
  public DeletedRanges ranges() {
    return info.deletesRanges() ? properties().ranges() : DeletedRanges.NONE;
  }

  /// The range of all keys and range tombstones.
  public KeyRange span() {
    return span;
  }

  /// Whether all keys and range tombstones are below `key`.
  public boolean endsBelow(Bytes key) {
    var to = span.to();
    return to != null && to.compareTo(key) <= 0;
  }

  /// False only if [#get] returns null for a key with this hash. Reads no file, and is cheaper than
  /// a comparison with [#span()].
  public boolean mayAnswer(long hash) {
    return info.deletesRanges() || blocks.mightHave(hash);
  }

  /// The value of `key`; null if the table does not have it. For a deleted key [#isDeleted] is true
  /// for the result.
  ///
  /// @param hash the [BloomFilter#hash(Bytes)] of the key
  public @Nullable Bytes get(Bytes key, long hash) {
    var found = find(key, hash);
    if (found == null) {
      return ranges().contains(key) ? DELETED : null;
    }
    var value = value(found);
    return value == null ? DELETED : value;
  }

  /// The entry of `key` in the blocks; null if there is none.
  @Nullable EntryValue find(Bytes key, long hash) {
    var block = blocks.mayHave(hash) ? blocks.around(key) : null;
    return block == null ? null : block.find(key);
  }

  /// The value, read from a value file if necessary; null for a tombstone.
  @Nullable Bytes value(EntryValue stored) {
    var reference = stored.reference();
    if (reference == null) {
      return stored.bytes();
    }
    var holder = valueFile(reference.file());
    if (holder == null) {
      throw TableFormat.damaged(
          path(),
          0,
          "it refers to the value file %016x, which it does not name".formatted(reference.file()));
    }
    try {
      return holder.read(reference);
    } catch (CorruptionError damaged) {
      throw met(damaged);
    }
  }

  /// The value file `id`; null if this table does not use it.
  public @Nullable ValueFile valueFile(long id) {
    for (var each : values) {
      if (each.id() == id) {
        return each;
      }
    }
    return null;
  }

  /// The first damage found since the table was opened; null if there is none.
  public @Nullable CorruptionError damage() {
    return blocks.damage();
  }

  /// Records damage of the table or of a value file in use.
  public CorruptionError met(CorruptionError found) {
    return blocks.met(found);
  }

  /// Whether a result of [#get] means a deleted key.
  @SuppressWarnings("ReferenceEquality") // the mark is one object
  public static boolean isDeleted(Bytes answer) {
    return answer == DELETED;
  }

  /// A cursor over the table.
  ///
  /// @param caching whether loaded blocks stay in the cache. A compaction reads each block once and
  ///   would only evict others
  public TableRun run(boolean caching) {
    return run(caching, KeyRange.ALL);
  }

  /// A cursor over the keys in `range`. Other keys may be missing.
  public TableRun run(boolean caching, KeyRange range) {
    return new TableRun(this, caching, range);
  }

  /// False if the prefix filter excludes all keys in `range`. Range tombstones are independent of
  /// it.
  boolean mayHave(KeyRange range) {
    var known = properties();
    var prefix = known.prefixes() == null ? null : known.prefixes().of(range);
    return prefix == null || blocks.mayHavePrefix(BloomFilter.hash(prefix));
  }

  /// Adds a reference from a set of levels. Called on the loop.
  public void retain() {
    holders++;
  }

  /// Drops a reference. Returns true for the last one. Called on the loop.
  public boolean release() {
    return --holders == 0;
  }

  /// Closes the table after its last read. Returns the value files that no other open table uses.
  public List<ValueFile> close() {
    blocks.file.close();
    return valueFiles.release(values);
  }

  private BlockHandle filter() {
    return properties().footer().filter();
  }

  /// The location of all index blocks, without the top level.
  BlockHandle index() {
    return properties().footer().index();
  }

  /// The top level of the index; none if the index is a single block.
  BlockHandle top() {
    return properties().top();
  }

  /// All blocks except data and index.
  List<BlockHandle> others() {
    var others = new ArrayList<BlockHandle>();
    if (!filter().isNone()) {
      others.add(filter());
    }
    for (var part : properties().parts()) {
      if (part.tag() != TableProperties.TOP_LEVEL) {
        others.add(part.block());
      }
    }
    return others;
  }

  /// A scan that checks all blocks.
  public TableBlockScan parts() {
    return new TableBlockScan(this);
  }
}
