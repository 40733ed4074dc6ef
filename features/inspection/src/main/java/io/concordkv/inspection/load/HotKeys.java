package io.concordkv.inspection.load;

import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.edge.wire.AddWrites;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.HotKeysRequest;
import io.concordkv.proto.v1.HotKeysResponse;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/// The sketches of the keyspaces whose hot keys a client has asked for in the last 10 seconds.
/// Without such a client, nothing is counted. Any thread may call it.
final class HotKeys {
  private static final long WATCH_NANOS = 10_000_000_000L;

  private static final int MAX_KEYSPACES = 8;

  /// The sketches are outside the memory budget, so a small heap has fewer of them.
  private static final long BUDGET_BYTES_PER_SKETCH = 24 << 20;

  private record Watched(long id, long askedNanos, HotKeySketch sketch) {}

  private final Map<String, Watched> keyspaces = new ConcurrentHashMap<>();
  private final LongSupplier clock;

  /// A further keyspace replaces the one that was asked for least recently.
  private final int maxKeyspaces;

  private volatile boolean counting;

  /// The time of the next search for sketches that no client asks for.
  private volatile long expiryNanos;

  /// @param clock in nanoseconds
  HotKeys(LongSupplier clock, MemoryBudget memory) {
    this.clock = clock;
    maxKeyspaces = Math.clamp(memory.totalBytes() / BUDGET_BYTES_PER_SKETCH, 2, MAX_KEYSPACES);
  }

  boolean isCounting() {
    return counting;
  }

  /// Counts a successful call.
  ///
  /// @param shard the shard of the request, or 0 if the keyspace is not sharded
  void add(String keyspace, long shard, Message request, MessageLite answer) {
    long now = clock.getAsLong();
    if (now - expiryNanos > 0) {
      expire(now);
    }
    if (request instanceof CommitRequest commit) {
      for (var write : commit.getWritesList()) {
        var name = write.getKeyspace().isEmpty() ? keyspace : write.getKeyspace();
        var put =
            AddWrites.isAdd(write)
                ? PutRequest.newBuilder().setKey(AddWrites.add(write).getKey()).build()
                : write.getPut();
        add(now, name, 0, write.hasDeleteRange() ? write.getDeleteRange() : put, answer);
      }
    } else {
      add(now, keyspace, shard, request, answer);
    }
  }

  private void add(long now, String keyspace, long shard, Message request, MessageLite answer) {
    var watched = keyspaces.get(keyspace);
    int weight = watched == null ? 0 : watched.sketch().draw();
    if (watched != null && weight > 0) {
      var keys = TouchedKey.of(request, !(answer instanceof TxnResponse txn) || txn.getSucceeded());
      long bytes = (long) request.getSerializedSize() + answer.getSerializedSize();
      watched.sketch().add(now, weight, keys, shard, bytes);
    }
  }

  private synchronized void expire(long now) {
    keyspaces.values().removeIf(each -> now - each.askedNanos() > WATCH_NANOS);
    counting = !keyspaces.isEmpty();
    expiryNanos = now + WATCH_NANOS / 10;
  }

  /// Returns the part of this member, and counts for 10 further seconds.
  ///
  /// @param id of the keyspace: a later keyspace with the same name must not see these keys
  synchronized HotKeysResponse read(String keyspace, long id, HotKeysRequest request) {
    long now = clock.getAsLong();
    expire(now);
    var known = keyspaces.get(keyspace);
    if (known == null && keyspaces.size() == maxKeyspaces) {
      keyspaces.values().stream()
          .min(Comparator.comparingLong(each -> each.askedNanos() - now))
          .ifPresent(keyspaces.values()::remove);
    }
    var sketch = known != null && known.id() == id ? known.sketch() : new HotKeySketch(now);
    keyspaces.put(keyspace, new Watched(id, now, sketch));
    counting = true;
    return sketch.read(now, request);
  }
}
