package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.lsm.block.Block;
import io.concordkv.storage.engine.lsm.block.BlockCodec;
import io.concordkv.storage.engine.lsm.block.BlockHandle;
import io.concordkv.storage.engine.lsm.block.BlockWriter;
import io.concordkv.storage.engine.lsm.block.Compression;
import io.concordkv.storage.engine.run.BloomFilter;
import io.concordkv.storage.engine.run.DeletedRanges;
import io.concordkv.storage.engine.run.ValueReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Writes a table. Keys ascend. Used by one thread at a time.
public final class TableWriter {
  /// The format of a table.
  ///
  /// @param blockBytes the size at which a data block ends
  /// @param indexBlockBytes the approximate size of index blocks. A larger index gets a top level
  /// @param bloomBitsPerKey the size of the Bloom filter, or 0 for a table without one
  /// @param compression for data blocks, if it saves an eighth
  /// @param prefixes selects the prefixes for the prefix filter, or is null if there is none. That
  ///   filter has as many bits for a prefix as the other has for a key
  public record Settings(
      int blockBytes,
      int indexBlockBytes,
      int bloomBitsPerKey,
      Compression compression,
      @Nullable PrefixExtractor prefixes) {}

  /// The index is in memory until the table is complete. With long keys, it is larger than the
  /// compressed data. So a table is full with this size of its index, and [#MIN_INDEX_ENTRIES].
  private static final int MAX_INDEX_BYTES = 4 << 20;

  private static final int MIN_INDEX_ENTRIES = 16;
  private static final int KEYS_PER_GROWN_BLOCK = 32;
  private static final int MAX_GROWN_BLOCK_BYTES = 1 << 20;

  /// An index block with longer keys has [#MIN_PARTITION_ENTRIES]. Otherwise the top level would
  /// repeat the whole index.
  private static final int LONG_KEY_BYTES = 1024;

  private static final int MIN_PARTITION_ENTRIES = 4;

  /// For the density, a tombstone counts once more for each of this many bytes of its key. Tables
  /// of long keys have few entries, and their bounds take memory until the tombstones meet them.
  private static final int TOMBSTONE_KEY_BYTES = 2048;

  private final FileSystem files;
  private final String path;
  private final long id;
  private final Settings settings;
  private final FileAppender file;
  private final BlockCodec codec;
  private final BlockWriter data;

  /// The entries of the index, each without the prefix that it shares with the previous one. Index
  /// blocks have whole keys, which may be as large as a memtable.
  private final ByteWriter index = new ByteWriter(4096);

  private final BloomFilter filter = new BloomFilter();
  private final BloomFilter prefixFilter = new BloomFilter();

  /// The last prefix that was added to the prefix filter, or null.
  private @Nullable Bytes prefix;

  /// The first key, or null in an empty table.
  private @Nullable Bytes smallest;

  /// The table's format. It rises only if a value needs the newer one.
  private int version = TableFormat.VERSION;

  /// The last key.
  private Bytes largest = Bytes.EMPTY;

  /// The last data block, while its index entry waits for the next key; otherwise null.
  private @Nullable BlockHandle unindexed;

  /// The last key of that block.
  private Bytes endOfUnindexed = Bytes.EMPTY;

  /// The key of the last index entry.
  private Bytes limit = Bytes.EMPTY;

  /// The size of the keys in the index.
  private long indexBytes;

  /// The number of data blocks in the index.
  private int indexEntries;

  /// The number of keys, including tombstones.
  private long entries;

  /// The number of entries at which the table is full.
  private long maxEntries = Long.MAX_VALUE;

  /// The number of tombstones.
  private long tombstones;

  private final TombstoneDensity tombstoneDensity = new TombstoneDensity();

  /// The referenced bytes of each value file.
  private final TreeMap<Long, Long> usedBytes = new TreeMap<>();

  public TableWriter(FileSystem files, String directory, long id, Settings settings) {
    this(id, files, TableFormat.path(directory, id), settings);
  }

  private TableWriter(long id, FileSystem files, String path, Settings settings) {
    this.files = files;
    this.path = path;
    this.id = id;
    this.settings = settings;
    this.codec = new BlockCodec(settings.compression());
    this.data = new BlockWriter(Block.RESTART_INTERVAL, settings.blockBytes() + 1024);
    this.file = new FileAppender(files.open(path, FileSystem.Mode.CREATE));
  }

  /// Writes a prepared table, which belongs to no store, with any file name.
  ///
  /// @param id an id with [TableFormat#isPrepared]
  public static TableWriter prepared(FileSystem files, String path, long id, Settings settings) {
    Check.that(TableFormat.isPrepared(id), "the id of a prepared table is not one of a store");
    return new TableWriter(id, files, path, settings);
  }

  /// Adds an entry. A `value` of null is a tombstone.
  public void add(Bytes key, @Nullable Bytes value) {
    begin(key);
    data.add(key, value);
    tombstones += value == null ? 1 : 0;
    int weight = value == null ? 1 + key.length() / TOMBSTONE_KEY_BYTES : 1;
    for (int i = 0; i < weight; i++) {
      tombstoneDensity.add(value == null);
    }
    end(key);
  }

  /// Adds a key whose value is in a value file.
  public void refer(Bytes key, ValueReference value) {
    begin(key);
    data.refer(key, value);
    version = value.hasHead() ? TableFormat.VERSION_WITH_HEADS : version;
    usedBytes.merge(value.file(), (long) value.length(), Long::sum);
    tombstoneDensity.add(false);
    end(key);
  }

  private void begin(Bytes key) {
    Check.that(smallest == null || largest.compareTo(key) < 0, "the keys of a table ascend");
    smallest = smallest == null ? key : smallest;
    indexUpTo(key);
  }

  private void end(Bytes key) {
    if (settings.bloomBitsPerKey() > 0) {
      filter.add(key);
      addPrefix(key);
    }
    largest = key;
    entries++;
    if (data.size() >= blockBytes(key)) {
      endBlock();
    }
  }

  /// A flush cannot end its table when it is full, so it saves index entries with larger blocks.
  private long blockBytes(Bytes key) {
    long grown = indexBytes / MAX_INDEX_BYTES * KEYS_PER_GROWN_BLOCK * key.length();
    return Math.max(settings.blockBytes(), Math.min(grown, MAX_GROWN_BLOCK_BYTES));
  }

  /// Keys ascend, so equal prefixes are adjacent.
  private void addPrefix(Bytes key) {
    var extractor = settings.prefixes();
    var next = extractor == null ? null : extractor.of(key);
    if (next != null && !next.equals(prefix)) {
      prefixFilter.add(next);
      prefix = next;
    }
  }

  /// The size of the data blocks so far.
  public long bytes() {
    return file.position() + data.size();
  }

  /// Lets the table be [full][#isFull] with `count` entries.
  public void limitEntries(long count) {
    maxEntries = count;
  }

  /// Whether the next key belongs into a new table, if tables have `tableBytes` of data.
  public boolean isFull(long tableBytes) {
    return bytes() >= tableBytes
        || entries >= maxEntries
        || (indexBytes >= MAX_INDEX_BYTES && indexEntries >= MIN_INDEX_ENTRIES);
  }

  /// Completes the table and makes the file durable, but not its name in the directory.
  public TableInfo finish(long mark) {
    return finish(mark, DeletedRanges.NONE);
  }

  /// [Completes][#finish(long, DeletedRanges, Map)] a table that has range tombstones and no value
  /// files.
  public TableInfo finish(long mark, DeletedRanges ranges) {
    return finish(mark, ranges, new TreeMap<>());
  }

  /// [Completes][#finish(long)] a table with range tombstones. Then the table may have no keys.
  /// They do not apply to entries of the table itself, so the caller leaves out entries that they
  /// delete.
  ///
  /// @param fileBytes the size of each referenced value file, by id
  public TableInfo finish(long mark, DeletedRanges ranges, Map<Long, Long> fileBytes) {
    Check.that(smallest != null || !ranges.isEmpty(), "a table has a key or deletes a range");
    if (!data.isEmpty()) {
      endBlock();
    }
    indexUpTo(null);
    var first = smallest;
    boolean open = false;
    if (!ranges.isEmpty()) {
      var begin = ranges.get(0).from();
      var last = ranges.get(ranges.size() - 1);
      var end = last.to() == null ? last.from() : last.to();
      open = first == null || end.compareTo(largest) > 0;
      largest = open ? end : largest;
      first = first == null || begin.compareTo(first) < 0 ? begin : first;
    }
    var bounds = Objects.requireNonNull(first);
    var filterAt =
        settings.bloomBitsPerKey() > 0
            ? append(filter.finish(settings.bloomBitsPerKey()), false)
            : BlockHandle.NONE;
    var parts = new ArrayList<TableProperties.Part>();
    var prefixes = settings.bloomBitsPerKey() > 0 ? settings.prefixes() : null;
    if (prefixes != null) {
      var block = append(prefixFilter.finish(settings.bloomBitsPerKey()), false);
      parts.add(new TableProperties.Part(TableProperties.PREFIXES, block));
    }
    if (!ranges.isEmpty()) {
      var block = append(TableProperties.write(ranges, open), false);
      parts.add(new TableProperties.Part(TableInfo.RANGES, block));
    }
    var values = new ArrayList<ValueFileUsage>();
    usedBytes.forEach((file, used) ->
        values.add(new ValueFileUsage(file, Objects.requireNonNull(fileBytes.get(file)), used)));
    if (!values.isEmpty()) {
      var block = append(ValueFileUsage.encode(values), false);
      parts.add(new TableProperties.Part(TableInfo.VALUES, block));
    }
    var indexAt = appendIndex(parts);
    var properties =
        TableProperties.write(entries, tombstones, mark, bounds, largest, parts, prefixes);
    var propertiesAt = append(properties, false);
    file.finish(footer(filterAt, indexAt, propertiesAt));
    var extent = TableProperties.extent(ranges, open);
    return new TableInfo(
        id,
        file.position(),
        entries,
        tombstones,
        mark,
        bounds,
        largest,
        extent,
        values,
        tombstoneDensity.most(),
        FileCopies.NONE);
  }

  /// Closes and deletes the file.
  public void abandon() {
    file.close();
    files.delete(path);
  }

  private void endBlock() {
    unindexed = append(data.finish(), true);
    endOfUnindexed = largest;
  }

  /// Adds the index entry of the last data block. Its key is the shortest one between that block
  /// and the next.
  private void indexUpTo(@Nullable Bytes next) {
    var handle = unindexed;
    if (handle != null) {
      var key = next == null ? endOfUnindexed : separator(endOfUnindexed, next);
      int shared = BlockWriter.shared(limit, key);
      index.varint(shared).bytes(key.slice(shared)).bytes(handle.written());
      limit = key;
      unindexed = null;
      indexBytes += limit.length();
      indexEntries++;
    }
  }

  /// Writes the index blocks. Several of them get a top level, which becomes one of `parts`.
  private BlockHandle appendIndex(List<TableProperties.Part> parts) {
    long from = file.position();
    var in = new ByteReader(index.finish());
    var partition = new BlockWriter(1, 4096);
    var top = new BlockWriter(1, 4096);
    var key = Bytes.EMPTY;
    int partitions = 0;
    int inPartition = 0;
    for (int i = 0; i < indexEntries; i++) {
      key = new ByteWriter(64).raw(key.slice(0, (int) in.varint())).raw(in.bytes()).finish();
      partition.add(key, in.bytes());
      inPartition++;
      if (partition.size() >= settings.indexBlockBytes()
          && (key.length() <= LONG_KEY_BYTES || inPartition >= MIN_PARTITION_ENTRIES)) {
        top.add(key, append(partition.finish(), false).written());
        partitions++;
        inPartition = 0;
      }
    }
    // A table without keys has an empty index block.
    if (inPartition > 0 || partitions == 0) {
      top.add(key, append(partition.finish(), false).written());
      partitions++;
    }
    var all = new BlockHandle(from, Math.toIntExact(file.position() - from));
    if (partitions > 1) {
      var block = append(top.finish(), false);
      parts.add(new TableProperties.Part(TableProperties.TOP_LEVEL, block));
    }
    return all;
  }

  /// A short key from `low` on and below `high`.
  private static Bytes separator(Bytes low, Bytes high) {
    int shared = BlockWriter.shared(low, high);
    if (shared < low.length() && shared < high.length()) {
      int length = shared + 1;
      if (length < low.length() && (low.at(shared) & 0xFF) + 1 < (high.at(shared) & 0xFF)) {
        var between = low.slice(0, length).toArray();
        between[shared]++;
        return Bytes.wrap(between);
      }
      if (low.length() > LONG_KEY_BYTES && length < Math.min(low.length(), high.length())) {
        return high.slice(0, length);
      }
    }
    return low;
  }

  private BlockHandle append(Bytes block, boolean compress) {
    return file.append(codec, block, compress, id);
  }

  private Bytes footer(BlockHandle filterAt, BlockHandle indexAt, BlockHandle propertiesAt) {
    var footer =
        new ByteWriter(TableFormat.FOOTER_BYTES)
            .u64(filterAt.offset())
            .u32(filterAt.length())
            .u64(indexAt.offset())
            .u32(indexAt.length())
            .u64(propertiesAt.offset())
            .u32(propertiesAt.length())
            .u64(id)
            .u32(version)
            .finish();
    int crc =
        BlockCodec.crc(
            footer.sharedArray(), footer.sharedOffset(), footer.length(), id, file.position());
    return new ByteWriter(TableFormat.FOOTER_BYTES)
        .raw(footer)
        .u32(crc)
        .u32(0)
        .u64(TableFormat.MAGIC)
        .finish();
  }
}
