package io.concordkv.node.cluster;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.ShardMapFormat.Head;
import io.concordkv.node.cluster.ShardMapFormat.RowKey;
import io.concordkv.node.cluster.ShardMapUpdate.Row;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// An immutable copy of the table of all keyspaces, shards and node labels. Any thread may read it.
///
/// A change has three steps:
/// 1. A method such as [#create] computes a [ShardMapUpdate] from a copy.
/// 2. The update travels through the log of shard 1.
/// 3. Every node computes the next copy with [#with], or refuses the update with the same error.
///
/// Invariants:
/// - Each accepted update increments the version.
/// - No id of a keyspace or shard is used again.
/// - The default keyspace and its shard always exist, even without rows.
public final class ShardMap {
  /// The shard of the default keyspace. It holds the shard map, and its members are the nodes of
  /// the cluster.
  public static final long DEFAULT_SHARD = 1;

  /// The map of a cluster that never had another keyspace.
  public static final ShardMap EMPTY = new ShardMap(new Head(0, 2, 2), new ShardMapIndex());

  private final Head head;

  /// Never changed after the constructor.
  private final ShardMapIndex index;

  private ShardMap(Head head, ShardMapIndex index) {
    this.head = head;
    this.index = index;
  }

  /// The map in stored rows, in any order.
  public static ShardMap of(Collection<Row> rows) {
    return EMPTY.changed(rows, null);
  }

  /// The prefix of the keys of all rows.
  public static Bytes keyPrefix() {
    return ShardMapFormat.prefix();
  }

  /// The content of a stored row, for tools that print a store.
  public static String describe(Row row) {
    boolean deleted = row.value().isEmpty();
    return switch (ShardMapFormat.key(row.key())) {
      case RowKey.OfHead() -> deleted ? "head" : ShardMapFormat.head(row.value()).toString();
      case RowKey.OfDeclaration key ->
          deleted ? key.toString() : Declaration.read(key, row.value()).toString();
      case RowKey.OfKeyspace(var id) ->
          deleted ? "keyspace " + id : ShardMapFormat.keyspace(id, row.value()).toString();
      case RowKey.OfShard(var id) ->
          deleted ? "shard " + id : ShardMapFormat.shard(id, row.value()).toString();
      case RowKey.OfSite key -> SiteRows.describe(key, row.value());
      case RowKey.OfNode(var id) ->
          deleted ? "node " + id : ShardMapFormat.node(id, row.value()).toString();
    };
  }

  /// The version of the map, or 0 if no keyspace was ever created or altered.
  public long version() {
    return head.version();
  }

  /// Whether a keyspace takes part in transactions over several keyspaces.
  public boolean hasTransactions() {
    return index.hasTransactions();
  }

  /// Whether a keyspace is [closed][KeyspaceSettings#closed].
  public boolean hasClosedKeyspaces() {
    return index.hasClosedKeyspaces();
  }

  /// Whether a keyspace is closed or ranked. Its row is stored by format 3 or later.
  public boolean hasClosedOrRankedKeyspaces() {
    return index.hasClosedKeyspaces() || index.hasRankedKeyspaces();
  }

  /// Whether a keyspace has its own retention or placement of idempotency keys.
  public boolean hasRetentions() {
    return index.hasRetentions();
  }

  /// Whether a keyspace has a [RateLimit].
  public boolean hasRateLimits() {
    return index.hasRateLimits();
  }

  /// The indexes and other declarations of the keyspaces.
  public Declarations declarations() {
    return new Declarations(this, index.declarations);
  }

  /// The certificates of tenants.
  public CertificateBindings bindings() {
    return new CertificateBindings(this);
  }

  /// All keyspaces, in order of id.
  public Collection<KeyspaceDescriptor> keyspaces() {
    return Collections.unmodifiableCollection(index.keyspaces.values());
  }

  public @Nullable KeyspaceDescriptor keyspace(String name) {
    return index.byName.get(name);
  }

  public @Nullable KeyspaceDescriptor keyspace(int id) {
    return index.keyspaces.get(id);
  }

  /// The shards that have replicas but no keys yet, in order of id. Only [#shard] also finds them.
  public Collection<ShardDescriptor> reserved() {
    return Collections.unmodifiableCollection(index.reserved.values());
  }

  /// All shards and the groups of all sequencers, in order of id.
  public Collection<ShardDescriptor> shards() {
    return Collections.unmodifiableCollection(index.shards.values());
  }

  public @Nullable ShardDescriptor shard(long id) {
    var shard = index.shards.get(id);
    return shard == null ? index.reserved.get(id) : shard;
  }

  /// The shards of a keyspace, in order of id. An etcd keyspace has one.
  public List<ShardDescriptor> shardsOf(int keyspace) {
    return index.byKeyspace.getOrDefault(keyspace, List.of());
  }

  /// The group of a keyspace's sequencer, or null if each of its shards has revisions of its own.
  public @Nullable ShardDescriptor sequencerOf(int keyspace) {
    var id = index.sequencers.get(keyspace);
    return id == null ? null : index.shards.get(id);
  }

  /// The shards of a keyspace, and the group of its sequencer if it has one.
  public List<ShardDescriptor> groupsOf(int keyspace) {
    return Stream.concat(shardsOf(keyspace).stream(), Stream.ofNullable(sequencerOf(keyspace)))
        .toList();
  }

  /// Whether the shard existed once and exists no more. False for shards that this copy is too old
  /// to know.
  public boolean wasDropped(long shard) {
    return shard < head.nextShard() && shard(shard) == null;
  }

  /// Whether the keyspace of the shard is being dropped.
  public boolean isClosing(long shard) {
    var descriptor = shard(shard);
    var keyspace = descriptor == null ? null : keyspace(descriptor.keyspace());
    return keyspace != null && keyspace.closing();
  }

  /// The name of the keyspace of a shard, for messages. Of an unknown shard, a description.
  public String nameOfShard(long shard) {
    var descriptor = shard(shard);
    var keyspace = descriptor == null ? null : keyspace(descriptor.keyspace());
    if (keyspace == null) {
      return (wasDropped(shard) ? "the dropped shard " : "shard ") + shard;
    }
    return keyspace.name();
  }

  /// The id of the next new shard. Ids only grow.
  public long nextShard() {
    return head.nextShard();
  }

  /// Whether a keyspace other than `default` exists or has been dropped. Unfinished copies do not
  /// count.
  public boolean hasHadKeyspaces() {
    long copies = keyspaces().stream().filter(each -> each.isHidden() && !each.closing()).count();
    return head.nextKeyspace() - copies > EMPTY.head.nextKeyspace();
  }

  public ClusterSites sites() {
    return new ClusterSites(this, index.sites);
  }

  /// The nodes with labels, in order of id.
  public Collection<NodeDescriptor> nodes() {
    return Collections.unmodifiableCollection(index.nodes.values());
  }

  /// The labels and the state of a node, which may have no row.
  public NodeDescriptor node(long id) {
    var known = index.nodes.get(id);
    return known == null ? new NodeDescriptor(id, List.of(), false, false) : known;
  }

  /// Creates an etcd keyspace with one shard on `founders`. Fails if the name is invalid or taken.
  public ShardMapUpdate create(String name, KeyspaceSettings settings, List<Long> founders) {
    checkNew(name);
    int id = head.nextKeyspace();
    var keyspace =
        new KeyspaceDescriptor(
            id,
            name,
            KeyspaceDescriptor.Kind.ETCD,
            KeyspaceDescriptor.Partitioning.WHOLE,
            settings,
            false,
            false,
            false);
    return update(
        ShardMapFormat.row(keyspace),
        ShardMapFormat.row(ShardDescriptor.whole(head.nextShard(), id, founders)));
  }

  /// Creates a keyspace that is sharded by hash, with shards of equal numbers of buckets. Fails if
  /// the name is invalid or taken.
  ///
  /// @param founders the nodes of each shard
  public ShardMapUpdate create(
      String name,
      KeyspaceSettings settings,
      Partitioning partitioning,
      List<List<Long>> founders) {
    checkNew(name);
    int id = head.nextKeyspace();
    var rows = new ArrayList<Row>(founders.size() + 1);
    rows.add(
        ShardMapFormat.row(
            new KeyspaceDescriptor(
                id,
                name,
                KeyspaceDescriptor.Kind.SHARDED,
                partitioning,
                settings,
                false,
                false,
                false)));
    var points = HashBuckets.splitPoints(founders.size());
    for (int i = 0; i < founders.size(); i++) {
      var from = i == 0 ? Bytes.EMPTY : points.get(i - 1);
      var to = i == points.size() ? Bytes.EMPTY : points.get(i);
      rows.add(
          ShardMapFormat.row(
              ShardDescriptor.part(head.nextShard() + i, id, from, to, founders.get(i))));
    }
    return new ShardMapUpdate(version(), rows);
  }

  /// Gives the sharded keyspace that `creation` creates a sequencer on `founders`.
  public ShardMapUpdate withSequencer(ShardMapUpdate creation, List<Long> founders) {
    var group =
        ShardDescriptor.sequencer(with(creation).nextShard(), head.nextKeyspace(), founders);
    return creation.and(List.of(ShardMapFormat.row(group)));
  }

  /// Makes the keyspace that `creation` creates a ranked one.
  public static ShardMapUpdate ranked(ShardMapUpdate creation) {
    var rows =
        creation.rows().stream()
            .map(row ->
                ShardMapFormat.key(row.key()) instanceof RowKey.OfKeyspace(var id)
                    ? ShardMapFormat.row(ShardMapFormat.keyspace(id, row.value()).rank())
                    : row)
            .toList();
    return new ShardMapUpdate(creation.ifVersion(), rows);
  }

  private void checkNew(String name) {
    if (!KeyspaceDescriptor.isValidName(name)) {
      throw new ConcordException(ErrorCode.BAD_KEYSPACE_NAME);
    }
    if (index.byName.containsKey(name)) {
      throw new ConcordException(ErrorCode.KEYSPACE_EXISTS);
    }
  }

  /// Replaces the row of a keyspace.
  public ShardMapUpdate put(KeyspaceDescriptor keyspace) {
    return update(ShardMapFormat.row(keyspace));
  }

  /// Replaces the row of a shard.
  public ShardMapUpdate put(ShardDescriptor shard) {
    return update(ShardMapFormat.row(shard));
  }

  /// Replaces the rows of a keyspace and of its shards.
  public ShardMapUpdate put(KeyspaceDescriptor keyspace, List<ShardDescriptor> shards) {
    var rows = new ArrayList<Row>(shards.size() + 1);
    rows.add(ShardMapFormat.row(keyspace));
    shards.forEach(shard -> rows.add(ShardMapFormat.row(shard)));
    return new ShardMapUpdate(version(), rows);
  }

  /// Moves shards to other nodes, by shard. If a user had chosen the nodes of a keyspace, this
  /// choice ends.
  public ShardMapUpdate place(SortedMap<Long, List<Long>> placements) {
    var rows = new ArrayList<Row>();
    // A second row of a keyspace would be refused like a second keyspace with its name.
    var unpinned = new TreeSet<Integer>();
    placements.forEach((id, placement) -> {
      var shard = index.shards.get(id);
      var keyspace = shard == null ? null : index.keyspaces.get(shard.keyspace());
      if (shard != null && keyspace != null) {
        rows.add(ShardMapFormat.row(shard.placedOn(placement)));
        var settings = keyspace.settings();
        if (settings.pinned() && unpinned.add(keyspace.id())) {
          rows.add(ShardMapFormat.row(keyspace.with(settings.withReplicas(settings.replicas()))));
        }
      }
    });
    return new ShardMapUpdate(version(), rows);
  }

  /// Deletes the row of a node that has left the cluster.
  public ShardMapUpdate forget(NodeDescriptor node) {
    return update(new Row(ShardMapFormat.nodeKey(node.id()), Bytes.EMPTY));
  }

  /// Replaces the row of a node.
  public ShardMapUpdate put(NodeDescriptor node) {
    return update(ShardMapFormat.row(node));
  }

  /// Deletes a keyspace with its shards and declarations.
  public ShardMapUpdate drop(KeyspaceDescriptor keyspace) {
    if (keyspace.id() == KeyspaceDescriptor.DEFAULT.id()) {
      throw new ConcordException(ErrorCode.DEFAULT_KEYSPACE);
    }
    var rows = new ArrayList<Row>();
    rows.add(new Row(ShardMapFormat.keyspaceKey(keyspace.id()), Bytes.EMPTY));
    rows.addAll(sites().change(keyspace.id(), SitePolicy.NONE));
    declarations().of(keyspace.id()).forEach(each -> rows.add(each.deletion()));
    Stream.concat(groupsOf(keyspace.id()).stream(), reserved().stream())
        .filter(shard -> shard.keyspace() == keyspace.id())
        .forEach(shard -> rows.add(new Row(ShardMapFormat.shardKey(shard.id()), Bytes.EMPTY)));
    return new ShardMapUpdate(version(), rows);
  }

  private ShardMapUpdate update(Row... rows) {
    return new ShardMapUpdate(version(), List.of(rows));
  }

  /// The reason why `update` cannot be applied to this map; null if it can. All replicas must
  /// decide alike, so these rules never change.
  public @Nullable ErrorCode refusal(ShardMapUpdate update) {
    if (update.ifVersion() != version()) {
      return ErrorCode.SHARD_MAP_CHANGED;
    }
    var names = new TreeSet<String>();
    try {
      for (var row : update.rows()) {
        var refused =
            refusal(ShardMapFormat.key(row.key()), row.value(), update.rows().size(), names);
        if (refused != null) {
          return refused;
        }
      }
      return null;
    } catch (CorruptionError _) {
      return ErrorCode.BAD_SHARD_MAP;
    }
  }

  /// @param rows the number of rows in the update, which limits the number of new ids
  /// @param names the names of the keyspaces in the update
  private @Nullable ErrorCode refusal(RowKey key, Bytes value, int rows, Set<String> names) {
    boolean deletes = value.isEmpty();
    return switch (key) {
      case RowKey.OfHead() -> ErrorCode.BAD_SHARD_MAP;
      case RowKey.OfDeclaration declared -> {
        if (!deletes) {
          var _ = Declaration.read(declared, value);
        }
        yield null;
      }
      case RowKey.OfKeyspace(var id) -> {
        if (!index.keyspaces.containsKey(id)
            && (deletes || !isNext(id, head.nextKeyspace(), rows))) {
          yield ErrorCode.BAD_SHARD_MAP;
        } else if (deletes) {
          yield id == KeyspaceDescriptor.DEFAULT.id() ? ErrorCode.DEFAULT_KEYSPACE : null;
        }
        var name = ShardMapFormat.keyspace(id, value).name();
        var other = index.byName.get(name);
        boolean taken = !names.add(name) || (other != null && other.id() != id);
        yield taken ? ErrorCode.KEYSPACE_EXISTS : null;
      }
      case RowKey.OfShard(var id) -> {
        if (!deletes) {
          var _ = ShardMapFormat.shard(id, value);
        }
        boolean known = shard(id) != null && id != DEFAULT_SHARD;
        yield known || (!deletes && isNext(id, head.nextShard(), rows))
            ? null
            : ErrorCode.BAD_SHARD_MAP;
      }
      case RowKey.OfSite site -> SiteRows.refusal(site, value);
      case RowKey.OfNode(var id) -> {
        if (!deletes) {
          var _ = ShardMapFormat.node(id, value);
        }
        yield null;
      }
    };
  }

  private static boolean isNext(long id, long next, int rows) {
    return id >= next && id - next < rows;
  }

  /// The nodes that `update` adds to the placement of a shard. None if it has a [#refusal] because
  /// of a malformed row.
  public Set<Long> newlyPlaced(ShardMapUpdate update) {
    var nodes = new TreeSet<Long>();
    try {
      for (var row : update.rows()) {
        if (ShardMapFormat.key(row.key()) instanceof RowKey.OfShard(var id)
            && !row.value().isEmpty()) {
          var before = shard(id);
          ShardMapFormat.shard(id, row.value()).placement().stream()
              .filter(node -> before == null || !before.placement().contains(node))
              .forEach(nodes::add);
        }
      }
    } catch (CorruptionError _) {
      nodes.clear();
    }
    return nodes;
  }

  /// The map after `update`, which has no [#refusal].
  public ShardMap with(ShardMapUpdate update) {
    return changed(update.rows(), version() + 1);
  }

  /// The first row, which every update changes.
  public Row head() {
    return ShardMapFormat.row(head);
  }

  /// @param version the version of the new map, or null to take it from the rows
  private ShardMap changed(Collection<Row> changes, @Nullable Long version) {
    var next = head;
    var nextIndex = new ShardMapIndex(index);
    var changed = new ArrayList<ShardDescriptor>();
    var removed = new ArrayList<Long>();
    int keyspaceId = head.nextKeyspace();
    long shardId = head.nextShard();
    for (var row : changes) {
      boolean deleted = row.value().isEmpty();
      switch (ShardMapFormat.key(row.key())) {
        case RowKey.OfHead() -> next = ShardMapFormat.head(row.value());
        case RowKey.OfDeclaration key ->
            nextIndex.declarations.compute(
                row.key().detached(),
                (_, _) -> deleted ? null : Declaration.read(key, row.value()));
        case RowKey.OfKeyspace(var id) -> {
          keyspaceId = Math.max(keyspaceId, id + 1);
          if (deleted) {
            nextIndex.removeKeyspace(id);
          } else {
            nextIndex.put(ShardMapFormat.keyspace(id, row.value()));
          }
        }
        case RowKey.OfShard(var id) -> {
          shardId = Math.max(shardId, id + 1);
          if (deleted) {
            removed.add(id);
          } else {
            changed.add(ShardMapFormat.shard(id, row.value()));
          }
        }
        case RowKey.OfSite key -> nextIndex.sites.put(key, row.value());
        case RowKey.OfNode(var id) -> {
          if (deleted) {
            nextIndex.nodes.remove(id);
          } else {
            nextIndex.nodes.put(id, ShardMapFormat.node(id, row.value()));
          }
        }
      }
    }
    nextIndex.put(changed);
    nextIndex.removeShards(removed);
    return new ShardMap(version == null ? next : new Head(version, keyspaceId, shardId), nextIndex);
  }

  @Override
  public String toString() {
    return "version %d: %s %s"
        .formatted(version(), index.keyspaces.values(), index.shards.values());
  }
}
