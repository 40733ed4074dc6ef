package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.util.List;

/// The part of a value file that one or several tables use.
///
/// @param file the id of the value file
/// @param fileBytes the size of the file
/// @param bytes the size of the referenced blocks. Each block has one reference in the content;
///   blocks without one are garbage
public record ValueFileUsage(long file, long fileBytes, long bytes) {
  /// The combined use of the same file.
  public ValueFileUsage plus(ValueFileUsage other) {
    Check.that(file == other.file, "uses of one file are added up");
    return new ValueFileUsage(file, fileBytes, bytes + other.bytes);
  }

  /// The total size of the files.
  public static long fileBytes(List<ValueFileUsage> uses) {
    return uses.stream().mapToLong(ValueFileUsage::fileBytes).sum();
  }

  /// The total size of the referenced blocks.
  public static long bytes(List<ValueFileUsage> uses) {
    return uses.stream().mapToLong(ValueFileUsage::bytes).sum();
  }

  /// The encoded form for tables and manifests.
  public static Bytes encode(List<ValueFileUsage> uses) {
    return new ByteWriter()
        .list(uses, (out, use) -> out.varint(use.file).varint(use.fileBytes).varint(use.bytes))
        .finish();
  }

  public static List<ValueFileUsage> decode(Bytes encoded) {
    var in = new ByteReader(encoded);
    var uses = in.list(use -> new ValueFileUsage(use.varint(), use.varint(), use.varint()));
    in.end();
    return uses;
  }
}
