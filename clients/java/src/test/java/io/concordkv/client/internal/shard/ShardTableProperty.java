package io.concordkv.client.internal.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.client.Seeds;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.Keyspace;
import io.concordkv.proto.v1.Partitioning;
import io.concordkv.proto.v1.Shard;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// A table routes each key to the shard whose buckets contain it, and a range to all its shards.
final class ShardTableProperty {
  private static final int BUCKETS = 1 << 16;

  private static ByteString draw(Random random) {
    var text = new StringBuilder(List.of("", "{a}", "a/").get(random.nextInt(3)));
    for (int left = 1 + random.nextInt(2); left > 0; left--) {
      text.append("ab{}/0~".charAt(random.nextInt(7)));
    }
    return ByteString.copyFromUtf8(text.toString());
  }

  /// Returns the bytes of a bucket, without trailing zeros.
  private static ByteString bound(int bucket) {
    var bytes = new byte[] {(byte) (bucket >> 8), (byte) bucket};
    return ByteString.copyFrom(bytes, 0, bucket == 0 ? 0 : bytes[1] == 0 ? 1 : 2);
  }

  @Test
  void keys_and_ranges_reach_their_shards() {
    var order = ByteString.unsignedLexicographicalComparator();
    int narrowed = 0;
    for (int seed : Seeds.upTo(100)) {
      var random = new Random(seed);
      var partitioning =
          Partitioning.newBuilder().setInputValue(seed % 3).setPathParts(1 + seed % 2).build();
      var buckets = new KeyBuckets(partitioning);
      var keys = Stream.generate(() -> draw(random)).limit(8).sorted(order).toList();
      // Shards start at the bucket of a key, directly after it, or at a whole byte.
      var starts = new TreeSet<>(Set.of(0));
      for (var key : keys) {
        int bucket = buckets.of(key);
        starts.add(
            List.of(0, bucket, (bucket + 1) % BUCKETS, bucket & 0xff00).get(random.nextInt(4)));
      }
      var shards =
          starts.stream().map(start -> Shard.newBuilder().setFrom(bound(start)).build()).toList();
      var listed = new ArrayList<>(shards);
      Collections.shuffle(listed, random);
      var table =
          new ShardTable(
              Keyspace.newBuilder().setPartitioning(partitioning).addAllShards(listed).build());
      var owners =
          keys.stream()
              .map(key -> shards.get(starts.headSet(buckets.of(key), true).size() - 1))
              .toList();
      assertThat(keys.stream().map(table::shard).toList()).as("seed %d", seed).isEqualTo(owners);
      for (int from = 0; from < keys.size(); from++) {
        var key = keys.get(from);
        assertThat(table.shards(key, ByteString.EMPTY)).containsExactly(owners.get(from));
        for (int to = keys.lastIndexOf(key) + 1; to <= keys.size(); to++) {
          var end = to < keys.size() ? keys.get(to) : ByteString.copyFrom(new byte[1]);
          var routed = table.shards(key, end);
          int excluded = to < keys.size() ? keys.indexOf(end) : to;
          assertThat(routed.containsAll(owners.subList(from, excluded)))
              .as("seed %d", seed)
              .isTrue();
          var range = KeyRange.newBuilder().setKey(key).setRangeEnd(end).build();
          assertThat(table.last(List.of(range))).isSameAs(routed.get(routed.size() - 1));
          narrowed += routed.size() < shards.size() ? 1 : 0;
        }
      }
    }
    assertThat(narrowed).isPositive();
  }
}
