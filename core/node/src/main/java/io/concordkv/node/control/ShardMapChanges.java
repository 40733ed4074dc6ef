package io.concordkv.node.control;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapUpdate;
import io.concordkv.node.cluster.ShardMapUpdate.Row;
import io.concordkv.node.command.Command;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Changes the shard map with one command at a time. Changes that arrive in the meantime share the
/// next command, which lets thousands of clients create keyspaces at once. On the loop.
///
/// A command takes effect only if the map is still the one that it was computed from. Otherwise
/// another node has changed it, and the command is computed again.
final class ShardMapChanges {
  private static final int MAX_ATTEMPTS = 100;
  private static final int MAX_WAITING = 10_000;

  /// Limit of the changes in a command.
  private static final int MAX_SHARED = 64;

  /// Limit of the rows to which another change is added. A sharded keyspace has a row per shard.
  private static final int MAX_ROWS = 1024;

  private final ControlledShards shards;
  private final int maxRows;
  private final int maxShared;
  private final ArrayDeque<Change> waiting = new ArrayDeque<>();

  /// Whether a command is being prepared or is in the log.
  private boolean busy;

  /// @param edit computes the update from the current map, or throws a [ConcordException]
  private record Change(Function<ShardMap, ShardMapUpdate> edit, Reply<ShardMap> reply) {}

  /// The outcome of a change if the command succeeds.
  private record Outcome(Change change, @Nullable ConcordException refusal) {
    void tell(ShardMap map) {
      if (refusal == null) {
        change.reply.done(map);
      } else {
        change.reply.failed(refusal);
      }
    }
  }

  ShardMapChanges(Env env, ControlledShards shards) {
    maxRows = env.limit("map/shared-rows", MAX_ROWS, 4);
    maxShared = env.limit("map/shared-changes", MAX_SHARED, 2);
    this.shards = shards;
  }

  /// Queues a change.
  void add(Function<ShardMap, ShardMapUpdate> edit, Reply<ShardMap> reply) {
    if (waiting.size() == MAX_WAITING) {
      reply.failed(new ConcordException(ErrorCode.TOO_MANY_REQUESTS));
      return;
    }
    waiting.add(new Change(edit, reply));
    if (!busy) {
      busy = true;
      attempt(MAX_ATTEMPTS);
    }
  }

  private void attempt(int left) {
    shards.await(
        Reply.from(_ -> {}, failed -> end(refused(failed))),
        () -> propose(shards.cluster().shardMap(), left));
  }

  /// The first changes that wait, all with the same refusal.
  private List<Outcome> refused(ConcordException why) {
    return waiting.stream().limit(maxShared).map(change -> new Outcome(change, why)).toList();
  }

  private void propose(ShardMap map, int left) {
    var rows = new LinkedHashMap<Bytes, Row>();
    var outcomes = combine(map, rows);
    if (rows.isEmpty()) {
      end(outcomes);
      return;
    }
    shards.submit(
        new Command.UpdateShardMap(new ShardMapUpdate(map.version(), List.copyOf(rows.values()))),
        () -> end(outcomes),
        failed -> {
          if (failed.code() == ErrorCode.SHARD_MAP_CHANGED && left > 1) {
            attempt(left - 1);
          } else {
            end(outcomes.stream().map(each -> new Outcome(each.change, failed)).toList());
          }
        });
  }

  /// Adds the rows of the first changes to `rows`, up to a change that needs a command of its own.
  /// Each change sees the effect of those before it.
  private List<Outcome> combine(ShardMap map, Map<Bytes, Row> rows) {
    var outcomes = new ArrayList<Outcome>();
    var next = map;
    for (var change : waiting) {
      if (outcomes.size() == maxShared || rows.size() > maxRows) {
        return outcomes;
      }
      try {
        var update = change.edit.apply(next);
        var together = new LinkedHashMap<>(rows);
        update.rows().forEach(row -> together.put(row.key(), row));
        var shared = new ShardMapUpdate(map.version(), List.copyOf(together.values()));
        if (!rows.isEmpty() && map.refusal(shared) != null) {
          return outcomes;
        }
        rows.putAll(together);
        next = next.with(update);
        outcomes.add(new Outcome(change, null));
      } catch (ConcordException refusal) {
        outcomes.add(new Outcome(change, refusal));
      }
    }
    return outcomes;
  }

  private void end(List<Outcome> outcomes) {
    outcomes.forEach(_ -> waiting.remove());
    busy = !waiting.isEmpty();
    var map = shards.cluster().shardMap();
    if (busy) {
      attempt(MAX_ATTEMPTS);
    }
    outcomes.forEach(each -> each.tell(map));
  }
}
