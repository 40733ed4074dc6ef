package io.concordkv.node.transaction;

import io.concordkv.base.ConcordException;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/// The surroundings of a gateway: a clock, the callers, and two keyspaces with one shard each.
final class GatewayWorld {
  static final long SELF = 1;

  final Simulation simulation = new Simulation(1).withoutFaultSites();
  final SimEnv env = simulation.env("n");

  /// The responses, and the codes of the errors.
  final List<Object> results = new ArrayList<>();

  ShardMap map = ShardMap.EMPTY;
  boolean cancelled;

  GatewayWorld() {
    for (var name : List.of("a", "b")) {
      map =
          map.with(
              map.create(name, KeyspaceSettings.DEFAULT.withTransactions(true), List.of(SELF)));
    }
  }

  KeyspaceDescriptor keyspace(String name) {
    return Objects.requireNonNull(map.keyspace(name));
  }

  long shard(String name) {
    return map.shardsOf(keyspace(name).id()).getFirst().id();
  }

  List<CommitRequest.Part> parts(String... names) {
    return Stream.of(names)
        .map(name ->
            TestKeyspaces.put(new TestKeyspaces.Store(keyspace(name).id(), shard(name)), "k", "v"))
        .toList();
  }

  /// Calls `tick` every 10 ms.
  void pass(int millis, Runnable tick) {
    for (int passed = 0; passed < millis; passed += 10) {
      simulation.runFor(Duration.ofMillis(10));
      tick.run();
    }
  }

  <T> Reply<T> reply() {
    return new Reply<>() {
      @Override
      public boolean cancelled() {
        return cancelled;
      }

      @Override
      public void done(T answer) {
        results.add(answer);
      }

      @Override
      public void failed(ConcordException error) {
        results.add(error.code());
      }
    };
  }
}
