package io.concordkv.storage.wal;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.codec.Crc32c;
import org.jspecify.annotations.Nullable;

/// File names and fixed parts of the log's files; see docs/formats/wal.md.
final class WalFormat {
  static final int SEGMENT_MAGIC = 0x434B5753;
  static final int GROUP_MAGIC = 0x434B5747;
  static final int VERSION = 1;
  static final int SEGMENT_HEADER_BYTES = 40;
  static final int GROUP_HEADER_BYTES = 44;

  /// The offset in a group at which its checksummed part begins.
  static final int GROUP_CHECKED_FROM = 8;

  private static final int NAME_DIGITS = 20;

  static final String SEGMENT_SUFFIX = ".seg";
  static final String SPARE_PREFIX = "spare";
  static final String DAMAGED_PREFIX = "damaged-";
  static final String MARKER = "acked";

  private WalFormat() {}

  static String segmentPath(String directory, long first) {
    // A formatter would load the number formats of the locale at each start.
    var digits = Long.toString(first);
    return directory + "/" + "0".repeat(NAME_DIGITS - digits.length()) + digits + SEGMENT_SUFFIX;
  }

  /// The header of a segment.
  ///
  /// @param sequence the number of the segment
  /// @param first the position of the first byte behind this header
  /// @param epoch a random number for each use of the file, so that groups of an earlier use are
  ///   not accepted
  /// @param chain the checksum of the last group before this segment; 0 if there is none
  record SegmentHeader(long sequence, long first, long epoch, int chain) {
    Bytes encode() {
      var out = new ByteWriter(SEGMENT_HEADER_BYTES);
      out.u32(SEGMENT_MAGIC).u32(VERSION).u64(sequence).u64(first).u64(epoch).u32(chain);
      return out.u32(out.crc(0)).finish();
    }

    /// Null if `bytes` are not a valid header.
    static @Nullable SegmentHeader decode(String file, Bytes bytes) {
      if (bytes.length() < SEGMENT_HEADER_BYTES) {
        return null;
      }
      var in = new ByteReader(bytes);
      int magic = in.u32();
      int version = in.u32();
      var header = new SegmentHeader(in.u64(), in.u64(), in.u64(), in.u32());
      int crc = in.u32();
      if (magic != SEGMENT_MAGIC || crc != Crc32c.of(bytes.slice(0, SEGMENT_HEADER_BYTES - 4))) {
        return null;
      }
      if (version != VERSION) {
        throw new CorruptionError(
            file, 4, "version " + version + " of the log is unknown to this release");
      }
      return header;
    }

    /// The offset of `position` in the segment's file.
    long offset(long position) {
      return position - first + SEGMENT_HEADER_BYTES;
    }
  }
}
