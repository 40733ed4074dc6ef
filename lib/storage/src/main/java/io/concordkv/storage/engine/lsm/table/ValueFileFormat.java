package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.StoredFile;
import io.concordkv.storage.engine.lsm.block.BlockCodec;
import io.concordkv.storage.engine.lsm.block.BlockHandle;
import java.nio.ByteBuffer;

/// Constants and file names of `docs/formats/values.md`.
public final class ValueFileFormat {
  /// "CKVVALUE"
  private static final long MAGIC = 0x434B5656414C5545L;

  private static final int VERSION = 1;
  static final int FOOTER_BYTES = 40;

  /// The number of footer bytes before the checksum.
  private static final int COVERED_BYTES = 28;

  static final String SUFFIX = ".values";

  private ValueFileFormat() {}

  public static String path(String directory, long id) {
    return path(directory, id, 0);
  }

  /// The path of a [copy][FileCopies] of a value file.
  public static String path(String directory, long id, int copy) {
    return directory + "/" + TableFormat.name(id, copy) + SUFFIX;
  }

  /// The path of the valid copy according to `copies`.
  public static String path(String directory, long id, FileCopies copies) {
    return path(directory, id, copies.of(id));
  }

  /// The id in the file name `name`; -1 if it is not a value file.
  public static long id(String name) {
    return TableFormat.id(name, SUFFIX);
  }

  /// The footer: the location of the lengths of all blocks.
  record Footer(BlockHandle lengths) {
    Bytes encoded(long id, long position) {
      var out = new ByteWriter(FOOTER_BYTES);
      out.u64(lengths.offset()).u32(lengths.length()).u64(id).u32(VERSION).u32(0);
      var covered = out.toBytes();
      return out.u32(crc(covered.sharedArray(), id, position)).u64(MAGIC).finish();
    }

    /// Reads and checks the footer of the value file `id` with `size` bytes.
    static Footer read(StoredFile file, long id, long size) {
      long at = size - FOOTER_BYTES;
      if (file.size() != size || at < 0) {
        throw TableFormat.damaged(
            file.path(),
            0,
            "the value file has %d bytes and should have %d".formatted(file.size(), size));
      }
      var bytes = new byte[FOOTER_BYTES];
      file.read(at, ByteBuffer.wrap(bytes));
      var tail = new ByteReader(Bytes.wrap(bytes, COVERED_BYTES, FOOTER_BYTES - COVERED_BYTES));
      int crc = tail.u32();
      if (tail.u64() != MAGIC) {
        throw TableFormat.damaged(file.path(), at, "this is not the end of a value file");
      }
      if (crc != crc(bytes, id, at)) {
        throw TableFormat.damaged(file.path(), at, "the footer's checksum does not match");
      }
      var in = new ByteReader(Bytes.wrap(bytes, 0, COVERED_BYTES));
      var footer = new Footer(new BlockHandle(in.u64(), in.u32()));
      in.u64();
      int version = in.u32();
      if (version != VERSION) {
        throw TableFormat.damaged(
            file.path(), at, "the value file has version " + version + ", not known here");
      }
      return footer;
    }

    private static int crc(byte[] covered, long id, long position) {
      return BlockCodec.crc(covered, 0, COVERED_BYTES, id, position);
    }
  }
}
