package io.concordkv.node.copy;

import io.concordkv.backup.journal.ContentHash;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.Workers;
import io.concordkv.mvcc.store.KeyspaceHasher;
import io.concordkv.node.auth.StoredAuth;
import io.concordkv.node.shard.ShardStateMachine;
import io.concordkv.node.shard.StateReads;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/// Computes the [ContentHash] of a replica in steps, behind flushes and compactions. On the loop.
public final class ShardHashing {
  private final Env env;
  private final View users;
  private final KeyspaceHasher keys;
  private final long shard;
  private final long position;
  private boolean stopped;

  /// Freezes the state, which must be loaded.
  ///
  /// @param revision a readable one
  public ShardHashing(Env env, long shard, ShardStateMachine state, long revision) {
    this.env = env;
    this.shard = shard;
    position = state.journal().position();
    users = state.engine().view();
    keys = KeyspaceHasher.of(state.engine().view(), state.store(), revision);
  }

  /// Call it once.
  public void run(Consumer<ContentHash> then, Consumer<CorruptionError> damaged) {
    StateReads.<Optional<ContentHash>>run(
        env,
        Workers.Lane.BACKGROUND,
        () -> keys.step() ? Optional.of(result()) : Optional.empty(),
        hash -> {
          if (hash.isEmpty() && !stopped) {
            run(then, damaged);
          } else {
            close();
            hash.ifPresent(then);
          }
        },
        damage -> {
          close();
          if (!stopped) {
            damaged.accept(damage);
          }
        });
  }

  private ContentHash result() {
    var crc = new CRC32C();
    for (var range : StoredAuth.ROWS) {
      try (var cursor = users.scanOnce(range, Order.ASCENDING)) {
        while (cursor.next()) {
          crc.update(
              new ByteWriter().bytes(cursor.key()).bytes(cursor.value()).finish().toByteBuffer());
        }
      }
    }
    return new ContentHash(
        shard,
        position,
        keys.result().revision(),
        keys.result().compactRevision(),
        keys.result().hash(),
        (int) crc.getValue());
  }

  /// Takes no further step.
  void stop() {
    stopped = true;
  }

  private void close() {
    keys.close();
    users.close();
  }
}
