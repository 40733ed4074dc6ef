package io.concordkv.sim.backup;

import static java.util.Objects.requireNonNull;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.node.HostedShard;
import io.concordkv.sim.violation.Violation;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The states of splittable shards at the positions of their journals. These shards have no model,
/// so a restore is compared with what their replicas held in memory.
final class SplitStates {
  private final TreeMap<Long, NavigableMap<Long, Seen>> states = new TreeMap<>();

  /// @param pairs the key-value pairs, or null if some were not in memory
  private record Seen(
      long revision, long keys, int leases, boolean intents, @Nullable List<KeyValue> pairs) {}

  void look(HostedShard shard) {
    var state = shard.stateMachine();
    var store = state.store();
    if (!store.reloading() && state.journal().position() > 0) {
      states
          .computeIfAbsent(shard.id(), _ -> new TreeMap<>())
          .computeIfAbsent(
              state.journal().position(),
              _ -> {
                var all = Span.prefix(Bytes.EMPTY);
                var reading = store.range(RangeQuery.of(all));
                var pairs = reading.resident() ? reading.run().pairs() : null;
                if (pairs == null) {
                  reading.close();
                }
                return new Seen(
                    store.revision(),
                    store.count(all),
                    store.leases().size(),
                    !state.transactions().intents().isEmpty(),
                    pairs);
              });
    }
  }

  boolean has(long shard) {
    return states.containsKey(shard);
  }

  /// At a position within a batch, or with intents, only the revision is checked.
  void check(long id, long position, ReceivingCluster.Shard shard, boolean bumped) {
    var before = requireNonNull(states.get(id)).floorEntry(position);
    if (before != null) {
      var seen = before.getValue();
      boolean equal =
          (bumped || shard.revision() == seen.revision)
              && shard.pairs().size() == seen.keys
              && shard.leases().size() == seen.leases
              && (seen.pairs == null || seen.pairs.equals(shard.pairs()));
      Violation.unless(
          (before.getKey() == position && !seen.intents)
              ? equal
              : shard.revision() >= seen.revision,
          RestoreCheck.EXACT,
          () -> "shard %d at %d has %s, not %s".formatted(id, position, shard, seen));
    }
  }
}
