package io.concordkv.node.etcdfile;

import io.concordkv.base.Bytes;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.Map;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/// Writes a bbolt file as a stream. Its pages are: two with meta data, the free list, the root with
/// the names of the buckets, and then the buckets.
final class BoltWriter {
  private static final int FREE_LIST_PAGE = 2;
  private static final int ROOT_PAGE = 3;

  private final ArrayDeque<Bytes> heading = new ArrayDeque<>();
  private final Iterator<BoltBucket> left;
  private final long pages;

  /// The bucket that is being written, or null before the first one.
  private @Nullable BoltBucket current;

  /// Reads all rows once. Blocks.
  ///
  /// @param buckets by name; all names together fit into one page
  BoltWriter(SortedMap<String, BoltBucket> buckets) {
    long next = ROOT_PAGE + 1;
    for (var bucket : buckets.values()) {
      next = bucket.layOut(next);
    }
    pages = next;
    heading.add(BoltPage.meta(0, ROOT_PAGE, FREE_LIST_PAGE, pages));
    heading.add(BoltPage.meta(1, ROOT_PAGE, FREE_LIST_PAGE, pages));
    heading.add(BoltPage.finish(BoltPage.begin(FREE_LIST_PAGE, BoltPage.FREE_LIST, 0, 1)));
    heading.add(root(buckets));
    left = new ArrayList<>(buckets.values()).iterator();
  }

  private static Bytes root(Map<String, BoltBucket> buckets) {
    var page = BoltPage.begin(ROOT_PAGE, BoltPage.LEAF, buckets.size(), 1);
    int data = BoltPage.HEADER_BYTES + buckets.size() * BoltPage.ELEMENT_BYTES;
    int i = 0;
    for (var bucket : buckets.entrySet()) {
      var header =
          ByteBuffer.allocate(16)
              .order(ByteOrder.LITTLE_ENDIAN)
              .putLong(bucket.getValue().root())
              .array();
      data =
          BoltBucket.put(
              page, i, data, BoltPage.BUCKET, Bytes.of(bucket.getKey()), Bytes.wrap(header));
      i++;
    }
    return BoltPage.finish(page);
  }

  /// The size of the file.
  long bytes() {
    return pages * BoltPage.BYTES;
  }

  /// The next part of the file; null at the end.
  @Nullable Bytes next() {
    var first = heading.poll();
    if (first != null) {
      return first;
    }
    var page = current == null ? null : current.next();
    while (page == null && left.hasNext()) {
      current = left.next();
      page = current.next();
    }
    return page;
  }
}
