package io.concordkv.node.intent;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Result;

/// The stored result of a keyed write. It has no values, because the history has them. This class
/// is internal.
///
/// @param index the log index at which this shard has stored it; 0 in the archive
/// @param inherited whether it is from the shard that was split, whose counts cover both halves
/// @param details in the order of execution, a flag for each chosen branch and a varint for the
///   count of each deletion. For a commit: nothing, or the sum of a single add or 0, and the result
///   of its block
public record WriteResult(
    long index, boolean inherited, long sequence, int fingerprint, long revision, Bytes details) {
  /// The memory of a result without its details. The format of bases depends on it.
  static final long BYTES = 176;

  /// Returns the details of a change's result. They are equal with and without its reads.
  static Bytes details(Result result) {
    if (result instanceof Result.PutDone) {
      return Bytes.EMPTY;
    }
    var out = new ByteWriter(16);
    addDetails(result, out);
    return out.toBytes();
  }

  private static void addDetails(Result result, ByteWriter out) {
    if (result instanceof Result.Deleted deleted) {
      out.varint(deleted.count());
    } else if (result instanceof Result.Committed committed) {
      out.flag(committed.succeeded());
      committed.results().forEach(each -> addDetails(each, out));
    }
  }

  /// Whether it belongs to a generated key, whose sequence number is a time in microseconds.
  boolean isOfSlot() {
    return sequence > Integer.MAX_VALUE;
  }

  long memoryBytes() {
    return BYTES + details.length();
  }

  WriteResult copiedAt(long localIndex, boolean bySplit) {
    return new WriteResult(
        localIndex, inherited || bySplit, sequence, fingerprint, revision, details);
  }

  Bytes encode() {
    var out = new ByteWriter(32 + details.length()).varint(index).flag(inherited);
    return out.varint(sequence).u32(fingerprint).varint(revision).raw(details).finish();
  }

  static WriteResult decode(Bytes row) {
    var in = new ByteReader(row);
    return new WriteResult(in.varint(), in.flag(), in.varint(), in.u32(), in.varint(), details(in));
  }

  private static Bytes details(ByteReader in) {
    return in.remaining() == 0 ? Bytes.EMPTY : in.rest().detached();
  }
}
