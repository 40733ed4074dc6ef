package io.concordkv.node.cluster;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.Crc32c;
import io.concordkv.mvcc.Span;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Places the keys of a keyspace that is sharded by hash. The bucket of a key is the upper half of
/// the CRC32C of its input: the whole key, its tag, or its first path parts. Keys with the same
/// input are in one shard.
///
/// A shard has a range of buckets, each as two bytes. It stores the keys unchanged and in their
/// order. So a scan in the order of the keys merges one stream of each shard.
public final class HashBuckets {
  /// The number of buckets, and so the maximum number of shards.
  public static final int COUNT = 1 << 16;

  private final Partitioning partitioning;

  public HashBuckets(Partitioning partitioning) {
    this.partitioning = partitioning;
  }

  /// The bucket of a key.
  public int bucket(Bytes key) {
    return Crc32c.of(input(key)) >>> 16;
  }

  /// The bucket whose shard knows all uses of a chosen idempotency key.
  public int homeBucket(Bytes idempotencyKey) {
    return partitioning.placesKeys() ? bucket(idempotencyKey) : Crc32c.of(idempotencyKey) & 0xffff;
  }

  /// The part of a key that decides on its bucket.
  Bytes input(Bytes key) {
    return switch (partitioning.input()) {
      case KEY -> key;
      case TAG -> {
        int close = tagEnd(key);
        yield close < 0 ? key : key.slice(indexOf(key, '{', 0) + 1, close);
      }
      case PATH -> {
        int end = pathEnd(key);
        yield end < 0 ? key : key.slice(0, end);
      }
    };
  }

  /// The position of the brace that ends the tag; -1 if the key has no tag, or an empty one.
  private static int tagEnd(Bytes key) {
    int open = indexOf(key, '{', 0);
    int close = open < 0 ? -1 : indexOf(key, '}', open + 1);
    return close > open + 1 ? close : -1;
  }

  /// The position of the slash that ends the hashed path parts; -1 if the key has no more parts. A
  /// slash at the begin ends no part.
  private int pathEnd(Bytes key) {
    int slash = 0;
    for (int part = 0; part < partitioning.pathParts(); part++) {
      slash = indexOf(key, '/', part == 0 ? 1 : slash + 1);
      if (slash < 0) {
        return -1;
      }
    }
    return slash;
  }

  private static int indexOf(Bytes key, char wanted, int from) {
    for (int i = from; i < key.length(); i++) {
      if (key.at(i) == wanted) {
        return i;
      }
    }
    return -1;
  }

  /// The place of a bucket in the ranges of shards.
  static Bytes place(int bucket) {
    return Bytes.wrap(new byte[] {(byte) (bucket >>> 8), (byte) bucket});
  }

  /// The bucket of all keys in `span`, or null if they may have different ones. Keys with the same
  /// begin share a bucket if that has the complete tag or all hashed path parts. So a scan of them
  /// needs one shard.
  public @Nullable Integer commonBucket(Span span) {
    if (span.single()) {
      return bucket(span.key());
    }
    int begin = decidingLength(span.key());
    var upper = span.upper();
    if (begin < 0 || upper == null) {
      return null;
    }
    var last = span.key().slice(0, begin).prefixEnd();
    return last == null || upper.compareTo(last) > 0 ? null : Integer.valueOf(bucket(span.key()));
  }

  /// The length of the begin of `key` that decides on the bucket of all keys with this begin; -1:
  /// only the whole key decides.
  private int decidingLength(Bytes key) {
    return switch (partitioning.input()) {
      case KEY -> -1;
      case TAG -> {
        int end = tagEnd(key);
        yield end < 0 ? -1 : end + 1;
      }
      case PATH -> {
        int end = pathEnd(key);
        yield end < 0 ? -1 : end + 1;
      }
    };
  }

  /// The places at which `shards` shards of equal size begin, without the first one.
  public static List<Bytes> splitPoints(int shards) {
    var points = new ArrayList<Bytes>(shards - 1);
    for (int i = 1; i < shards; i++) {
      points.add(place((int) ((long) COUNT * i / shards)));
    }
    return points;
  }
}
