package io.concordkv.node;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.api.FanOut;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.copy.ShardHashing;
import io.concordkv.node.shard.ShardStateMachine;
import java.util.Collections;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Compares a single node that has just restored a backup with the hashes from its source.
public final class RestoredHashes {
  private RestoredHashes() {}

  /// Replies with the number of shards that have their hash, or fails with `BACKUP_DAMAGED`. It
  /// leaves out the shards without a hash at their position. On the loop.
  ///
  /// @param point the point that was restored, without a bump
  public static void compare(
      Env env, LocalShards shards, RestorePoint point, Completion<Integer> reply) {
    FanOut.<Long, Boolean>all(
        point.catalog().shardIds(),
        (shard, each) -> compare(env, shards, point, shard, each),
        reply.after(all -> reply.done(Collections.frequency(all.values(), true))));
  }

  private static void compare(
      Env env, LocalShards shards, RestorePoint point, long shard, Completion<Boolean> reply) {
    var keyspace = Objects.requireNonNull(point.catalog().keyspaceOf(shard));
    Consumer<String> wrong =
        why ->
            reply.failed(
                new ConcordException(
                    ErrorCode.BACKUP_DAMAGED,
                    "the restored shard %d of the keyspace %s %s. Save a new backup"
                        .formatted(shard, keyspace.name(), why)));
    var state = find(shards, keyspace, shard);
    var hash =
        point
            .history()
            .hash(shard)
            .filter(each -> each.position() == point.cut().of(shard))
            .orElse(null);
    if (state == null) {
      wrong.accept("is missing");
    } else if (state.notices().alarms().stream().anyMatch(alarm -> alarm.type() == Alarm.CORRUPT)) {
      wrong.accept("got other revisions than in the source");
    } else if (hash == null || state.store().compactRevision() > hash.compactRevision()) {
      // The node may have applied the retention of the keyspace already.
      reply.done(false);
    } else {
      // Intents and leases may have ended since, at later revisions.
      new ShardHashing(env, shard, state, hash.revision())
          .run(
              found -> {
                if (found.keys() == hash.keys() && found.users() == hash.users()) {
                  reply.done(true);
                } else {
                  wrong.accept(
                      "has other %s than its source had at revision %d"
                          .formatted(
                              found.keys() == hash.keys() ? "users" : "keys", hash.revision()));
                }
              },
              damage -> wrong.accept("is unreadable: " + damage.getMessage()));
    }
  }

  private static @Nullable ShardStateMachine find(
      LocalShards shards, ClusterCatalog.Keyspace source, long shard) {
    var map = shards.map();
    var keyspace = map.keyspace(source.name());
    var from =
        source.shards().stream().filter(each -> each.id() == shard).findAny().orElseThrow().from();
    return Stream.ofNullable(keyspace)
        .flatMap(each -> map.shardsOf(each.id()).stream())
        .filter(each -> each.from().equals(from))
        .flatMap(each -> Stream.ofNullable(shards.find(each.id())))
        .map(HostedShard::stateMachine)
        .findAny()
        .orElse(null);
  }
}
