package io.concordkv.sim.nemesis;

import io.concordkv.base.ErrorCode;
import io.concordkv.node.Node;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.sim.cluster.SimNode;
import io.concordkv.sim.cluster.SwarmToggle;
import io.concordkv.sim.net.LinkSet;
import io.concordkv.sim.net.NetworkFault;
import io.concordkv.sim.transaction.TransientKeyspaces;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/// A keyspace with few copies takes part in transactions, loses its quorum, and is dropped.
///
/// 1. The keyspace is created. Mostly it is the coordinator of its transactions.
/// 2. The leader of its last shard ends or is cut off, a moment after it has decided a commit.
/// 3. An operator drops the keyspace at another node, perhaps by force.
/// 4. The node returns before, during or after the drop.
final class KeyspaceLoss {
  private static final long RETRY_MILLIS = 100;
  private static final int MAX_SHARDS = 3;
  private static final int MAX_ABSENCE_MILLIS = 9000;

  /// The time in which a drop without a quorum ends, if the default keyspace has a leader.
  private static final long DROP_MILLIS = 3500;

  /// The time in which a participant learns an outcome and writes it to its log.
  private static final int MAX_DELAY_MICROS = 4000;

  private final FaultContext field;
  private final SplittableRandom chance;
  private final boolean forced;
  private final String name;

  KeyspaceLoss(FaultContext field, PlannedFault fault) {
    this.field = field;
    chance = fault.chance();
    forced = chance.nextInt(3) > 0;
    name = TransientKeyspaces.name(fault.number(), forced);
  }

  void strike() {
    var node = someNode(null);
    if (node == null) {
      return;
    }
    // Damage to a single copy would lose acknowledged writes.
    int replicas = field.swarm.replicatesEverywhere() ? 0 : 1 + chance.nextInt(4) / 3;
    // A keyspace that allows transactions only later coordinates them, despite its few copies.
    var settings =
        KeyspaceSettings.DEFAULT
            .withReplicas(replicas)
            .withFlushBytes(4 << 10)
            .withTransactions(chance.nextInt(4) == 0);
    Reply<ShardMap> created = Reply.from(_ -> allow(node), _ -> {});
    if (field.swarm.has(SwarmToggle.SHARDS)) {
      var by = Partitioning.hashed(HashInput.KEY, 0);
      node.keyspaces().create(name, settings, by, chance.nextInt(1, MAX_SHARDS + 1), created);
    } else {
      node.keyspaces().create(name, settings, created);
    }
  }

  private void allow(Node node) {
    node.keyspaces()
        .alter(
            name,
            settings -> settings.withTransactions(true),
            Reply.from(
                map -> {
                  var keyspace = map.keyspace(name);
                  if (keyspace != null) {
                    long shard = map.shardsOf(keyspace.id()).getLast().id();
                    field.later(chance.nextLong(3 * RETRY_MILLIS), () -> aim(shard));
                  }
                },
                _ -> {}));
  }

  /// Waits for the next commit that the leader of the shard decides.
  private void aim(long shard) {
    var leader = field.cluster.up().stream().filter(each -> leads(each, shard)).findFirst();
    if (leader.isEmpty()) {
      field.later(RETRY_MILLIS, () -> aim(shard));
    } else {
      var victim = leader.get();
      Objects.requireNonNull(victim.env())
          .atMark(
              "txn/decided",
              () -> {
                if (hasDecided(victim, shard) || chance.nextInt(8) == 0) {
                  lose(victim);
                } else {
                  field.later(0, () -> aim(shard));
                }
              });
    }
  }

  private static boolean leads(SimNode node, long shard) {
    var hosted = Objects.requireNonNull(node.up()).hosted(shard);
    return hosted != null && hosted.steps().leadership().here();
  }

  private static boolean hasIntents(SimNode node) {
    return Objects.requireNonNull(node.up()).hosted().stream()
        .anyMatch(
            each -> leads(node, each.id()) && each.stateMachine().transactions().hasIntents());
  }

  /// Whether the shard has just committed a transaction with several participants.
  private static boolean hasDecided(SimNode node, long shard) {
    var hosted = Objects.requireNonNull(node.up()).hosted(shard);
    var state = hosted == null ? null : hosted.stateMachine().transactions();
    var last =
        state == null ? null : state.records().stream().reduce((_, later) -> later).orElse(null);
    return state != null
        && last != null
        && Objects.requireNonNull(state.participants(last)).size() > 1;
  }

  /// The leader of another keyspace hears nothing of the outcome, and the others perhaps in part.
  private void lose(SimNode victim) {
    long absence =
        chance.nextLong(chance.nextBoolean() ? RETRY_MILLIS : DROP_MILLIS, MAX_ABSENCE_MILLIS);
    var others =
        field.cluster.up().stream().filter(each -> each != victim && hasIntents(each)).toList();
    if (!others.isEmpty()) {
      var link = LinkSet.link(victim.id(), others.get(chance.nextInt(others.size())).id());
      field.trouble(
          chance.nextBoolean() ? new NetworkFault.Cut(link) : new NetworkFault.Clog(link), absence);
    }
    field.laterMicros(
        chance.nextInt(MAX_DELAY_MICROS),
        () -> {
          switch (chance.nextInt(3)) {
            case 0 -> field.trouble(new NetworkFault.Cut(LinkSet.of(victim.id())), absence);
            case 1 -> field.trouble(new NetworkFault.Clog(LinkSet.of(victim.id())), absence);
            default -> field.powerCut(victim, absence);
          }
          field.later(RETRY_MILLIS, () -> drop(victim));
        });
  }

  private void drop(SimNode victim) {
    var node = someNode(victim);
    if (node != null && forced) {
      node.keyspaces().dropByForce(name, again(victim));
    } else if (node != null) {
      node.keyspaces().drop(name, again(victim));
    }
  }

  /// Repeats a failed drop: the default keyspace may have lost its leader, too.
  private <T> Reply<T> again(SimNode victim) {
    return Reply.from(
        _ -> {},
        failed -> {
          if (failed.code() != ErrorCode.KEYSPACE_NOT_FOUND) {
            field.later(RETRY_MILLIS, () -> drop(victim));
          }
        });
  }

  private @Nullable Node someNode(@Nullable SimNode except) {
    var up = field.cluster.serving().stream().filter(each -> each != except).toList();
    return up.isEmpty() ? null : up.get(chance.nextInt(up.size())).up();
  }
}
