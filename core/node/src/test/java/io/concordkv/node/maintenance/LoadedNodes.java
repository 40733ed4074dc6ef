package io.concordkv.node.maintenance;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.node.TestNodes;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.storage.engine.lsm.LsmEngine;
import io.concordkv.storage.engine.lsm.options.LsmOptions;
import io.concordkv.storage.wal.WalOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/// Nodes whose engines are 128 times smaller than usual, and writes with values that do not
/// compress.
final class LoadedNodes {

  static final int SEGMENT_BYTES = 512 << 10;
  static final NodeConfig SMALL =
      NodeConfig.builder()
          .wal(new WalOptions(SEGMENT_BYTES, Long.MAX_VALUE, 128 << 20, 256 << 20))
          .lsm(
              LsmOptions.of(
                  Map.of(
                      "memtable-bytes",
                      "256KiB",
                      "table-bytes",
                      "256KiB",
                      "level1-bytes",
                      "1MiB",
                      "value-file-bytes",
                      "512KiB")))
          .build();

  final TestNodes nodes;
  final SplittableRandom random = new SplittableRandom(1);
  private long id = ShardMap.DEFAULT_SHARD;

  LoadedNodes(int size, NodeConfig config) {
    nodes = TestNodes.found(size, config);
  }

  /// Creates a keyspace, which all further calls use.
  void useKeyspace(String name) {
    var maps = new ArrayList<ShardMap>();
    var node = nodes.one("n0").node();
    node.keyspaces().create(name, KeyspaceSettings.DEFAULT, Reply.from(maps::add, _ -> {}));
    nodes.until("the keyspace exists", () -> !maps.isEmpty());
    var map = maps.getFirst();
    id = map.shardsOf(Objects.requireNonNull(map.keyspace(name)).id()).getFirst().id();
    nodes.until("the replica runs", () -> node.hosted(id) != null);
  }

  HostedShard shard(String member) {
    return Objects.requireNonNull(nodes.one(member).node().hosted(id));
  }

  LsmEngine engine(String member) {
    return shard(member).stateMachine().engine();
  }

  static Bytes key(int number) {
    return Bytes.of("k" + (1_000_000 + number));
  }

  void put(IntStream keys, int valueBytes) {
    write(
        keys.<Mutation>mapToObj(
                number -> {
                  var value = new byte[valueBytes];
                  random.nextBytes(value);
                  return new Operation.Put(key(number), Bytes.wrap(value), 0, false, false, false);
                })
            .toList());
  }

  void delete(IntStream keys) {
    write(
        keys.<Mutation>mapToObj(number -> new Operation.DeleteRange(Span.of(key(number)), false))
            .toList());
  }

  private void write(List<Mutation> changes) {
    for (int from = 0; from < changes.size(); from += 50) {
      var some = changes.subList(from, Math.min(changes.size(), from + 50));
      var done = new ArrayList<Answer<Result>>();
      some.forEach(each ->
          shard("n0")
              .write(
                  each,
                  Reply.from(
                      done::add,
                      why -> {
                        throw why;
                      })));
      nodes.until("the writes end", () -> done.size() == some.size());
    }
  }

  void compact(boolean physical) {
    var shard = shard("n0");
    nodes.<Result>ask(
        reply -> shard.compact(shard.stateMachine().store().revision(), physical, reply));
  }

  void runSeconds(int seconds) {
    nodes.simulation.runFor(Duration.ofSeconds(seconds));
  }

  /// The size of the files of the log, or of all others.
  long diskBytes(String member, boolean log) {
    var disk = nodes.simulation.disk(member);
    return disk.paths().stream()
        .filter(path -> path.startsWith("wal") == log)
        .mapToLong(disk.medium()::size)
        .sum();
  }

  /// The bytes that flushes and merges have written.
  long writtenBytes() {
    var work = engine("n0").metrics().work();
    return work.flushedBytes() + work.rewrittenBytes();
  }
}
