package io.concordkv.client.kv;

import com.google.protobuf.ByteString;
import io.concordkv.proto.mvccpb.KeyValue;
import java.util.Comparator;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.PriorityQueue;
import java.util.stream.Stream;

/// Merges pairs from several shards in the order of their keys. Each shard must return its pairs in
/// this order, and no key is in two shards.
final class MergedPairs implements Iterator<KeyValue> {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();

  /// The next pair of a shard, and those after it.
  private record Head(KeyValue pair, Iterator<KeyValue> rest) {}

  private final PriorityQueue<Head> heads =
      new PriorityQueue<>(Comparator.comparing(head -> head.pair().getKey(), ORDER));

  MergedPairs(Stream<Iterator<KeyValue>> shards) {
    shards.forEach(this::add);
  }

  private void add(Iterator<KeyValue> shard) {
    if (shard.hasNext()) {
      heads.add(new Head(shard.next(), shard));
    }
  }

  @Override
  public boolean hasNext() {
    return !heads.isEmpty();
  }

  @Override
  public KeyValue next() {
    var head = heads.poll();
    if (head == null) {
      throw new NoSuchElementException();
    }
    add(head.rest());
    return head.pair();
  }
}
