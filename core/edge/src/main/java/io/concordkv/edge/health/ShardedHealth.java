package io.concordkv.edge.health;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.keyspace.KeyspaceMethods;
import io.concordkv.edge.keyspace.ShardName;
import io.concordkv.edge.wire.ErrorStatuses;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// The health of a sharded keyspace: the first problem of its shards, in their order.
public final class ShardedHealth implements KeyspaceHealth {
  private static final int SHARDS_AT_ONCE = 32;

  private final KeyspaceMethods methods;
  private final Supplier<List<String>> names;
  private final SharedRuns<String> runs;

  /// @param shards returns the present shards
  public ShardedHealth(KeyspaceMethods methods, String keyspace, Supplier<List<Long>> shards) {
    this.methods = methods;
    names = () -> shards.get().stream().map(id -> ShardName.of(keyspace, id)).toList();
    runs =
        new SharedRuns<>(
            (name, then) -> Thread.startVirtualThread(() -> then.accept(problem(name))),
            ErrorCode.TOO_MANY_REQUESTS.message());
  }

  @Override
  public void check(String name, Consumer<String> then) {
    runs.run(name, then);
  }

  private String problem(String name) {
    var shards = names.get();
    for (int from = 0; from < shards.size(); from += SHARDS_AT_ONCE) {
      var part = shards.subList(from, Math.min(shards.size(), from + SHARDS_AT_ONCE));
      for (var result : part.stream().map(shard -> start(shard, name)).toList()) {
        var problem = result.join();
        if (!problem.isEmpty() && !ErrorStatuses.mentions(problem, ErrorCode.SHARD_IS_SPLIT)) {
          return problem;
        }
      }
    }
    return "";
  }

  private CompletableFuture<String> start(String shard, String name) {
    var problem = new CompletableFuture<String>();
    methods.find(
        shard,
        found -> PassedHealth.ask(found, name, problem::complete),
        refused -> problem.complete(refused.code().message()));
    return problem;
  }
}
