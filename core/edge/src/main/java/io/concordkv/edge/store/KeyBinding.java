package io.concordkv.edge.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Span;
import io.concordkv.node.api.IdempotencyKey;
import io.concordkv.node.cluster.HashBuckets;
import io.concordkv.node.command.WriteKey;
import java.util.TreeSet;

/// What the home shard of a chosen key must know about a write in a keyspace that places its
/// idempotency keys.
///
/// The binding names only the places of the write, so all requests that pass it meet in the same
/// shards. These compare the content, and store nothing for a rejected write.
public final class KeyBinding {
  private final HashBuckets buckets;
  private final Bytes home;

  /// Buckets, and spans that have several.
  private final TreeSet<Bytes> places = new TreeSet<>();

  public KeyBinding(HashBuckets buckets, IdempotencyKey key, Operation write) {
    this.buckets = buckets;
    home = place(buckets.homeBucket(key.name()));
    add(write);
  }

  private static Bytes place(int bucket) {
    return new ByteWriter().flag(true).u16(bucket).finish();
  }

  private void add(Operation operation) {
    switch (operation) {
      case Operation.Put put -> add(Span.of(put.key()));
      case Operation.DeleteRange delete -> add(delete.span());
      case Operation.Range(var query) -> add(query.span());
      case Operation.GuardedCommit(var compares, var success, var failure) -> {
        compares.forEach(compare -> add(compare.span()));
        success.forEach(this::add);
        failure.forEach(this::add);
      }
    }
  }

  private void add(Span span) {
    var bucket = buckets.commonBucket(span);
    places.add(
        bucket == null
            ? new ByteWriter().flag(false).bytes(span.key()).bytes(span.end()).finish()
            : place(bucket));
  }

  /// False if no split can separate the write from the home of its key.
  public boolean isNeeded() {
    return places.size() != 1 || !places.contains(home);
  }

  public int fingerprint() {
    var out = new ByteWriter();
    places.forEach(out::bytes);
    return WriteKey.fingerprint(out.crc(0));
  }
}
