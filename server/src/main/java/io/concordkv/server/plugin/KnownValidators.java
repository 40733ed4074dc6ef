package io.concordkv.server.plugin;

import com.google.protobuf.InvalidProtocolBufferException;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.keyspace.KeyspaceSelector;
import io.concordkv.node.LocalShards;
import io.concordkv.node.api.Reply;
import io.concordkv.node.cluster.Declaration;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.control.KeyspaceChanges;
import io.concordkv.plugin.host.PluginDirectory;
import io.concordkv.plugin.threads.PluginThreads;
import io.concordkv.proto.v1.ValidatorDefinition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;

/// The validators in the shard map of this member. Any thread may call it.
///
/// After a start or a time without a leader, the map may lack validators that the others know. So
/// writes then wait until the member has read the latest map.
///
/// A keyspace without validators must work without a quorum of `default`. So a member that hears no
/// such quorum trusts its map in this, and a keyspace gets its first validator only with all
/// members ([ValidatorService]).
public final class KnownValidators {
  /// For each plugin in each keyspace.
  private static final int THREADS =
      Math.clamp(Runtime.getRuntime().availableProcessors() / 2, 2, 8);

  private final LocalShards shards;
  private final KeyspaceChanges changes;
  private final BooleanSupplier hearsCluster;
  private final MemoryBudget memory;
  private final PluginDirectory plugins;
  private final ReadyValidators ready;
  private volatile Map<String, List<DeclaredValidator>> byKeyspace = Map.of();
  private volatile ShardMap map = ShardMap.EMPTY;
  private volatile boolean current;

  // Only the loop uses these fields.
  private Map<Declaration, DeclaredValidator> declared = Map.of();
  private final Map<PluginUse, PluginThreads> threads = new HashMap<>();
  private boolean hasLeader;

  private record PluginUse(String keyspace, String plugin) {}

  /// @param hearsCluster whether this member hears the leader or a majority; called on the loop
  public KnownValidators(
      LocalShards shards,
      KeyspaceChanges changes,
      BooleanSupplier hearsCluster,
      MemoryBudget memory,
      PluginDirectory plugins) {
    this.shards = shards;
    this.changes = changes;
    this.hearsCluster = hearsCluster;
    this.memory = memory;
    this.plugins = plugins;
    ready = new ReadyValidators(memory);
    shards.observeMap(this::follow);
    shards.defaultShard().observeLeader(this::followLeader);
  }

  private void followLeader(boolean known) {
    if (known && !hasLeader) {
      changes.map(Reply.from(this::followLatest, _ -> {}));
    }
    hasLeader = known;
    if (!known) {
      current = false;
    }
  }

  private void followLatest(ShardMap latest) {
    follow(latest);
    current = hasLeader;
  }

  private void follow(ShardMap next) {
    if (next.version() <= map.version()) {
      return;
    }
    var all = new HashMap<Declaration, DeclaredValidator>();
    var named = new HashMap<String, List<DeclaredValidator>>();
    for (var each : next.declarations().all(Declaration.Kind.VALIDATOR)) {
      var keyspace = Objects.requireNonNull(next.keyspace(each.keyspace())).name();
      var validator =
          Objects.requireNonNullElseGet(
              declared.get(each), () -> create(keyspace, definition(each)));
      all.put(each, validator);
      named.computeIfAbsent(keyspace, _ -> new ArrayList<>()).add(validator);
    }
    byKeyspace = named;
    map = next;
    declared.forEach((each, validator) -> {
      if (!all.containsKey(each)) {
        validator.close();
      }
    });
    declared = all;
    threads.keySet().removeIf(use -> next.keyspace(use.keyspace) == null);
  }

  /// An unreadable one covers all keys and has no plugin, so it refuses all values until it is
  /// dropped.
  private static ValidatorDefinition definition(Declaration declaration) {
    try {
      return ValidatorDefinition.parseFrom(declaration.message().toArray());
    } catch (InvalidProtocolBufferException e) {
      return ValidatorDefinition.newBuilder().setName(declaration.name()).build();
    }
  }

  private DeclaredValidator create(String keyspace, ValidatorDefinition definition) {
    return create(
        new PluginUse(keyspace, definition.getPlugin()), definition.getPlugin(), definition);
  }

  /// Returns a validator that no write uses. All such trials in a keyspace share their threads. On
  /// the loop.
  DeclaredValidator trial(String keyspace, ValidatorDefinition definition) {
    return create(new PluginUse(keyspace, "/"), "trial", definition);
  }

  private DeclaredValidator create(PluginUse use, String label, ValidatorDefinition definition) {
    var own = threads.computeIfAbsent(use, _ -> new PluginThreads(label, THREADS));
    return new DeclaredValidator(definition, use.keyspace, plugins, own, memory, ready);
  }

  /// Whether all writes may skip the validation.
  boolean isUnused() {
    return current && byKeyspace.isEmpty();
  }

  List<DeclaredValidator> of(String keyspace) {
    return byKeyspace.getOrDefault(keyspace, List.of());
  }

  ShardMap map() {
    return map;
  }

  /// Runs `next` when this member knows the validators for a write to `keyspaces`.
  void whenKnown(Collection<String> keyspaces, UnaryCall<?> call, Runnable next) {
    if (current
        && keyspaces.stream()
            .allMatch(
                name -> name.equals(KeyspaceSelector.DEFAULT) || map.keyspace(name) != null)) {
      call.attempt(next);
      return;
    }
    shards
        .loop()
        .post(() -> {
          if (!hearsCluster.getAsBoolean() && keyspaces.stream().allMatch(this::hasNone)) {
            call.attempt(next);
          } else {
            refresh(call, next);
          }
        });
  }

  /// Whether the local map shows a keyspace other than `default` without validators. On the loop.
  private boolean hasNone(String keyspace) {
    return !keyspace.equals(KeyspaceSelector.DEFAULT)
        && shards.defaultShard().hasAppliedCommits()
        && map.keyspace(keyspace) != null
        && of(keyspace).isEmpty();
  }

  /// Runs `next` on the loop, after all changes of validators that were acknowledged before.
  void refresh(UnaryCall<?> call, Runnable next) {
    changes.map(
        call.handle(latest -> {
          followLatest(latest);
          call.attempt(next);
        }));
  }
}
