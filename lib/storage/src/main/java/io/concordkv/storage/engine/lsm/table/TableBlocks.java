package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.StoredFile;
import io.concordkv.storage.engine.lsm.block.Block;
import io.concordkv.storage.engine.lsm.block.BlockCache;
import io.concordkv.storage.engine.lsm.block.BlockCodec;
import io.concordkv.storage.engine.lsm.block.BlockHandle;
import io.concordkv.storage.engine.lsm.block.BlockLinks;
import io.concordkv.storage.engine.run.BloomFilter;
import java.nio.ByteBuffer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The properties and blocks of a table, from the cache or from the file. Thread-safe. Remembers
/// damage.
final class TableBlocks {
  private static final int COPY_SHIFT = 48;

  /// Loading this many bytes of a filter costs about as much as a lookup without the filter.
  private static final int LOOKUP_BYTES = 16 << 10;

  /// The purpose of a block.
  enum Kind {
    DATA,
    INDEX,
    TOP,
    FILTER
  }

  /// The indexes of [#links].
  private static final int FILTER = 0;

  private static final int PREFIXES = 1;
  private static final int ROOT = 2;

  final TableFile file;
  private final TableInfo info;
  private final long copy;
  private final BlockCache cache;
  private final BlockLinks links = new BlockLinks(3);

  /// The lookups that have not loaded a filter. Concurrent updates may lose a count.
  private int unfiltered;

  /// Null until the first use.
  private volatile @Nullable TableProperties properties;

  /// The damage found by any thread.
  private volatile @Nullable CorruptionError damage;

  TableBlocks(
      TableInfo info, TableFile file, BlockCache cache, @Nullable TableProperties properties) {
    this.info = info;
    this.file = file;
    this.copy = info.copies().of(info.id());
    this.cache = cache;
    this.properties = properties;
  }

  TableProperties properties() {
    var known = properties;
    if (known == null) {
      // Concurrent loads have equal results.
      try {
        known = file.read(open -> TableProperties.of(open, info));
      } catch (CorruptionError damaged) {
        throw met(damaged);
      }
      properties = known;
    }
    return known;
  }

  @Nullable CorruptionError damage() {
    return damage;
  }

  CorruptionError met(CorruptionError found) {
    damage = found;
    return found;
  }

  /// The location of all index blocks, without the top level.
  BlockHandle index() {
    return properties().footer().index();
  }

  /// False only if the table has no key with this hash.
  boolean mayHave(long hash) {
    var filter = links.get(FILTER);
    if (filter == null) {
      var handle = properties().footer().filter();
      if (handle.isNone() || !isWorthLoading(handle)) {
        return true;
      }
      filter = block(handle, Kind.FILTER, true, links, FILTER);
    }
    return mayContain(filter, hash);
  }

  /// False only if the filter is in memory, and excludes all keys with this hash.
  boolean mightHave(long hash) {
    var filter = links.get(FILTER);
    return filter == null || mayContain(filter, hash);
  }

  /// False only if the table has no key whose prefix has this hash. Only for tables with a prefix
  /// filter.
  boolean mayHavePrefix(long hash) {
    var filter = links.get(PREFIXES);
    if (filter == null) {
      var handle = properties().part(TableProperties.PREFIXES);
      if (!isWorthLoading(handle)) {
        return true;
      }
      filter = block(handle, Kind.FILTER, true, links, PREFIXES);
    }
    return mayContain(filter, hash);
  }

  /// A full cache loads a large filter only after the lookups without it have cost as much.
  /// Otherwise, filters that exceed the cache would evict each other at every lookup.
  private boolean isWorthLoading(BlockHandle filter) {
    if (filter.length() <= LOOKUP_BYTES
        || cache.hasRoom(info.id(), place(filter), filter.length())) {
      return true;
    }
    if (!cache.isWorthCaching(filter.length()) || ++unfiltered < filter.length() / LOOKUP_BYTES) {
      return false;
    }
    unfiltered = 0;
    return true;
  }

  /// The copy number separates the blocks of two copies.
  private long place(BlockHandle handle) {
    return (copy << COPY_SHIFT) | handle.offset();
  }

  private static boolean mayContain(Block filter, long hash) {
    filter.use();
    return BloomFilter.mayContain(filter.data, hash);
  }

  /// The top level of the index, or the single index block.
  Block root(boolean caching) {
    var root = links.get(ROOT);
    if (root == null) {
      var top = properties().top();
      return top.isNone()
          ? block(index(), Kind.INDEX, caching, links, ROOT)
          : block(top, Kind.TOP, caching, links, ROOT);
    }
    root.use();
    return root;
  }

  /// The block that entry `i` of `index` refers to.
  Block below(Block index, int i, Kind kind, boolean caching) {
    var known = index.links().get(i);
    if (known == null) {
      return block(index.handle(i), kind, caching, index.links(), i);
    }
    known.use();
    if (kind == Kind.DATA) {
      cache.found();
    }
    return known;
  }

  /// The only data block that may have `key`; null if there is none.
  @Nullable Block around(Bytes key) {
    var index = root(true);
    if (isParted()) {
      int partition = index.ceiling(key);
      if (partition == index.count()) {
        return null;
      }
      index = below(index, partition, Kind.INDEX, true);
    }
    int at = index.ceiling(key);
    return at == index.count() ? null : below(index, at, Kind.DATA, true);
  }

  /// Whether the index has a top level and partitions.
  boolean isParted() {
    return !properties().top().isNone();
  }

  private Block block(BlockHandle handle, Kind kind, boolean caching, BlockLinks links, int at) {
    long place = place(handle);
    var block = cache.get(info.id(), place);
    if (block == null) {
      block = load(handle, kind);
      if (caching && kind != Kind.DATA) {
        cache.put(info.id(), place, block);
      } else if (!caching || !cache.offer(info.id(), place, block)) {
        return block;
      }
    }
    if (caching) {
      cache.lead(links, at, info.id(), place);
    }
    return block;
  }

  /// Loads a block without the cache.
  Block load(BlockHandle handle, Kind kind) {
    var data = load(handle);
    var block =
        switch (kind) {
          case DATA -> Block.ofEntries(data);
          case INDEX -> Block.ofIndex(data, 0, properties().dataEnd());
          case TOP -> Block.ofIndex(data, index().offset(), index().end());
          case FILTER -> BloomFilter.isWhole(data) ? Block.ofBytes(data) : null;
        };
    if (block == null) {
      var what = kind == Kind.FILTER ? "a filter" : "one of entries";
      throw met(TableFormat.damaged(file.path(), handle.offset(), "the block is not " + what));
    }
    return block;
  }

  /// Loads a block, checks its checksum and decompresses it.
  byte[] load(BlockHandle handle) {
    try {
      return file.read(open -> load(open, info.id(), info.bytes(), handle));
    } catch (CorruptionError damaged) {
      throw met(damaged);
    }
  }

  /// Loads a block of the file `id` with `size` bytes.
  static byte[] load(StoredFile file, long id, long size, BlockHandle handle) {
    return load(file, size, handle, stored -> BlockCodec.unpack(stored, id, handle.offset()));
  }

  /// Loads a block of the value file `id`, and checks its checksum. An uncompressed value is not
  /// copied.
  static Bytes loadValue(StoredFile file, long id, long size, BlockHandle handle) {
    return load(file, size, handle, stored -> BlockCodec.unpackShared(stored, id, handle.offset()));
  }

  private static <T> T load(
      StoredFile file, long size, BlockHandle handle, Function<byte[], @Nullable T> unpack) {
    long offset = handle.offset();
    int length = handle.length();
    if (offset < 0 || length < 0 || offset > size - length) {
      throw TableFormat.damaged(file.path(), offset, "the block lies outside of the file");
    }
    var stored = new byte[length];
    int read = file.read(offset, ByteBuffer.wrap(stored));
    var data = read == length ? unpack.apply(stored) : null;
    if (data == null) {
      throw TableFormat.damaged(file.path(), offset, "the block's checksum does not match");
    }
    return data;
  }
}
