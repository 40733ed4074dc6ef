package io.concordkv.client.internal.shard;

import com.google.protobuf.ByteString;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.v1.Partitioning;
import java.util.OptionalInt;
import java.util.zip.CRC32C;

/// The buckets of keys in a keyspace that is sharded by hash. The servers compute the same ones;
/// the rules stand at the message [Partitioning].
record KeyBuckets(Partitioning partitioning) {
  /// The bucket of a key, from 0 to 65,535.
  int of(ByteString key) {
    int begin = 0;
    int end = key.size();
    switch (partitioning.getInput()) {
      case TAG -> {
        int close = tagEnd(key);
        if (close >= 0) {
          begin = indexOf(key, '{', 0) + 1;
          end = close;
        }
      }
      case PATH -> {
        int slash = pathEnd(key);
        end = slash < 0 ? end : slash;
      }
      case KEY, UNRECOGNIZED -> {}
    }
    var crc = new CRC32C();
    crc.update(key.substring(begin, end).toByteArray());
    return (int) (crc.getValue() >>> 16);
  }

  /// The bucket of all keys from `key` to before `end`; empty if they may have different ones.
  OptionalInt common(ByteString key, ByteString end) {
    if (end.isEmpty()) {
      return OptionalInt.of(of(key));
    }
    int close =
        switch (partitioning.getInput()) {
          case TAG -> tagEnd(key);
          case PATH -> pathEnd(key);
          case KEY, UNRECOGNIZED -> -1;
        };
    if (close < 0 || isEndless(end)) {
      return OptionalInt.empty();
    }
    // All keys that begin with the complete tag or path have its bucket.
    var last = PrefixRange.of(key.substring(0, close + 1)).end();
    return ByteString.unsignedLexicographicalComparator().compare(end, last) <= 0
        ? OptionalInt.of(of(key))
        : OptionalInt.empty();
  }

  private static boolean isEndless(ByteString end) {
    return end.size() == 1 && end.byteAt(0) == 0;
  }

  /// The position of the brace that ends the tag; -1 if the key has no tag, or an empty one.
  private static int tagEnd(ByteString key) {
    int open = indexOf(key, '{', 0);
    int close = open < 0 ? -1 : indexOf(key, '}', open + 1);
    return close > open + 1 ? close : -1;
  }

  /// The position of the slash behind the hashed path parts; -1 if the key has no more parts.
  private int pathEnd(ByteString key) {
    int slash = 0;
    for (int part = 0; part < partitioning.getPathParts(); part++) {
      // A slash at the begin ends no part.
      slash = indexOf(key, '/', part == 0 ? 1 : slash + 1);
      if (slash < 0) {
        return -1;
      }
    }
    return slash;
  }

  private static int indexOf(ByteString key, char wanted, int from) {
    for (int i = from; i < key.size(); i++) {
      if (key.byteAt(i) == wanted) {
        return i;
      }
    }
    return -1;
  }
}
