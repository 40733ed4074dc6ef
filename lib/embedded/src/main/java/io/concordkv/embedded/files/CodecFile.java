package io.concordkv.embedded.files;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.embedded.files.MapCodecs.CodecType;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;

/// The optional file of a store or backup that holds the [CodecRecord]s of its named maps, by key
/// prefix. The format is docs/formats/maps.md.
public final class CodecFile {
  public static final String NAME = "CODECS";

  /// The limit of all records together. It bounds the cost of rewriting the file.
  public static final int MAX_RECORDS_BYTES = 64 << 10;

  private static final int MAX_FRAME_BYTES = 32;
  private static final int MAX_RECORD_OVERHEAD_BYTES = 23;
  private static final ChecksummedFile FILE =
      new ChecksummedFile(0x434B4D43, 1, "codec list of a store");

  /// The types in the order of their stored numbers.
  private static final List<CodecType> TYPES =
      List.of(CodecType.RAW, CodecType.STRING, CodecType.INTEGER, CodecType.LONG, CodecType.DOUBLE);

  private CodecFile() {}

  /// The maximum size of a map's record.
  public static int recordBytes(Bytes prefix) {
    return prefix.length() + MAX_RECORD_OVERHEAD_BYTES;
  }

  /// Returns the records, or none if the file is missing or has another owner.
  ///
  /// @param owner the id of the store or backup
  /// @throws CorruptionError if the file is damaged
  public static NavigableMap<Bytes, CodecRecord> read(FileSystemDirectory directory, long owner) {
    var records = new TreeMap<Bytes, CodecRecord>();
    if (!directory.contains(NAME)) {
      return records;
    }
    try {
      var in = FILE.read(directory, NAME, MAX_FRAME_BYTES + MAX_RECORDS_BYTES);
      if (in.u64() == owner) {
        while (in.remaining() > 0) {
          records.put(in.bytes(), new CodecRecord(codecs(in), in.u64(), codecs(in), in.u64()));
        }
      }
      return records;
    } catch (CorruptionError damage) {
      throw new CorruptionError(
          damage.getMessage()
              + ". The file "
              + NAME
              + " holds no entries: delete it to continue without codec checks for existing maps");
    }
  }

  /// Throws a [CorruptionError] if the file exists and its checksum or header is wrong.
  public static void verify(FileSystemDirectory directory) {
    var _ = read(directory, 0);
  }

  private static MapCodecs codecs(ByteReader in) {
    int keys = in.u8();
    int values = in.u8();
    if (Math.max(keys, values) >= TYPES.size()) {
      throw new CorruptionError("a map has an unknown codec number");
    }
    return new MapCodecs(TYPES.get(keys), TYPES.get(values));
  }

  /// Replaces the file atomically and durably. Without records, it creates no file.
  public static void write(
      FileSystemDirectory directory, long owner, NavigableMap<Bytes, CodecRecord> records) {
    if (records.isEmpty() && !directory.contains(NAME)) {
      return;
    }
    var out = FILE.begin().u64(owner);
    records.forEach((prefix, record) -> {
      out.bytes(prefix);
      write(out, record.current(), record.since());
      write(out, record.previous(), record.previousSince());
    });
    FILE.write(directory, NAME, out);
  }

  private static void write(ByteWriter out, MapCodecs codecs, long since) {
    out.u8(TYPES.indexOf(codecs.keys())).u8(TYPES.indexOf(codecs.values())).u64(since);
  }
}
