package io.concordkv.node.etcdfile;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.StoredFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads a bbolt file, page by page. Anything impossible in it is a [CorruptionError].
final class BoltReader {
  private static final int SMALLEST_PAGE_BYTES = 512;
  private static final int LARGEST_PAGE_BYTES = 64 << 10;
  private static final int MAX_DEPTH = 64;

  /// Offsets in the header of a page.
  private static final int FLAGS_OFFSET = 8;

  private static final int COUNT_OFFSET = 10;
  private static final int OVERFLOW_OFFSET = 12;

  /// The largest value of etcd, and far more.
  private static final long LARGEST_RUN_BYTES = 1L << 30;

  /// @param magic the bytes at `offset`, in hex
  private record Packing(String program, int offset, String magic) {}

  private static final List<Packing> PACKINGS =
      List.of(
          new Packing("gzip", 0, "1f8b"),
          new Packing("zip", 0, "504b0304"),
          new Packing("zstd", 0, "28b52ffd"),
          new Packing("xz", 0, "fd377a585a"),
          new Packing("bzip2", 0, "425a68"),
          new Packing("tar", 257, "7573746172"));

  private final StoredFile file;
  private final int pageBytes;
  private final long pages;
  private final long root;

  /// @param root the page of the bucket, or 0 if the bucket is stored in `inline`
  private record Bucket(long root, Bytes inline) {}

  BoltReader(StoredFile file) {
    this.file = file;
    ByteBuffer newest = null;
    for (int offset = 0; offset <= LARGEST_PAGE_BYTES; offset = next(offset)) {
      var meta = meta(offset);
      if (meta != null && (newest == null || txid(meta) > txid(newest))) {
        newest = meta;
      }
    }
    if (newest == null) {
      var packing = packing();
      throw damaged(
          packing == null
              ? "it has no valid meta data: it is not an etcd snapshot, or its start is damaged"
              : "it is compressed with " + packing + ": unpack it first");
    }
    pageBytes = newest.getInt(BoltPage.HEADER_BYTES + 8);
    root = newest.getLong(BoltPage.HEADER_BYTES + 16);
    pages = newest.getLong(BoltPage.HEADER_BYTES + 40);
    if (Integer.bitCount(pageBytes) != 1
        || pageBytes < SMALLEST_PAGE_BYTES
        || pageBytes > LARGEST_PAGE_BYTES
        || pages < 3
        || pages > file.size() / pageBytes) {
      throw damaged("it is shorter than its meta data says");
    }
  }

  /// The program that has packed the file; null if none is recognized.
  private @Nullable String packing() {
    var start = bytes(read(0, (int) Math.min(file.size(), SMALLEST_PAGE_BYTES)));
    var hex = HexFormat.of().formatHex(start);
    return PACKINGS.stream()
        .filter(each -> hex.startsWith(each.magic, 2 * each.offset))
        .map(Packing::program)
        .findFirst()
        .orElse(null);
  }

  private static int next(int offset) {
    return offset == 0 ? SMALLEST_PAGE_BYTES : offset * 2;
  }

  private static long txid(ByteBuffer meta) {
    return meta.getLong(BoltPage.HEADER_BYTES + 48);
  }

  /// The array of a buffer of [#read]: all of it, from its first byte on.
  @SuppressWarnings("ByteBufferBackingArray")
  private static byte[] bytes(ByteBuffer page) {
    return page.array();
  }

  /// The valid meta data at `offset`, or null.
  private @Nullable ByteBuffer meta(int offset) {
    int length = BoltPage.HEADER_BYTES + BoltPage.META_BYTES + 8;
    if (offset + length > file.size()) {
      return null;
    }
    var page = read(offset, length);
    boolean valid =
        page.getInt(BoltPage.HEADER_BYTES) == BoltPage.MAGIC
            && page.getInt(BoltPage.HEADER_BYTES + 4) == BoltPage.VERSION
            && page.getLong(BoltPage.HEADER_BYTES + BoltPage.META_BYTES)
                == BoltPage.checksum(bytes(page), BoltPage.HEADER_BYTES);
    return valid ? page : null;
  }

  private ByteBuffer read(long offset, int length) {
    var buffer = ByteBuffer.allocate(length);
    if (file.read(offset, buffer) != length) {
      throw damaged("it ends too early");
    }
    return ByteBuffer.wrap(buffer.array()).order(ByteOrder.LITTLE_ENDIAN);
  }

  /// The size of the database.
  long bytes() {
    return pages * pageBytes;
  }

  /// The names of all buckets.
  Rows names() {
    return new Rows(new Bucket(root, Bytes.EMPTY));
  }

  /// The rows of a bucket in the order of their keys; none if it does not exist.
  Rows rows(String name) {
    var names = names();
    while (names.next()) {
      if (names.key().equals(Bytes.of(name))) {
        return names.bucket();
      }
    }
    return new Rows(new Bucket(0, Bytes.EMPTY));
  }

  /// The page `id` with its overflow.
  private ByteBuffer page(long id) {
    if (id < 2 || id >= pages) {
      throw damaged("it refers to the page " + id + ", which does not exist");
    }
    long offset = id * pageBytes;
    int overflow = read(offset, BoltPage.HEADER_BYTES).getInt(OVERFLOW_OFFSET);
    long bytes = (overflow + 1L) * pageBytes;
    if (overflow < 0 || id + overflow >= pages || bytes > LARGEST_RUN_BYTES) {
      throw damaged("its page " + id + " is longer than the file");
    }
    var page = read(offset, (int) bytes);
    if (page.getLong(0) != id) {
      throw damaged("its page " + id + " has the number " + page.getLong(0));
    }
    return page;
  }

  private CorruptionError damaged(String why) {
    return new CorruptionError("the snapshot " + file.path() + " cannot be read: " + why);
  }

  /// A cursor over the rows of a bucket. It starts before the first one.
  final class Rows {
    private final ArrayDeque<Place> path = new ArrayDeque<>();

    /// The key of the current row.
    private Bytes key = Bytes.EMPTY;

    /// The value of the current row.
    private Bytes value = Bytes.EMPTY;

    /// Whether the current row is a nested bucket.
    private boolean nested;

    /// The number of visited pages. More than the file has would prove a cycle.
    private long visited;

    private static final class Place {
      final ByteBuffer page;
      final int count;
      int next;

      Place(ByteBuffer page) {
        this.page = page;
        count = page.getShort(COUNT_OFFSET) & 0xFFFF;
      }

      boolean fits() {
        return BoltPage.HEADER_BYTES + count * BoltPage.ELEMENT_BYTES <= page.capacity();
      }

      boolean isLeaf() {
        return (page.getShort(FLAGS_OFFSET) & BoltPage.LEAF) != 0;
      }
    }

    private Rows(Bucket bucket) {
      if (bucket.root != 0) {
        enter(page(bucket.root));
      } else if (!bucket.inline.isEmpty()) {
        enter(ByteBuffer.wrap(bucket.inline.toArray()).order(ByteOrder.LITTLE_ENDIAN));
      }
    }

    private void enter(ByteBuffer page) {
      var place = page.capacity() < BoltPage.HEADER_BYTES ? null : new Place(page);
      if (place == null || !place.fits()) {
        throw damaged("a page is shorter than its content");
      }
      visited++;
      if (path.size() == MAX_DEPTH || visited > pages) {
        throw damaged("its pages form a cycle");
      }
      path.push(place);
    }

    boolean next() {
      while (!path.isEmpty()) {
        var place = path.element();
        if (place.next == place.count) {
          path.pop();
        } else if (place.isLeaf()) {
          leaf(place);
          return true;
        } else {
          int element = element(place);
          enter(page(place.page.getLong(element + 8)));
        }
      }
      return false;
    }

    private void leaf(Place place) {
      int element = element(place);
      var page = place.page;
      nested = (page.getInt(element) & BoltPage.BUCKET) != 0;
      long at = element + (page.getInt(element + 4) & 0xFFFF_FFFFL);
      long keyBytes = page.getInt(element + 8) & 0xFFFF_FFFFL;
      long valueBytes = page.getInt(element + 12) & 0xFFFF_FFFFL;
      if (at + keyBytes + valueBytes > page.capacity()) {
        throw damaged("a row is outside its page");
      }
      key = Bytes.wrap(bytes(page), (int) at, (int) keyBytes);
      value = Bytes.wrap(bytes(page), (int) (at + keyBytes), (int) valueBytes);
    }

    private static int element(Place place) {
      return BoltPage.HEADER_BYTES + place.next++ * BoltPage.ELEMENT_BYTES;
    }

    Bytes key() {
      return key;
    }

    Bytes value() {
      return value;
    }

    /// The rows of the bucket with the name [#key].
    Rows bucket() {
      if (!nested || value.length() < BoltPage.HEADER_BYTES) {
        throw damaged("a value is where a bucket should be");
      }
      var header = ByteBuffer.wrap(value.toArray()).order(ByteOrder.LITTLE_ENDIAN);
      return new Rows(new Bucket(header.getLong(0), value.slice(BoltPage.HEADER_BYTES)));
    }
  }
}
