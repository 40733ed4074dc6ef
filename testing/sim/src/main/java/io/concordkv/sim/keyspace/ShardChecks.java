package io.concordkv.sim.keyspace;

import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.node.HostedShard;
import io.concordkv.node.Node;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.replica.wire.HeartbeatBatchCodec;
import io.concordkv.sim.model.ApiModel;
import io.concordkv.sim.model.ModelReplay;
import io.concordkv.sim.net.FrameObserver;
import io.concordkv.sim.oracle.ClusterOracle;
import io.concordkv.sim.oracle.FilesCheck;
import io.concordkv.sim.oracle.StateCheck;
import io.concordkv.sim.order.OrderWorkload;
import io.concordkv.sim.split.SplitWorkload;
import io.concordkv.sim.violation.Violation;
import io.concordkv.transport.Frame;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Checks the Raft group and the state of every shard except the default one, each on its own: I1
/// to I14 and I19. A shard whose state contains something of another one differs from the replay of
/// its log.
///
/// Passes the frames of the default shard on to the observers of runs without keyspaces.
public final class ShardChecks implements FrameObserver {
  public static final String REMOVAL = "keyspace.removal";

  private final LongSupplier nanos;
  private final FrameObserver others;
  private final Function<String, FileSystem> media;
  private final Predicate<String> damaged;
  private final TreeMap<Long, Checks> byShard = new TreeMap<>();

  /// The shards that the model of a log does not describe. Their clients check their content.
  private final TreeSet<Long> unmodelled = new TreeSet<>();

  /// The names of the witnesses, whose logs have no commands.
  private final TreeSet<String> witnesses = new TreeSet<>();

  /// The newest shard map of any node. The state of a witness has none.
  private ShardMap newest = ShardMap.EMPTY;

  private record Checks(
      ModelReplay replay,
      ClusterOracle oracle,
      StateCheck states,
      FilesCheck files,
      TreeMap<Long, Long> removedIn,
      TreeMap<Long, Long> lastIndex) {}

  /// @param others the observers of the default shard
  /// @param media the content of a member's disk after a power cut, by the member's name
  /// @param damaged whether the disk of the named member was ever damaged
  public ShardChecks(
      LongSupplier nanos,
      FrameObserver others,
      Function<String, FileSystem> media,
      Predicate<String> damaged) {
    this.nanos = nanos;
    this.others = others;
    this.media = media;
    this.damaged = damaged;
  }

  /// Whether only the clients of a keyspace check its content.
  static boolean hasOwnChecks(String keyspace) {
    return keyspace.equals(SplitWorkload.KEYSPACE) || keyspace.equals(OrderWorkload.KEYSPACE);
  }

  private Checks checks(long shard) {
    return byShard.computeIfAbsent(
        shard,
        _ -> {
          var replay = new ModelReplay(nanos);
          return new Checks(
              replay,
              new ClusterOracle(replay, media, damaged, witnesses::contains),
              new StateCheck(replay, damaged),
              new FilesCheck(),
              new TreeMap<>(),
              new TreeMap<>());
        });
  }

  /// The committed log of a shard.
  public ModelReplay log(long shard) {
    return checks(shard).replay;
  }

  /// The content of a shard by its committed log; null if it was never started.
  public @Nullable ApiModel model(long shard) {
    var checks = byShard.get(shard);
    return checks == null ? null : checks.replay.model();
  }

  /// The intents and records that remain after the committed log, one line each.
  ///
  /// @param exists false for dropped shards
  public List<String> openTransactions(LongPredicate exists) {
    var open = new ArrayList<String>();
    byShard.forEach((shard, checks) -> {
      long size = checks.replay.size();
      if (size > 0 && exists.test(shard) && !unmodelled.contains(shard)) {
        var step = checks.replay.step(size);
        step.intents().forEach(id -> open.add("intent " + id + " in shard " + shard));
        step.records().forEach(id -> open.add("record " + id + " in shard " + shard));
      }
    });
    Collections.sort(open);
    return open;
  }

  public void noteWitness(String name) {
    witnesses.add(name);
  }

  /// Checks the shards of a node. Call this after every event of its loop.
  public void look(String name, Node node, Env env) {
    var map = node.defaultShard().stateMachine().shardMap();
    newest = map.version() > newest.version() ? map : newest;
    byShard.forEach((shard, checks) -> noteRemoval(node, shard, checks));
    for (var shard : node.hosted()) {
      if (hasOwnChecks(map.nameOfShard(shard.id()))) {
        unmodelled.add(shard.id());
      }
      if (shard.id() != Node.GROUP) {
        look(name, shard, env);
      }
    }
  }

  private void look(String name, HostedShard shard, Env env) {
    var checks = checks(shard.id());
    var status = shard.replica().status();
    checks.oracle.look(name, shard, status);
    checks.lastIndex.put(status.id(), status.last().index());
    if (witnesses.contains(name)) {
      return;
    }
    if (!unmodelled.contains(shard.id())) {
      checks.states.look(name, shard, env);
    }
    checks.files.look(name, shard, env);
  }

  /// Tells the checks of all shards that the disk of `member` was reverted to an older copy.
  public void forgetReverted(long member) {
    byShard
        .values()
        .forEach(checks -> {
          checks.oracle.forgetReverted(member);
          checks.lastIndex.remove(member);
        });
  }

  /// A removed replica takes its promises with it, except for its votes.
  private void noteRemoval(Node node, long shard, Checks checks) {
    long term = node.removedIn(shard);
    if (term != checks.removedIn.getOrDefault(node.id(), 0L)) {
      expectNoMember(node, shard, checks);
      checks.lastIndex.remove(node.id());
      checks.removedIn.put(node.id(), term);
      if (newest.wasDropped(shard)) {
        checks.oracle.forgetDropped(node.id());
      } else {
        checks.oracle.forget(node.id());
      }
    }
  }

  /// A node may delete a replica with data only after the group has removed it, or with the shard.
  private void expectNoMember(Node node, long shard, Checks checks) {
    long committed = checks.replay.size();
    var configuration = committed == 0 ? null : checks.replay.step(committed).configuration();
    boolean isMember = configuration != null && configuration.members().contains(node.id());
    boolean hasData = checks.lastIndex.getOrDefault(node.id(), 0L) > 0;
    Violation.unless(
        !isMember || !hasData || newest.wasDropped(shard),
        REMOVAL,
        () ->
            "member %d deleted its replica of shard %d, which has %s"
                .formatted(node.id(), shard, configuration));
  }

  @Override
  public void sent(long from, long to, Frame frame) {
    if (frame.kind() == HeartbeatBatchCodec.BUNDLE) {
      HeartbeatBatchCodec.decode(frame).forEach(each -> sent(from, to, each));
    } else if (frame.group() <= Node.GROUP) {
      others.sent(from, to, frame);
    } else {
      checks(frame.group()).oracle.sent(from, to, frame);
    }
  }

  @Override
  public void disconnected(long to) {
    others.disconnected(to);
  }

  @Override
  public void cuts(int count) {
    others.cuts(count);
  }
}
