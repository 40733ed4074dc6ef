package io.concordkv.storage.engine.bplustree;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.FileSystem.Mode;
import io.concordkv.base.env.StoredFile;
import io.concordkv.storage.engine.bplustree.page.PageCache;
import io.concordkv.storage.engine.bplustree.page.PageFormat;
import io.concordkv.storage.engine.bplustree.page.TreePage;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/// A file of pages. Any thread may read; one worker at a time writes.
final class TreeFile {
  /// The suffix of an unfinished file.
  static final String UNFINISHED = ".new";

  private static final int COUNTERS = 16;
  private static final int COUNTER_LONGS = 8;

  final long number;
  final int unitBytes;

  /// The newest generation of pages when the file was opened.
  final long found;

  final UnitAllocator space;
  private final FileSystem files;
  private final String directory;
  private final PageCache cache;
  private final StoredFile stored;
  private final String path;
  private final HeaderSlots heads;
  private final AtomicBoolean closed = new AtomicBoolean();
  private final AtomicLong bytes = new AtomicLong();

  /// Leaf lookups by gets, in counters on separate cache lines. Concurrent updates may lose a
  /// count. An atomic counter would make each get wait for all its earlier loads.
  private final long[] wanted = new long[COUNTERS * COUNTER_LONGS];

  /// The number of pages read from the disk.
  private final LongAdder missed = new LongAdder();

  private TreeFile(
      FileSystem files,
      String directory,
      long number,
      StoredFile stored,
      HeaderSlots heads,
      Setup setup) {
    this.files = files;
    this.directory = directory;
    this.number = number;
    this.stored = stored;
    this.path = stored.path();
    this.heads = heads;
    this.unitBytes = setup.unitBytes;
    this.found = setup.found;
    this.cache = new PageCache(setup.cacheBytes);
    this.space = new UnitAllocator(cache);
    bytes.set(stored.size());
  }

  private record Setup(int unitBytes, long cacheBytes, long found) {}

  /// Opens the file `number`, which must have a valid header.
  static TreeFile open(FileSystem files, String directory, long number, BPlusTreeOptions options) {
    var stored = files.open(PageFormat.path(directory, number), Mode.WRITE);
    try {
      var heads = HeaderSlots.read(stored, number);
      var head = heads.newest();
      var setup = new Setup(head.unitBytes(), options.cacheBytes(), head.generation());
      var file = new TreeFile(files, directory, number, stored, heads, setup);
      if (head.space() != PageFormat.NOWHERE) {
        file.loadSpace(head);
      }
      file.space.reserve(file.headUnits());
      return file;
    } catch (Error | RuntimeException e) {
      stored.close();
      throw e;
    }
  }

  /// Opens the file `number` read-only through `stored`, without its header.
  static TreeFile reading(
      FileSystem files, String directory, long number, StoredFile stored, int unitBytes) {
    var setup = new Setup(unitBytes, 0, Long.MAX_VALUE);
    return new TreeFile(files, directory, number, stored, HeaderSlots.none(stored, number), setup);
  }

  /// Creates an unfinished file. [TreeLoader#publish] completes it.
  static TreeFile create(
      FileSystem files, String directory, long number, BPlusTreeOptions options) {
    var stored = files.open(unfinished(directory, number), Mode.CREATE);
    var setup = new Setup(options.unitBytes(), options.cacheBytes(), 0);
    var heads = HeaderSlots.none(stored, number);
    var file = new TreeFile(files, directory, number, stored, heads, setup);
    file.space.reserve(file.headUnits());
    return file;
  }

  static String unfinished(String directory, long number) {
    return PageFormat.path(directory, number) + UNFINISHED;
  }

  TreeHeader head() {
    return heads.newest();
  }

  /// The page at `place` of `generation`.
  ///
  /// @param kind the expected level of the tree or one of the other kinds in [PageFormat]; another
  ///   kind is damage
  TreePage page(long place, long generation, int kind, boolean used) {
    var cached = cache.get(place, generation, used);
    if (cached != null) {
      return checked(cached, kind);
    }
    missed.increment();
    var page = read(place, generation, kind);
    cache.put(page, used);
    return page;
  }

  /// Returns a page without adding it to the cache, because it will soon be replaced.
  TreePage peek(long place, long generation, int kind) {
    var cached = cache.get(place, generation, false);
    return cached == null ? read(place, generation, kind) : checked(cached, kind);
  }

  /// Reads a page from the disk, even if the cache has it.
  TreePage read(long place, long generation, int kind) {
    long start = PageFormat.unit(place) * unitBytes;
    long room = Math.min((long) PageFormat.units(place) * unitBytes, bytes.get() - start);
    var data = new byte[Math.clamp(room, 0, PageFormat.MAX_BYTES)];
    int count = stored.read(start, ByteBuffer.wrap(data));
    int said =
        count < PageFormat.HEADER_BYTES ? 0 : (int) PageFormat.INT.get(data, PageFormat.LENGTH_AT);
    if (said < PageFormat.HEADER_BYTES || said > count) {
      throw damaged(place, "it has no sensible length");
    }
    var position = new PageFormat.Position(number, place);
    if (PageFormat.crc(data, said, position) != (int) PageFormat.INT.get(data, 0)) {
      throw damaged(place, "the checksum does not match");
    }
    var page = new TreePage(said == data.length ? data : Arrays.copyOf(data, said), place);
    if (page.generation != generation) {
      throw damaged(place, "it is of generation " + page.generation + " and not of " + generation);
    }
    if (!page.isWhole()) {
      throw damaged(place, "its cells do not lie in it");
    }
    return checked(page, kind);
  }

  private TreePage checked(TreePage page, int kind) {
    if (!page.is(kind)) {
      throw damaged(page.place, "its kind does not match the reference to it");
    }
    return page;
  }

  private CorruptionError damaged(long place, String why) {
    return PageFormat.damaged(path, place, unitBytes, why);
  }

  /// The leaf that begins at `unit`; null if there is no valid one.
  @Nullable TreePage leafAt(long unit) {
    var header = ByteBuffer.allocate(PageFormat.HEADER_BYTES);
    int read = stored.read(unit * unitBytes, header);
    int length = read < PageFormat.HEADER_BYTES ? 0 : header.getInt(PageFormat.LENGTH_AT);
    if (length < PageFormat.HEADER_BYTES
        || header.get(PageFormat.TYPE_AT) != PageFormat.LEAF
        || header.getInt(PageFormat.COUNT_AT) < 1
        || length > bytes.get() - unit * unitBytes) {
      return null;
    }
    int units = (length + unitBytes - 1) / unitBytes;
    try {
      var place = PageFormat.place(unit, units);
      return read(place, header.getLong(PageFormat.GENERATION_AT), 0);
    } catch (CorruptionError damaged) {
      return null;
    }
  }

  String path() {
    return path;
  }

  /// The value of a pair, as a window into its page.
  Bytes value(TreePage leaf, int index, boolean used) {
    var small = leaf.smallValue(index);
    return small != null
        ? small
        : page(leaf.largePlace(index), leaf.largeGeneration(index), PageFormat.OF_A_VALUE, used)
            .content();
  }

  /// Caches a page that was just written. A leaf needs a get to stay in the cache.
  void keep(TreePage page) {
    cache.put(page, !page.isLeaf());
  }

  void write(long unit, ByteBuffer source) {
    if (!closed.get()) {
      long end = unit * unitBytes + source.remaining();
      // Set before the write: a write that fails on a full disk may have extended the file.
      bytes.accumulateAndGet(end, Math::max);
      stored.write(unit * unitBytes, source);
    }
  }

  void sync() {
    if (!closed.get()) {
      stored.sync();
    }
  }

  /// Writes `head` durably. All pages that it refers to are synced.
  void commit(TreeHeader head) {
    if (!closed.get()) {
      heads.write(head);
      bytes.accumulateAndGet(TreeHeader.SLOTS_BYTES, Math::max);
    }
  }

  /// Cuts off the free space at the end.
  void shrink() {
    long end = Math.max(space.end(), headUnits()) * unitBytes;
    if (!closed.get() && bytes.get() > end) {
      stored.truncate(end);
      bytes.set(end);
    }
  }

  long bytes() {
    return bytes.get();
  }

  void wanted(TreePage leaf) {
    wanted[COUNTER_LONGS * (int) (PageFormat.unit(leaf.place) % COUNTERS)]++;
  }

  /// The approximate number of leaf lookups served from memory.
  long hits() {
    return Math.max(0, Arrays.stream(wanted).sum() - missed.sum());
  }

  long misses() {
    return missed.sum();
  }

  void resizeCache(long limit) {
    cache.resize(limit);
  }

  long cachedBytes() {
    return cache.bytes();
  }

  /// Checks the header slots in the file.
  void checkHead() {
    HeaderSlots.check(stored, number);
  }

  /// Stops all writes: another engine may own the directory now.
  void stop() {
    closed.set(true);
  }

  boolean isStopped() {
    return closed.get();
  }

  void forget() {
    cache.close();
  }

  void close() {
    stored.close();
  }

  void delete() {
    files.delete(PageFormat.path(directory, number));
  }

  /// The number of units of the header.
  long headUnits() {
    return (TreeHeader.SLOTS_BYTES + unitBytes - 1L) / unitBytes;
  }

  void loadSpace(TreeHeader head) {
    var page = read(head.space(), head.spaceGeneration(), PageFormat.OF_UNITS);
    var image = new long[page.count];
    for (int i = 0; i < image.length; i++) {
      image[i] = (long) PageFormat.LONG.get(page.data, PageFormat.HEADER_BYTES + 8 * i);
    }
    space.load(image);
    boolean empty = head.root() == PageFormat.NOWHERE;
    if (!space.contains(head.space()) || !(empty || space.contains(head.root()))) {
      throw damaged(head.space(), "it does not know of the units of the tree");
    }
  }
}
