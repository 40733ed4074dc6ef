package io.concordkv.sim.backup;

import static java.util.Objects.requireNonNull;

import io.concordkv.mvcc.Operation;
import io.concordkv.node.Node;
import io.concordkv.sim.model.ApiModel;
import io.concordkv.sim.model.ModelReplay;
import io.concordkv.sim.model.ReplayStep;
import io.concordkv.sim.split.SplitWorkload;
import io.concordkv.txn.TransactionId;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/// Relates the positions in the journals to the entries of the committed logs.
final class SourceHistory {
  final SplitStates splittable = new SplitStates();
  private final LongFunction<ModelReplay> logs;

  /// For each shard, a log index at each position that a replica was seen with.
  private final TreeMap<Long, TreeMap<Long, Long>> indexes = new TreeMap<>();

  SourceHistory(LongFunction<ModelReplay> logs) {
    this.logs = logs;
  }

  void look(Node node) {
    for (var shard : node.hosted()) {
      var state = shard.stateMachine();
      if (node.defaultShard()
          .stateMachine()
          .shardMap()
          .nameOfShard(shard.id())
          .equals(SplitWorkload.KEYSPACE)) {
        splittable.look(shard);
      }
      seen(shard.id()).putIfAbsent(state.journal().position(), state.applied().last().index());
    }
  }

  private NavigableMap<Long, Long> seen(long shard) {
    return indexes.computeIfAbsent(shard, _ -> new TreeMap<>(Map.of(0L, 1L)));
  }

  ApiModel model(long shard) {
    return logs.apply(shard).model();
  }

  /// The highest position of a shard.
  long position(long shard) {
    return seen(shard).lastKey();
  }

  /// The committed revision of each shard.
  Map<Long, Long> revisions() {
    return indexes.keySet().stream()
        .collect(Collectors.toMap(shard -> shard, shard -> model(shard).revision()));
  }

  /// The entries among which one has the state at a position. Entries are applied in batches, so
  /// there may be several.
  List<ReplayStep> around(long shard, long position) {
    var log = logs.apply(shard);
    var after = seen(shard).ceilingEntry(position);
    return LongStream.rangeClosed(
            requireNonNull(seen(shard).floorEntry(position)).getValue(),
            after == null ? log.size() : after.getValue())
        .mapToObj(log::step)
        .toList();
  }

  /// The writes that a transaction has prepared in a shard.
  List<Operation> prepared(long shard, TransactionId id) {
    return logs.apply(shard).prepared(id);
  }
}
