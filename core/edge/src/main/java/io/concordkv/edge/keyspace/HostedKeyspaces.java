package io.concordkv.edge.keyspace;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.auth.TokenKeyspace;
import io.concordkv.edge.forward.ReplicaChoice;
import io.concordkv.edge.metrics.MetricSamples;
import io.concordkv.edge.metrics.MetricSource;
import io.concordkv.mvcc.Span;
import io.concordkv.node.EtcdStore;
import io.concordkv.node.HostedShard;
import io.concordkv.node.LocalShards;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthRole;
import io.concordkv.node.auth.KeyspaceRights;
import io.concordkv.node.cluster.ClusterSites;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardRange;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.node.cluster.SplitPlans;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.control.KeyspaceChanges;
import io.concordkv.node.cut.ConsistentCuts;
import io.concordkv.node.journal.PairRole;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The keyspaces in the shard map of a node, and the shards of the sharded ones by their
/// [ShardName]. Any thread may read them.
///
/// The loop of the node replaces the whole table after each change of the shard map, when it has
/// started and stopped its replicas.
public final class HostedKeyspaces implements MetricSource {
  /// Limit of the names in [#remark].
  private static final int MAX_NAMES = 100;

  private final LocalShards local;
  private final KeyspaceChanges changes;
  private final ConsistentCuts cuts;

  /// The location of each keyspace, by its name. A change replaces the map.
  private volatile Map<String, KeyspaceLocation> places = Map.of();

  /// The replicas on this node, with the knowledge whether they have a leader.
  private volatile Map<String, Replica> replicas = Map.of();

  /// The targets of forwarded calls, for each shard in the map.
  private volatile Map<String, ReplicaChoice> choices = Map.of();

  // Only the loop uses these fields.
  private final List<Waiting> waiting = new ArrayList<>();

  /// The version of the shard map that `places` reflects.
  private long version;

  /// Whether `default` has authentication.
  private volatile boolean clusterHasUsers;

  /// The shard map that `places` follows.
  private volatile ShardMap map = ShardMap.EMPTY;

  /// The keyspaces whose local replica is still opening. They are not in `places` until then.
  private volatile Set<String> opening = Set.of();

  /// The shards that were split while this process ran, as long as their keyspace exists.
  private final Map<Long, ShardDescriptor> parents = new ConcurrentHashMap<>();

  /// Whether this member is a witness.
  private volatile boolean witness;

  /// Runs after each change of the keyspaces.
  private volatile Runnable changed = () -> {};

  /// Gets the name of a keyspace whose callers have to be checked again.
  private volatile Consumer<String> revoked = _ -> {};

  /// A task that waits for a version of the shard map.
  private record Waiting(long version, Runnable task) {}

  private final class Replica {
    private final HostedShard shard;
    private final TokenKeyspace tokens;

    /// The leader's ID, or 0 if unknown. It is a separate object, so that open calls do not retain
    /// a removed replica.
    private final AtomicLong leader = new AtomicLong();

    /// Whether the last known leader is another member. Only the loop uses it.
    private boolean ledByOther;

    /// Whether the placement has this member. Only the loop uses it.
    private boolean placed;

    /// Whether the replica leads, or follows a leader without a stall.
    private volatile boolean follows;

    /// Whether the replica is a voter; it is none while it arrives or leaves. Only the loop uses
    /// it.
    private boolean votes;

    /// Whether it is a new shard of a split that has not applied all its parent's rows yet.
    private boolean filling;

    Replica(HostedShard shard, TokenKeyspace tokens, ReplicaChoice choice) {
      this.tokens = tokens;
      this.shard = shard;
      votes = shard.memberType() == MemberType.VOTER;
      shard.observeLeaderId(id -> {
        leader.set(id);
        choice.follow(id);
        if (id != 0 && ledByOther != (id != local.member())) {
          ledByOther = !ledByOther;
          if (!placed) {
            follow(map);
          }
        }
        changed.run();
      });
      shard.observeFollowing(now -> {
        follows = now;
        changed.run();
      });
      shard.access().observeResets(() -> revoked.accept(tokens.name()));
      shard
          .stateMachine()
          .tables()
          .split()
          .observe(() -> {
            if (filling) {
              local.loop().inspect(() -> map, Reply.from(HostedKeyspaces.this::follow, _ -> {}));
            }
          });
      shard.observeMemberType(type -> {
        if (votes != (type == MemberType.VOTER)) {
          votes = !votes;
          follow(map);
        }
      });
    }
  }

  public HostedKeyspaces(LocalShards local, KeyspaceChanges changes, ConsistentCuts cuts) {
    this.local = local;
    this.changes = changes;
    this.cuts = cuts;
    local.observeMap(this::follow);
    local.defaultShard().observeMemberType(type -> witness = type == MemberType.WITNESS);
    local.defaultShard().access().observe(this::followUsers);
  }

  /// Tells `observer` each keyspace and shard whose clients may have lost their access: after a
  /// reset of its root, and when the default keyspace gets authentication. It runs on the loop.
  /// There is one observer at most.
  public void observeRevocations(Consumer<String> observer) {
    revoked = observer;
  }

  private void followUsers(boolean enforced) {
    if (enforced && !clusterHasUsers) {
      places.keySet().forEach(revoked);
    }
    clusterHasUsers = enforced;
  }

  /// Runs `observer` after each change of the places, and when a replica finds or loses its leader.
  /// It runs on the loop. There is one observer at most.
  public void observe(Runnable observer) {
    changed = observer;
  }

  private void follow(ShardMap map) {
    var next = new Survey(map.sites());
    int expected = KeyspaceDescriptor.DEFAULT.id();
    for (var keyspace : map.keyspaces()) {
      if (keyspace.id() != KeyspaceDescriptor.DEFAULT.id()) {
        next.afterDrop |= keyspace.id() != ++expected;
        next.add(keyspace, map.shardsOf(keyspace.id()));
      }
    }
    var split =
        this.map.shards().stream()
            .filter(shard -> map.wasDropped(shard.id()) && map.keyspace(shard.keyspace()) != null)
            .toList();
    split.forEach(shard -> parents.put(shard.id(), shard));
    parents.values().removeIf(shard -> map.keyspace(shard.keyspace()) == null);
    replicas = next.replicas;
    choices = next.choices;
    places = next.places;
    opening = next.opening;
    this.map = map;
    version = map.version();
    // Ends the streams of split shards, so that their watches resume in the new ones.
    split.forEach(shard -> revoked.accept(ShardName.of(name(shard.keyspace()), shard.id())));
    changed.run();
    var due = waiting.stream().filter(each -> each.version <= version).toList();
    waiting.removeAll(due);
    due.forEach(each -> each.task.run());
  }

  /// The next state, built from a shard map.
  private final class Survey {
    private final Map<String, KeyspaceLocation> places = new HashMap<>();
    private final Map<String, Replica> replicas = new HashMap<>();
    private final Map<String, ReplicaChoice> choices = new HashMap<>();
    private final Set<String> opening = new HashSet<>();

    /// Whether a keyspace with a lower id than the current one has been dropped. It may have had
    /// the same name.
    private boolean afterDrop;

    private final ClusterSites sites;

    Survey(ClusterSites sites) {
      this.sites = sites;
    }

    private void add(KeyspaceDescriptor keyspace, List<ShardDescriptor> shards) {
      var name = keyspace.name();
      if (keyspace.closing() || keyspace.isHidden() || shards.isEmpty()) {
        places.put(name, new KeyspaceLocation.Closing());
      } else if (keyspace.isSharded()) {
        places.put(name, new KeyspaceLocation.Sharded(new ShardRouter(keyspace, shards)));
        for (var shard : shards) {
          var range = ShardRange.of(keyspace, shard);
          add(
              ShardName.of(name, shard.id()),
              shard,
              hosted -> new KeyspaceLocation.Part(hosted, range));
        }
      } else {
        add(name, shards.getFirst(), KeyspaceLocation.Here::new);
      }
    }

    private ReplicaChoice place(String name, ShardDescriptor shard) {
      var known = HostedKeyspaces.this.choices.get(name);
      var choice =
          known != null && known.shard() == shard.id()
              ? known
              : new ReplicaChoice(shard.id(), local.member());
      var site = sites.of(local.member());
      choice.place(
          shard.placement(),
          site.isEmpty()
              ? List.of()
              : shard.placement().stream().filter(id -> sites.of(id).equals(site)).toList());
      choices.put(name, choice);
      return choice;
    }

    private void add(
        String name, ShardDescriptor shard, Function<HostedShard, KeyspaceLocation> here) {
      var choice = place(name, shard);
      var hosted = local.find(shard.id());
      if (hosted != null) {
        var known = HostedKeyspaces.this.replicas.get(name);
        var replica =
            known != null && known.shard == hosted
                ? known
                : new Replica(
                    hosted,
                    new TokenKeyspace(
                        name, shard.keyspace(), afterDrop ? Instant.now() : Instant.MIN),
                    choice);
        replicas.put(name, replica);
        replica.placed = shard.placement().contains(local.member());
        replica.filling = shard.parent() != 0 && !hosted.stateMachine().tables().split().isFilled();
        // A replica without a vote may lack all data. A follower outside the placement may be
        // removed at any time, which would fail its open calls. A leader first transfers its
        // leadership.
        boolean serves =
            replica.votes && !replica.filling && (replica.placed || !replica.ledByOther);
        var others = serves ? List.<Long>of() : choice.members().stream().sorted().toList();
        if (replica.filling && others.isEmpty()) {
          opening.add(name);
          return;
        }
        places.put(
            name, others.isEmpty() ? here.apply(hosted) : new KeyspaceLocation.Elsewhere(others));
      } else if (shard.placement().contains(local.member())) {
        opening.add(name);
      } else {
        places.put(
            name,
            new KeyspaceLocation.Elsewhere(sites.nearestFirst(shard.placement(), local.member())));
      }
    }
  }

  /// Runs `task` as soon as this node follows `map`. Called on the loop.
  public void whenFollowed(ShardMap map, Runnable task) {
    if (map.version() <= version) {
      task.run();
    } else {
      waiting.add(new Waiting(map.version(), task));
    }
  }

  /// Runs `task` as soon as this node serves a keyspace of `map`, or passes its calls on. Called on
  /// the loop.
  public void whenServed(ShardMap map, String name, Runnable task) {
    whenFollowed(map, () -> whenOpen(name, task));
  }

  private void whenOpen(String name, Runnable task) {
    if (opening.contains(name)) {
      waiting.add(new Waiting(version, () -> whenOpen(name, task)));
      return;
    }
    switch (places.get(name)) {
      case KeyspaceLocation.Here(HostedShard shard) -> shard.whenReady(task);
      case KeyspaceLocation.Part(HostedShard shard, _) -> shard.whenReady(task);
      case KeyspaceLocation.Sharded(var router) ->
          whenAllOpen(
              router.all().stream().map(shard -> ShardName.of(name, shard.id())).iterator(), task);
      case null, default -> task.run();
    }
  }

  private void whenAllOpen(Iterator<String> shards, Runnable task) {
    if (shards.hasNext()) {
      whenOpen(shards.next(), () -> whenAllOpen(shards, task));
    } else {
      task.run();
    }
  }

  /// Returns the name that [#find] needs for the keyspace and shard of a call.
  ///
  /// @param shard the header that selects a shard, or null if the call has none
  public String name(String keyspace, @Nullable String shard) {
    var known = shard == null ? null : map.keyspace(keyspace);
    boolean only =
        known != null
            && !known.isSharded()
            && map.shardsOf(known.id()).stream()
                .anyMatch(each -> Long.toUnsignedString(each.id()).equals(shard));
    return only ? keyspace : ShardName.select(keyspace, shard);
  }

  /// Looks for a keyspace or a shard that this node does not know. Another node may just have
  /// created it.
  ///
  /// @param known runs when this node can serve or pass on the calls to the keyspace
  /// @param refused receives the error if there is no such keyspace, or this node is a witness
  public void search(String name, Runnable known, Consumer<ConcordException> refused) {
    if (witness) {
      refused.accept(new ConcordException(ErrorCode.NOT_SUPPORTED_FOR_WITNESS));
      return;
    }
    changes.map(
        Reply.from(
            map -> {
              var refusal = refusal(map, ShardName.parse(name));
              if (refusal == ErrorCode.KEYSPACE_NOT_FOUND) {
                refused.accept(notFound());
              } else if (refusal != null) {
                refused.accept(new ConcordException(refusal));
              } else {
                whenServed(map, name, known);
              }
            },
            refused));
  }

  /// A waiting or fenced cluster does not know the keyspaces of the primary, so it sends the client
  /// there. On the loop.
  private ConcordException notFound() {
    var state = local.defaultShard().stateMachine();
    var role = state.copies().pair().role();
    var elsewhere =
        role == PairRole.ALONE || role == PairRole.FENCED ? state.clusterRefusal() : null;
    return elsewhere == null ? new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND) : elsewhere;
  }

  private static @Nullable ErrorCode refusal(ShardMap map, ShardName name) {
    var keyspace = map.keyspace(name.keyspace());
    if (keyspace == null) {
      return ErrorCode.KEYSPACE_NOT_FOUND;
    } else if (keyspace.closing()) {
      return ErrorCode.KEYSPACE_CLOSING;
    } else if (name.shard() == null) {
      return null;
    }
    boolean known =
        keyspace.isSharded()
            && map.shardsOf(keyspace.id()).stream()
                .anyMatch(shard -> Long.toUnsignedString(shard.id()).equals(name.shard()));
    return known ? null : ErrorCode.SHARD_OF_OTHER_KEYSPACE;
  }

  /// The latest shard map of this node.
  public ShardMap map() {
    return map;
  }

  /// The replicas of these keyspaces on this member.
  public LocalShards local() {
    return local;
  }

  /// Changes these keyspaces, and reads their latest shard map.
  public KeyspaceChanges changes() {
    return changes;
  }

  /// The source of consistent cuts of these keyspaces.
  public ConsistentCuts cuts() {
    return cuts;
  }

  /// Returns null if this node knows no keyspace or shard of this name.
  public @Nullable KeyspaceLocation find(String name) {
    return places.get(name);
  }

  /// Returns the targets of the forwarded calls to a keyspace or shard. Internal.
  ///
  /// @param nodes the targets if it has just been dropped or split
  public ReplicaChoice choice(String name, List<Long> nodes) {
    var choice = choices.get(name);
    return choice == null ? ReplicaChoice.among(nodes) : choice;
  }

  /// The last leader of a keyspace or shard that this member has heard of, or 0 if there is none.
  public long leaderHint(String name) {
    var choice = choices.get(name);
    return choice == null ? 0 : choice.leader();
  }

  /// Returns the source of the leader's id as the replica here knows it, or null if there is no
  /// replica.
  public @Nullable LongSupplier localLeader(String name) {
    var replica = replicas.get(name);
    return replica == null ? null : replica.leader::get;
  }

  /// Returns the permissions in a keyspace, or null if this member has no copy of its roles. On the
  /// loop.
  public @Nullable KeyspaceRights rights(String name) {
    var keyspace = map.keyspace(name);
    if (keyspace == null) {
      return null;
    } else if (keyspace.isSharded()) {
      return local.defaultShard().access().rightsIn(name);
    }
    var shard = map.shardsOf(keyspace.id()).stream().findFirst().map(only -> local.find(only.id()));
    return shard.map(hosted -> hosted.access().rightsIn(AuthRole.OWN_KEYSPACE)).orElse(null);
  }

  /// Returns null if this node knows no keyspace of this name, or if it is being dropped.
  public @Nullable KeyspaceShards shards(String name) {
    var current = map;
    var keyspace = current.keyspace(name);
    return keyspace == null || keyspace.closing() || keyspace.isHidden()
        ? null
        : new KeyspaceShards(
            keyspace.id(), new ShardRouter(keyspace, current.shardsOf(keyspace.id())));
  }

  /// The descendants of a split shard that may have keys of `span`; none if it is not split.
  public List<ShardDescriptor> successors(long shard, Span span) {
    var current = map;
    var parent = parents.get(shard);
    var keyspace =
        parent == null || !current.wasDropped(shard) ? null : current.keyspace(parent.keyspace());
    return parent == null || keyspace == null
        ? List.of()
        : SplitPlans.successors(current, parent).stream()
            .filter(each -> ShardRange.of(keyspace, each).mayHave(span))
            .toList();
  }

  /// The present shards of the sharded keyspace `name`; `first` after its drop.
  public ShardRouter router(String name, ShardRouter first) {
    return places.get(name) instanceof KeyspaceLocation.Sharded(var now)
            && now.keyspace() == first.keyspace()
        ? now
        : first;
  }

  /// Returns the keyspace of the tokens that a replica issues and accepts.
  public TokenKeyspace tokensOf(String name, EtcdStore store) {
    var replica = replicas.get(name);
    // Another replica may have taken the name meanwhile. The stopped one accepts no token.
    return replica != null && replica.shard.equals(store)
        ? replica.tokens
        : new TokenKeyspace(name, TokenKeyspace.NO_ID, Instant.MAX);
  }

  /// Returns the id of a keyspace that this node knows.
  public int id(String name) {
    var keyspace = map.keyspace(name);
    if (keyspace == null) {
      throw new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND);
    }
    return keyspace.id();
  }

  /// Returns the name of a keyspace; its number if it has been dropped.
  public String name(int id) {
    var keyspace = map.keyspace(id);
    return keyspace == null ? Integer.toString(id) : keyspace.name();
  }

  /// The number of replicas on this node.
  public int replicas() {
    return replicas.size();
  }

  /// The number of replicas that this node still opens.
  public int opening() {
    return opening.size();
  }

  /// Whether this node has a replica of the keyspace and knows no leader of it. In a sharded
  /// keyspace, one such shard is enough.
  public boolean isLeaderless(String name) {
    if (places.get(name) instanceof KeyspaceLocation.Sharded(var router)) {
      return router.all().stream().anyMatch(shard -> isLeaderless(ShardName.of(name, shard.id())));
    }
    var replica = replicas.get(name);
    return replica != null && replica.leader.get() == 0;
  }

  /// The number of replicas on this node that know no leader.
  public int leaderless() {
    return (int) replicas.values().stream().filter(replica -> replica.leader.get() == 0).count();
  }

  /// Whether each replica on this node leads, or follows a leader without a stall.
  public boolean allFollow() {
    return replicas.values().stream().allMatch(replica -> replica.follows);
  }

  /// Names the keyspaces whose replicas here know no leader, or is empty if all know one. Clients
  /// read it without a login, so it only counts the replicas if the cluster has authentication.
  public String remark() {
    if (clusterHasUsers) {
      int count = leaderless();
      return count == 0 ? "" : "replicas without a leader: " + count;
    }
    var names =
        replicas.entrySet().stream()
            .filter(each -> each.getValue().leader.get() == 0)
            .map(Map.Entry::getKey)
            .sorted()
            .limit(MAX_NAMES)
            .toList();
    return names.isEmpty() ? "" : "keyspaces without a leader: " + String.join(", ", names);
  }

  @Override
  public void collect(MetricSamples out) {
    out.gauge(
        "concordkv_node_replicas",
        "Replicas of keyspaces on this member, without the default one.",
        replicas());
    out.gauge(
        "concordkv_node_opening_replicas", "Replicas that this member still opens.", opening());
    out.gauge(
        "concordkv_node_leaderless_shards",
        "Replicas of keyspaces that know no leader.",
        leaderless());
  }
}
