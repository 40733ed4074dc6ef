package io.concordkv.backup.journal;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/// A position for each of some shards: a cut, or the needs of an item. Immutable.
///
/// A need is met if `cut.of(shard) >= need`. So the need 0 asks for any base of the shard.
public record ShardPositions(SortedMap<Long, Long> byShard) {
  /// The position of a shard that is not listed.
  public static final long ABSENT = -1;

  /// The last position of a dropped shard.
  public static final long DROPPED = Long.MAX_VALUE;

  public static final ShardPositions NONE = new ShardPositions(new TreeMap<>());

  public ShardPositions {
    byShard = Collections.unmodifiableSortedMap(new TreeMap<>(byShard));
  }

  public long of(long shard) {
    return byShard.getOrDefault(shard, ABSENT);
  }

  /// Whether this cut meets all `needs`.
  public boolean contains(ShardPositions needs) {
    return needs.byShard.entrySet().stream().allMatch(need -> of(need.getKey()) >= need.getValue());
  }

  public void write(ByteWriter out) {
    out.varint(byShard.size());
    byShard.forEach((shard, position) -> out.varint(shard).varint(position));
  }

  public static ShardPositions read(ByteReader in) {
    int count = in.length();
    if (count == 0) {
      return NONE;
    }
    var positions = new TreeMap<Long, Long>();
    for (int i = 0; i < count; i++) {
      positions.put(in.varint(), in.varint());
    }
    return new ShardPositions(positions);
  }
}
