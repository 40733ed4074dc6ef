package io.concordkv.node;

import io.concordkv.base.ConcordException;
import io.concordkv.base.budget.FileBudget;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.env.Env;
import io.concordkv.node.admission.FairAdmission;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.api.HistoryRetention;
import io.concordkv.node.api.MemberCondition;
import io.concordkv.node.api.NodeConfig;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.control.BackupSchedules;
import io.concordkv.node.control.ClusterPlacement;
import io.concordkv.node.control.KeyspaceChanges;
import io.concordkv.node.copy.ClusterJournals;
import io.concordkv.node.cut.ConsistentCuts;
import io.concordkv.node.health.ClockWatch;
import io.concordkv.node.health.WatchedEnv;
import io.concordkv.node.members.ClusterUpgrade;
import io.concordkv.node.members.MemberCalls;
import io.concordkv.node.members.MemberIntroductions;
import io.concordkv.node.members.UndialedMember;
import io.concordkv.node.members.UserReplication;
import io.concordkv.node.order.RevisionOrder;
import io.concordkv.node.requests.NodeLoop;
import io.concordkv.node.requests.RequestDispatcher;
import io.concordkv.node.sharded.ShardSplits;
import io.concordkv.node.sharded.ShardedTransactions;
import io.concordkv.node.standby.Standby;
import io.concordkv.node.transaction.Transactions;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// One running node, as its server sees it. [NodeAssembly] builds and drives its parts.
///
/// Requests go to [#defaultShard], whose Raft group is [#GROUP], or to another shard in [#hosted].
///
/// 1. [#open] locks the directory, and reads or creates the identity.
/// 2. It connects to the other nodes, reads the log, and starts the default shard.
/// 3. The other replicas start and stop as the shard map in the default shard says.
/// 4. Every 100 ms, the shards, the placement and the transactions do their periodic work.
/// 5. [#stop] transfers leadership and closes everything.
///
/// Invariants:
/// - One process at a time uses a directory, and its identity never changes.
/// - Any thread may call the methods that do not name the loop.
public final class Node {
  public static final long GROUP = ShardMap.DEFAULT_SHARD;

  final NodeAssembly parts;
  private final Env env;
  private final HostedShard defaultShard;
  private final LocalShards shards;

  private Node(WatchedEnv env, NodeAssembly parts) {
    this.env = env;
    this.parts = parts;
    defaultShard = parts.shards.defaultShard();
    shards =
        new LocalShards(new NodeLoop(env.loop(), parts::isClosed), parts.shards, parts.identity);
  }

  /// Opens or creates the node in the files of `env` and starts it. Blocks. Called on the loop.
  ///
  /// Fails with a [ConcordException] if the data belongs to another cluster or member, and with a
  /// [CorruptionError] if it is damaged.
  public static Node open(Env env, NodeConfig config, Bootstrap bootstrap, MemberDialer dialer) {
    var watched = WatchedEnv.of(env);
    return new Node(watched, new NodeAssembly(watched, config, bootstrap, dialer));
  }

  /// The clock and the loop of this node.
  public Env env() {
    return env;
  }

  /// Lets other threads read the state of this node.
  public NodeLoop loop() {
    return shards.loop();
  }

  /// The shards with a replica on this node, and the shard map.
  public LocalShards shards() {
    return shards;
  }

  /// The budget that this node shares with its server.
  public MemoryBudget memory() {
    return env.memory();
  }

  /// The free space on the disk of the data, in bytes. Blocks; any thread may call it.
  public long usableSpace() {
    return env.files().usableSpace();
  }

  /// The admission control for client calls, and its counters. On the loop.
  public FairAdmission admission() {
    return parts.shards.admission();
  }

  /// The open files that this node shares with its server.
  public FileBudget fileBudget() {
    return env.fileBudget();
  }

  /// Whether this node has a peer connection to another member. On the loop.
  public boolean isConnected(long member) {
    return member != id() && parts.transport.connected(member);
  }

  /// Whether this member hears the leader of `default`, or a majority of its voters. Connections
  /// prove neither, because they outlast the start of a partition. On the loop.
  public boolean hearsCluster() {
    var voters =
        defaultShard.stateMachine().members().stream().filter(each -> !each.learner()).toList();
    long heard =
        voters.stream().filter(each -> each.id() == id() || parts.host.hears(each.id())).count();
    return 2 * heard > voters.size() || parts.host.hears(defaultShard.replica().status().leader());
  }

  /// The members that have connected to this node, but cannot be dialed. On the loop.
  public List<UndialedMember> undialedMembers() {
    var found = new ArrayList<UndialedMember>();
    for (var member : defaultShard.stateMachine().members()) {
      var peer = parts.transport.inboundOnly(member.id());
      if (peer != null) {
        found.add(new UndialedMember(member.id(), peer.advertised(), peer.source()));
      }
    }
    return found;
  }

  /// The history that stays when this node compacts as a leader.
  public HistoryRetention retention() {
    return parts.retention;
  }

  /// The shard of the default keyspace.
  public HostedShard defaultShard() {
    return defaultShard;
  }

  /// The replica of a shard on this node; null if there is none. On the loop.
  public @Nullable HostedShard hosted(long id) {
    return parts.shards.get(id);
  }

  /// All shards with a replica on this node, in order of id. On the loop.
  public Collection<HostedShard> hosted() {
    return parts.shards.all();
  }

  /// The term in which the last replica of a shard was removed from this node, or 0 if none was.
  /// For the simulator; on the loop.
  public long removedIn(long shard) {
    return parts.host.log().removedIn(shard);
  }

  /// Runs `observer` now and after each change of the nodes of the cluster. On the loop.
  public void observeMembers(Runnable observer) {
    env.loop()
        .post(() -> {
          parts.memberObservers.add(observer);
          observer.run();
        });
  }

  /// The keyspaces of the cluster, and changes of them.
  public KeyspaceChanges keyspaces() {
    return parts.control.keyspaces();
  }

  /// The state of an upgrade, and its finalization. On the loop.
  public ClusterUpgrade upgrade() {
    return parts.upgrade;
  }

  /// The revisions of the keyspaces that have a sequencer.
  public RevisionOrder order() {
    return parts.shards.order();
  }

  /// Splits of shards.
  public ShardSplits splits() {
    return parts.splits;
  }

  /// The schedules of backups. On the loop.
  public BackupSchedules backups() {
    return parts.backups;
  }

  /// The checks of the wall clock, and the time for retention. On the loop.
  public ClockWatch clocks() {
    return parts.clocks;
  }

  /// Starts to compare the wall clock with the last run and with the other members. Call it once,
  /// before backup targets are connected and series are served.
  public void watchClocks(Consumer<String> warnings) {
    env.loop()
        .post(() -> {
          parts.clocks.start(warnings);
          if (parts.isNewSoleFounder) {
            // Its empty state is current. Later, a client's new series would look like old data.
            parts.clocks.ready();
            return;
          }
          defaultShard.whenReady(() -> {
            parts.clocks.continueFrom(parts.backups.table().uploadedMillis());
            parts.clocks.ready();
          });
        });
  }

  /// The exchange of cards between the servers of the members.
  public MemberIntroductions introductions() {
    return parts.introductions;
  }

  /// The calls between the servers of the members. Internal.
  public MemberCalls calls() {
    return parts.calls;
  }

  /// The members' confirmations for `auth enable`. Internal.
  public UserReplication users() {
    return parts.users;
  }

  /// The cluster as the source and the destination of copies. The state of the copies belongs to
  /// the loop.
  public ClusterJournals journals() {
    return parts.journals;
  }

  /// The cluster as a primary or as a standby.
  public Standby standby() {
    return parts.pair;
  }

  /// Atomic commits over several keyspaces.
  public Transactions transactions() {
    var cluster = defaultShard.stateMachine();
    // Permissions are checked first, so nobody can use up the rate limit of another tenant.
    var charged =
        new ChargedTransactions(
            new RequestDispatcher(env.loop()), admission(), cluster::shardMap, parts.transactions);
    return new ShardedTransactions(env.loop(), cluster, parts.shards.leases(), charged);
  }

  /// The revisions for snapshot reads across shards. Internal.
  public ConsistentCuts cuts() {
    return parts.cuts;
  }

  /// The nodes and shards of the cluster, and changes of their placement.
  public ClusterPlacement placement() {
    return parts.control.placement();
  }

  /// Reports damage and its repair to `observer`, one line each. On the loop.
  public void observeDamage(Consumer<String> observer) {
    env.loop().post(() -> defaultShard.parts.repair.observe(observer));
  }

  /// Reports to `observer` when the memory or the disk stops a keyspace or cuts a journal, one line
  /// each. On the loop.
  public void observeLimits(Consumer<String> observer) {
    env.loop().post(() -> parts.journals.observeOverflows(observer));
    env.loop()
        .post(() ->
            parts
                .shards
                .limits()
                .observe((id, text) -> {
                  var keyspace = defaultShard.stateMachine().shardMap().keyspace(id);
                  observer.accept(
                      "keyspace " + (keyspace == null ? id : keyspace.name()) + " " + text);
                }));
  }

  /// The problems of this node and its replicas: one of each kind, the most urgent one first. On
  /// the loop.
  public List<MemberCondition> conditions() {
    return parts.conditions();
  }

  /// Reports the start and the end of [#conditions] to `observer`, one line each. On the loop.
  public void observeConditions(Consumer<String> observer) {
    env.loop().post(() -> parts.conditionLog.observe(observer));
  }

  /// Runs `task` as soon as this node has a state. It may first have to get one from a peer.
  public void whenStatePresent(Runnable task) {
    env.loop().post(() -> defaultShard.parts.repair.whenStatePresent(task));
  }

  /// This node's member id.
  public long id() {
    return parts.identity.member();
  }

  public long cluster() {
    return parts.identity.cluster();
  }

  /// Transfers leadership if possible, closes, and then runs `stopped`. Any thread may call it.
  public void stop(Runnable stopped) {
    var loop = env.loop();
    Runnable end =
        () -> {
          parts.close();
          stopped.run();
        };
    loop.post(() -> {
      if (parts.isClosed()) {
        stopped.run();
      } else {
        // The last transfer can end within other work that still needs the log, such as a removal.
        parts.shards.leaveLeadership(() -> loop.post(() -> parts.syncLog(loop, end)));
      }
    });
  }
}
