package io.concordkv.node.control;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.env.Env;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.cluster.Declaration;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.KeyspaceSettings;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapDraft;
import io.concordkv.node.cluster.ShardMapUpdate;
import io.concordkv.node.cluster.SitePolicy;
import io.concordkv.node.command.EnableShardGrowth;
import io.concordkv.node.journal.JournalReader;
import io.concordkv.node.members.FeatureLevels;
import io.concordkv.node.placement.PlacementNode;
import io.concordkv.node.placement.PlacementRules;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.node.transaction.TransactionDriver;
import java.time.Duration;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/// Creates, alters and drops keyspaces. Any thread may call it.
///
/// Each change is computed from the current shard map and takes effect only if the map is still the
/// same. Otherwise the change is computed again from the new map.
public final class KeyspaceChanges {
  /// Time in which a running backup notices a change of the shard map, and reads all shards.
  private static final Duration LAST_READ = Duration.ofSeconds(2);

  private final Env env;
  private final ControlledShards shards;
  private final FeatureLevels levels;
  private final LoadSurvey survey;
  private final ShardMapChanges changes;
  private final KeyspaceRemoval removal;

  /// Checks each [#change]. It returns the update to apply, or throws.
  private final BiFunction<ShardMap, ShardMapUpdate, ShardMapUpdate> guard;

  KeyspaceChanges(
      Env env,
      ControlledShards shards,
      FeatureLevels levels,
      LoadSurvey survey,
      TransactionDriver transactions,
      BiFunction<ShardMap, ShardMapUpdate, ShardMapUpdate> guard) {
    this.guard = guard;
    removal = new KeyspaceRemoval(env, this, survey, transactions);
    this.levels = levels;
    this.survey = survey;
    this.env = env;
    this.shards = shards;
    changes = new ShardMapChanges(env, shards);
  }

  /// The shard map with all changes that were acknowledged before the call.
  public void map(Reply<ShardMap> reply) {
    env.loop().post(() -> shards.await(reply, () -> reply.done(shards.cluster().shardMap())));
  }

  /// Creates an etcd keyspace. The reply has the map that contains it.
  public void create(String name, KeyspaceSettings settings, Reply<ShardMap> reply) {
    create(
        settings,
        map -> map.create(name, settings, founders(map, settings.replicas(), 1).getFirst()),
        reply);
  }

  /// Creates a keyspace that is sharded by hash. The reply has the map that contains it.
  public void create(
      String name,
      KeyspaceSettings settings,
      Partitioning partitioning,
      int shards,
      Reply<ShardMap> reply) {
    create(
        settings,
        map ->
            map.create(
                name, settings, newest(partitioning), founders(map, settings.replicas(), shards)),
        reply);
  }

  /// Creates a sharded keyspace with one order of revisions. Only tests may call it: no format
  /// version has its rows, and copies and backups do not know its sequencer.
  public void createOrdered(
      String name,
      KeyspaceSettings settings,
      Partitioning partitioning,
      int shards,
      Reply<ShardMap> reply) {
    create(
        settings,
        map -> {
          var nodes = founders(map, settings.replicas(), shards + 1);
          var creation = map.create(name, settings, newest(partitioning), nodes.subList(0, shards));
          return map.withSequencer(creation, nodes.getLast());
        },
        reply);
  }

  /// Creates a keyspace together with its first declaration.
  ///
  /// @param shards the number of shards, which the tags of the keys select, or 0 for an etcd
  ///   keyspace
  public void createDeclared(
      String name,
      KeyspaceSettings settings,
      int shards,
      Declaration declaration,
      Reply<ShardMap> reply) {
    var byTag = Partitioning.hashed(KeyspaceDescriptor.HashInput.TAG, 0);
    create(
        settings,
        map -> {
          var nodes = founders(map, settings.replicas(), Math.max(1, shards));
          var creation =
              shards == 0
                  ? map.create(name, settings, nodes.getFirst())
                  : map.create(name, settings, byTag, nodes);
          return map.declarations().putInNew(creation, name, declaration::in);
        },
        reply);
  }

  /// Creates a keyspace whose replicas follow `policy` from the start.
  ///
  /// @param shards the number of shards, or 0 for an etcd keyspace, which ignores `partitioning`
  public void create(
      String name,
      KeyspaceSettings settings,
      Partitioning partitioning,
      int shards,
      SitePolicy policy,
      Reply<ShardMap> reply) {
    create(
        settings,
        map -> {
          var located = map.sites().put(new ShardMapDraft(map).nextKeyspace(), policy);
          var founders = founders(map, settings.replicas(), Math.max(1, shards), policy);
          var creation =
              shards == 0
                  ? map.create(name, settings, founders.getFirst())
                  : map.create(name, settings, newest(partitioning), founders);

          return creation.and(located.rows());
        },
        reply);
  }

  private Partitioning newest(Partitioning wanted) {
    boolean known = levels.isFinalized(ClusterFeature.RESULT_ARCHIVE) || levels.isFounding();
    return known && wanted.hash() ? wanted.placingKeys() : wanted;
  }

  /// Changes the datacenters of a keyspace. Its replicas and leaders follow.
  public void locate(String name, UnaryOperator<SitePolicy> policy, Reply<ShardMap> reply) {
    change(
        map -> {
          int id = find(map, name).id();
          return map.sites().put(id, policy.apply(map.sites().policy(id)));
        },
        reply);
  }

  /// A keyspace with transactions and fewer copies than members is ranked, so that it rarely
  /// decides the commits of other keyspaces.
  private void create(
      KeyspaceSettings settings,
      Function<ShardMap, ShardMapUpdate> creation,
      Reply<ShardMap> reply) {
    change(
        map -> {
          var update = creation.apply(map);
          boolean fewer = settings.replicas() > 0 && settings.replicas() < survey.voters().size();
          return settings.transactions() && fewer ? ShardMap.ranked(update) : update;
        },
        reply);
  }

  /// Changes the settings of a keyspace, and places its replicas on the present members.
  public void alter(String name, UnaryOperator<KeyspaceSettings> settings, Reply<ShardMap> reply) {
    change(
        map -> {
          var keyspace = find(map, name);
          var altered = keyspace.with(settings.apply(keyspace.settings()));
          int replicas = altered.settings().replicas();
          if (keyspace.id() == KeyspaceDescriptor.DEFAULT.id() && replicas == 0) {
            return map.put(altered);
          }
          var rules = rules(map);
          return map.put(
              altered,
              shards(map, keyspace).stream()
                  .map(shard -> shard.placedOn(rules.place(altered, shard)))
                  .toList());
        },
        reply);
  }

  /// Stores the flag [KeyspaceSettings#closed] of a tenant. Its replicas stay where they are.
  public void markClosed(String name, Reply<ShardMap> reply) {
    change(
        map -> {
          var keyspace = find(map, name);
          return map.put(keyspace.with(keyspace.settings().withClosed(true)));
        },
        reply);
  }

  /// The placement on the present members. The leader corrects it if one of them is silent.
  private PlacementRules rules(ShardMap map) {
    var nodes =
        survey.voters().stream().map(node -> PlacementNode.of(map, node, false, true)).toList();
    return new PlacementRules(map, nodes, _ -> List.of(), survey.capacity()::maxReplicas);
  }

  /// The Raft groups of a keyspace beside the default one, whose shard all members have.
  private static List<ShardDescriptor> shards(ShardMap map, KeyspaceDescriptor keyspace) {
    var shards = map.groupsOf(keyspace.id());
    if (shards.isEmpty() || shards.getFirst().id() == ShardMap.DEFAULT_SHARD) {
      throw new ConcordException(ErrorCode.DEFAULT_KEYSPACE);
    }
    return shards;
  }

  /// Chooses the nodes with a replica of a keyspace. The replicas move one at a time. The choice
  /// holds until one of the nodes leaves or is lost.
  public void place(String name, List<Long> nodes, Reply<ShardMap> reply) {
    change(
        map -> {
          var members = survey.voters();
          if (nodes.isEmpty() || !members.containsAll(nodes)) {
            throw new ConcordException(ErrorCode.MEMBER_NOT_FOUND);
          }
          if (nodes.stream().anyMatch(node -> map.node(node).draining())) {
            throw new ConcordException(ErrorCode.MEMBER_DRAINING);
          }
          var keyspace = find(map, name);
          map.sites().requireAllowed(keyspace.id(), nodes);
          var chosen = nodes.stream().distinct().sorted().toList();
          return map.put(
              keyspace.with(keyspace.settings().pinnedTo(chosen.size())),
              shards(map, keyspace).stream().map(shard -> shard.placedOn(chosen)).toList());
        },
        reply);
  }

  /// Deletes a keyspace with all its data. First all nodes refuse its calls.
  ///
  /// Fails with `KEYSPACE_HAS_COMMITS` or `KEYSPACE_IN_DOUBT` while other keyspaces may need the
  /// outcome of a transaction from it. It then stays closed, and is deleted when they have it.
  public void drop(String name, Reply<ShardMap> reply) {
    removal.drop(name, false, Reply.from(dropped -> reply.done(dropped.map()), reply::failed));
  }

  /// Drops a keyspace, even if outcomes of transactions are lost with it.
  public void dropByForce(String name, Reply<ForcedDrop> reply) {
    removal.drop(name, true, reply);
  }

  /// Runs `task` on the loop when sharded keyspaces may have permissions, leases and splits.
  public void whenGrowthEnabled(Runnable task, Consumer<ConcordException> failed) {
    env.loop()
        .post(() -> {
          if (shards.cluster().tables().uses(ClusterFeature.GROWING_SHARDS)) {
            task.run();
          } else {
            shards.submit(new EnableShardGrowth(), task, failed);
          }
        });
  }

  /// Whether no role has a permission in a closing keyspace. Otherwise it revokes them, so that
  /// they do not apply to the next keyspace with this name. On the loop.
  boolean ensureNoPermissions(KeyspaceDescriptor keyspace) {
    boolean granted =
        keyspace.equals(shards.cluster().shardMap().keyspace(keyspace.id()))
            && shards.cluster().auth().hasPermissionsIn(keyspace.name());
    if (granted) {
      shards.changeUsers(new AuthChange.RevokeAllIn(keyspace.name()));
    }
    return !granted;
  }

  /// Whether a running backup may still lack the writes from before `nanos`, at which the shard map
  /// had changed. The end of a shard waits for it.
  public boolean awaitsBackups(long nanos) {
    return env.clock().nanos() - nanos <= LAST_READ.toNanos()
        && shards.cluster().copies().readers().keySet().stream()
            .anyMatch(name -> !name.equals(JournalReader.STANDBY));
  }

  KeyspaceRemoval removal() {
    return removal;
  }

  static KeyspaceDescriptor find(ShardMap map, String name) {
    var keyspace = map.keyspace(name);
    if (keyspace == null) {
      throw new ConcordException(ErrorCode.KEYSPACE_NOT_FOUND);
    }
    return keyspace;
  }

  /// The nodes of new shards. While all members are drained, these are all members.
  public List<List<Long>> founders(ShardMap map, int replicas, int shards) {
    return founders(map, replicas, shards, SitePolicy.NONE);
  }

  /// The same within the datacenters of `policy`. Fails if they have no member.
  public List<List<Long>> founders(ShardMap map, int replicas, int shards, SitePolicy policy) {
    var allowed =
        survey.voters().stream().filter(node -> policy.allows(map.sites().of(node))).toList();
    if (allowed.isEmpty()) {
      throw new ConcordException(ErrorCode.MEMBER_NOT_FOUND);
    }
    return rules(map).within(policy).found(shards, replicas).stream()
        .map(chosen -> chosen.isEmpty() ? allowed : chosen)
        .toList();
  }

  /// Applies the update that `edit` computes from the current map. `edit` throws a
  /// [ConcordException] to refuse the change.
  public void change(Function<ShardMap, ShardMapUpdate> edit, Reply<ShardMap> reply) {
    changeUnguarded(map -> guard.apply(map, edit.apply(map)), reply);
  }

  /// Applies the update that `edit` computes, without the guard. It is for the restore or standby
  /// copy that the guard protects.
  public void changeUnguarded(Function<ShardMap, ShardMapUpdate> edit, Reply<ShardMap> reply) {
    env.loop()
        .post(() -> changes.add(map -> survey.capacity().checked(map, edit.apply(map)), reply));
  }

  /// The gate for upgrades.
  public FeatureLevels levels() {
    return levels;
  }
}
