package io.concordkv.node.etcdfile;

import io.concordkv.base.Bytes;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;

/// The pages of a bbolt file, the B+ tree that etcd uses. Integers are little-endian. All buffers
/// come from [#begin], so their arrays have the page from the first byte on.
@SuppressWarnings("ByteBufferBackingArray")
final class BoltPage {
  static final int BYTES = 4096;
  static final int HEADER_BYTES = 16;
  static final int ELEMENT_BYTES = 16;

  static final int BRANCH = 0x01;
  static final int LEAF = 0x02;
  static final int META = 0x04;
  static final int FREE_LIST = 0x10;

  /// The flag of a leaf element whose value is a bucket.
  static final int BUCKET = 0x01;

  static final int MAGIC = 0xED0CDAED;
  static final int VERSION = 2;

  /// The length of the meta data that its checksum covers.
  static final int META_BYTES = 56;

  private BoltPage() {}

  /// A child of a branch page, with its smallest key.
  record Child(Bytes key, long page) {}

  /// The number of pages that `bytes` occupy.
  static int pages(long bytes) {
    return Math.toIntExact(Math.ceilDiv(bytes, BYTES));
  }

  /// Starts a page that occupies `pages` pages.
  static ByteBuffer begin(long id, int flags, int count, int pages) {
    var page = ByteBuffer.allocate(pages * BYTES).order(ByteOrder.LITTLE_ENDIAN);
    return page.putLong(id).putShort((short) flags).putShort((short) count).putInt(pages - 1);
  }

  static Bytes finish(ByteBuffer page) {
    return Bytes.wrap(page.array());
  }

  static Bytes branch(long id, int pages, List<Child> children) {
    var page = begin(id, BRANCH, children.size(), pages);
    int data = HEADER_BYTES + children.size() * ELEMENT_BYTES;
    for (int i = 0; i < children.size(); i++) {
      int element = HEADER_BYTES + i * ELEMENT_BYTES;
      var child = children.get(i);
      page.putInt(element, data - element)
          .putInt(element + 4, child.key().length())
          .putLong(element + 8, child.page());
      data += put(page, data, child.key());
    }
    return finish(page);
  }

  /// Copies `bytes` to `position` and returns their length.
  static int put(ByteBuffer page, int position, Bytes bytes) {
    bytes.copyTo(page.array(), position);
    return bytes.length();
  }

  static Bytes meta(int id, long root, long freeList, long pages) {
    var page = begin(id, META, 0, 1);
    page.putInt(MAGIC).putInt(VERSION).putInt(BYTES).putInt(0);
    page.putLong(root).putLong(0).putLong(freeList).putLong(pages).putLong(id);
    page.putLong(checksum(page.array(), HEADER_BYTES));
    return finish(page);
  }

  /// The FNV-1a hash of the meta data at `offset`.
  static long checksum(byte[] page, int offset) {
    long hash = 0xcbf29ce484222325L;
    for (int i = offset; i < offset + META_BYTES; i++) {
      hash = (hash ^ (page[i] & 0xFF)) * 0x100000001b3L;
    }
    return hash;
  }
}
