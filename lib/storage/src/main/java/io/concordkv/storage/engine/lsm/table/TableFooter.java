package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.env.StoredFile;
import io.concordkv.storage.engine.lsm.block.BlockCodec;
import io.concordkv.storage.engine.lsm.block.BlockHandle;
import java.nio.ByteBuffer;

/// The footer of a table file, with the locations of its main parts.
///
/// @param filter none if there is no filter
/// @param index all index blocks, without the top level
record TableFooter(int version, BlockHandle filter, BlockHandle index, BlockHandle properties) {
  /// Reads and checks the footer of the table that `info` describes.
  static TableFooter read(StoredFile file, TableInfo info) {
    long at = info.bytes() - TableFormat.FOOTER_BYTES;
    TableFormat.checkSize(file.path(), file.size(), info.bytes());
    if (at < 0) {
      throw TableFormat.damaged(file.path(), 0, "a table has a footer, and this file has no room");
    }
    var bytes = new byte[TableFormat.FOOTER_BYTES];
    file.read(at, ByteBuffer.wrap(bytes));
    var tail = new ByteReader(Bytes.wrap(bytes, 48, 16));
    int crc = tail.u32();
    int zero = tail.u32();
    if (tail.u64() != TableFormat.MAGIC) {
      throw TableFormat.damaged(file.path(), at, "this is not the end of a table");
    }
    if (zero != 0 || crc != BlockCodec.crc(bytes, 0, 48, info.id(), at)) {
      throw TableFormat.damaged(file.path(), at, "the footer's checksum does not match");
    }
    int version = new ByteReader(Bytes.wrap(bytes, 44, 4)).u32();
    if (version < TableFormat.OLDEST_VERSION || version > TableFormat.VERSION_WITH_HEADS) {
      throw TableFormat.damaged(
          file.path(), at, "the table has version " + version + ", which is not known here");
    }
    var in = new ByteReader(Bytes.wrap(bytes, 0, 36));
    return new TableFooter(version, handle(in), handle(in), handle(in));
  }

  private static BlockHandle handle(ByteReader in) {
    return new BlockHandle(in.u64(), in.u32());
  }
}
