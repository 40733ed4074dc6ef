package io.concordkv.node.copy;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.RestoreDestination;
import io.concordkv.backup.journal.RestoreRequest;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.PortableKeyspace;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapDraft;
import io.concordkv.node.cluster.ShardMapUpdate.Row;
import io.concordkv.node.cluster.SitePolicy;
import io.concordkv.node.journal.ClusterCopies;
import io.concordkv.node.journal.CopyErrors;
import io.concordkv.node.journal.DestinationShard;
import io.concordkv.node.protocol.ClusterFeature;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Derives the shard map of a destination from its [ClusterCopies]. Each change may be repeated.
///
/// A new keyspace is hidden until it is published. New shards of a visible keyspace, the halves of
/// a split, are reserved until they are in the cut.
final class CopiedKeyspaces {
  private static final KeyspaceDescriptor DEFAULT = KeyspaceDescriptor.DEFAULT;

  private final CopyContext context;
  private final ClusterCopies copies;

  CopiedKeyspaces(CopyContext context) {
    this.context = context;
    copies = context.copies();
  }

  private String hiddenName(ClusterCatalog.Keyspace source) {
    return source.name()
        + (copies.destination().plan() == null ? "~copying-" : "~restoring-")
        + copies.destination().task()
        + "."
        + source.id();
  }

  static PortableKeyspace settings(ClusterCatalog.Keyspace source) {
    return CopyErrors.decode(source.settings(), PortableKeyspace::read);
  }

  /// The shards of the copy that `map` has, by their local keyspace.
  private SortedMap<Integer, List<DestinationShard>> linked(ShardMap map) {
    var linked = new TreeMap<Integer, List<DestinationShard>>();
    for (var shard : copies.shards().values()) {
      var local = map.shard(shard.local());
      if (local != null) {
        linked.computeIfAbsent(local.keyspace(), _ -> new ArrayList<>()).add(shard);
      }
    }
    return linked;
  }

  @Nullable KeyspaceDescriptor local(ShardMap map, ClusterCatalog.Keyspace source) {
    for (var shard : copies.shards().values()) {
      var local = shard.keyspace() == source.id() ? map.shard(shard.local()) : null;
      if (local != null) {
        return map.keyspace(local.keyspace());
      }
    }
    return map.keyspace(source.name().equals(DEFAULT.name()) ? DEFAULT.name() : hiddenName(source));
  }

  private static List<ShardDescriptor> allShards(ShardMap map, int keyspace) {
    return Stream.concat(
            map.shardsOf(keyspace).stream(),
            map.reserved().stream().filter(each -> each.keyspace() == keyspace))
        .toList();
  }

  private static Optional<ShardDescriptor> find(
      List<ShardDescriptor> shards, ClusterCatalog.Shard source) {
    return shards.stream()
        .filter(each -> each.from().equals(source.from()) && each.to().equals(source.to()))
        .findFirst();
  }

  /// Creates the missing keyspaces and shards of a catalog.
  ///
  /// @param gone shards that the source has dropped before they were in a cut
  void adopt(ShardMapDraft draft, ClusterCatalog catalog, List<Long> gone) {
    if (catalog.featureLevel() > ClusterFeature.NEWEST.level()) {
      throw refusal(
          "the data is from a newer release. Upgrade this cluster first: it reads data up to "
              + ClusterFeature.describeNewestFormat());
    }
    // Replayed records pass no gate of features.
    if (catalog.featureLevel() > context.shards().cluster().tables().baseline().level()) {
      if (context.keyspaces().levels().isFounding()) {
        // The cluster stores its level by itself, and the sender repeats the call until then.
        throw CopyErrors.of(
            ErrorCode.UNHEALTHY, "the cluster is new, and has not stored its format yet");
      }
      throw refusal(
          "the data has a newer format than this cluster. Upgrade all members to "
              + ClusterFeature.describeFormat(ClusterFeature.upTo(catalog.featureLevel()).format())
              + " or later, and run `concord upgrade finalize`");
    }
    if (draft.map().version() == 0 && copies.destination().plan() == null) {
      // The first change of the map needs all members. A failover must not depend on that.
      draft.touch();
    }
    catalog.keyspaces().forEach(source -> adopt(draft, source));
    if (catalog.keyspace(DEFAULT.name()) != null) {
      new TrialCopy(context).create(draft);
    }
    for (var shard : unfinished(gone)) {
      var local = draft.map().shard(shard.local());
      if (local != null && allShards(draft.map(), local.keyspace()).size() > 1) {
        draft.remove(local);
      } else if (local != null && local.keyspace() != DEFAULT.id()) {
        draft.drop(Objects.requireNonNull(draft.map().keyspace(local.keyspace())));
      }
    }
  }

  private List<DestinationShard> unfinished(List<Long> sources) {
    return sources.stream()
        .map(id -> copies.shards().get(id))
        .filter(each -> each != null && each.position() == ShardPositions.ABSENT)
        .toList();
  }

  private void adopt(ShardMapDraft draft, ClusterCatalog.Keyspace source) {
    var portable = settings(source);
    check(draft.map(), source, portable.descriptor());
    var keyspace = local(draft.map(), source);
    if (keyspace == null) {
      keyspace =
          PortableKeyspace.named(portable.descriptor(), draft.nextKeyspace(), hiddenName(source));
    }
    var present = allShards(draft.map(), keyspace.id());
    var missing = source.shards().stream().filter(each -> find(present, each).isEmpty()).toList();
    if (missing.isEmpty()) {
      return;
    }
    int replicas = keyspace.settings().replicas();
    // A keyspace that replaces another one stays in its datacenters.
    var namesake = draft.map().keyspace(source.name());
    var policy = namesake == null ? SitePolicy.NONE : draft.map().sites().policy(namesake.id());
    var founders = context.keyspaces().founders(draft.map(), replicas, missing.size(), policy);
    // No cursor continues in a restored keyspace.
    int cursorId =
        copies.destination().plan() == null
            ? portable.cursorId()
            : new CatalogGuard(context.shards().cluster()).newCursorId(keyspace.id());
    var created = new ArrayList<ShardDescriptor>();
    for (var shard : missing) {
      long id = draft.map().nextShard() + created.size();
      var nodes = founders.get(created.size());
      // An equal rank gives a commit the same coordinator in both clusters.
      created.add(
          new ShardDescriptor(
              id,
              keyspace.id(),
              shard.from(),
              shard.to(),
              0,
              id,
              0,
              portable.rank(),
              cursorId,
              nodes,
              nodes,
              ShardDescriptor.Purpose.reservedIf(!keyspace.isHidden())));
    }
    draft.put(keyspace);
    draft.put(created);
    draft.locate(keyspace.id(), policy);
  }

  private void check(ShardMap map, ClusterCatalog.Keyspace source, KeyspaceDescriptor like) {
    var plan = copies.destination().plan();
    var name = source.name();
    boolean isDefault = name.equals(DEFAULT.name());
    if (source.shards().isEmpty()
        || !source.shards().stream().allMatch(CopiedKeyspaces::hasBuckets)
        || (!like.isSharded() && (source.shards().size() > 1 || !covers(source.shards())))) {
      throw refusal("the keyspace " + name + " has an invalid shard layout");
    } else if (!KeyspaceDescriptor.isValidName(name.replaceFirst("~replaced-\\d+$", ""))) {
      throw refusal("a keyspace name has 1 to 63 lower-case letters, digits and hyphens");
    } else if (isDefault && like.isSharded()) {
      throw refusal("the keyspace default cannot be sharded. Choose another name with --as");
    } else if (plan != null && map.keyspace(name) != null && !mayReplace(plan, name)) {
      throw refusal(
          "the keyspace " + name + " exists. Choose another name with --as, or give --replace");
    }
  }

  private static boolean hasBuckets(ClusterCatalog.Shard shard) {
    return Stream.of(shard.from(), shard.to())
            .allMatch(bound -> bound.isEmpty() || bound.length() == Short.BYTES)
        && (shard.to().isEmpty() || shard.from().compareTo(shard.to()) < 0);
  }

  private static boolean mayReplace(RestoreDestination.Plan plan, String name) {
    return plan.scope() == RestoreDestination.Scope.REPLACE
        || (plan.scope() == RestoreDestination.Scope.EMPTY_CLUSTER && name.equals(DEFAULT.name()));
  }

  private ConcordException refusal(String reason) {
    return CopyErrors.of(
        copies.destination().plan() == null ? ErrorCode.STANDBY_REFUSED : ErrorCode.RESTORE_REFUSED,
        reason);
  }

  private static ShardDescriptor reserved(ShardDescriptor shard, boolean reserved) {
    return new ShardDescriptor(
        shard.id(),
        shard.keyspace(),
        shard.from(),
        shard.to(),
        shard.epoch(),
        shard.historyShard(),
        shard.parent(),
        shard.startIndex(),
        shard.startTerm(),
        shard.founders(),
        shard.placement(),
        ShardDescriptor.Purpose.reservedIf(reserved));
  }

  /// The rows that connect an adopted catalog with its local shards.
  List<Row> links(ClusterCatalog catalog, List<Long> gone) {
    var rows = new ArrayList<Row>();
    unfinished(gone).forEach(each -> rows.add(ClusterCopies.deletion(ClusterCopies.row(each))));
    for (var source : catalog.keyspaces()) {
      var keyspace = local(context.map(), source);
      var present =
          keyspace == null ? List.<ShardDescriptor>of() : allShards(context.map(), keyspace.id());
      if (!source.equals(copies.keyspaces().get(source.id()))) {
        rows.add(ClusterCopies.row(source));
      }
      for (var shard : source.shards()) {
        if (!copies.shards().containsKey(shard.id())) {
          var local =
              find(present, shard)
                  .orElseThrow(() -> new ConcordException(ErrorCode.SHARD_MAP_CHANGED));
          rows.add(ClusterCopies.row(DestinationShard.of(shard.id(), source.id(), local.id())));
        }
      }
    }
    return rows;
  }

  /// Whether each key belongs to exactly one of the shards.
  private static boolean covers(List<ClusterCatalog.Shard> shards) {
    Bytes end = null;
    for (var shard :
        shards.stream().sorted(Comparator.comparing(ClusterCatalog.Shard::from)).toList()) {
      if (end == null ? !shard.from().isEmpty() : end.isEmpty() || !end.equals(shard.from())) {
        return false;
      }
      end = shard.to();
    }
    return end != null && end.isEmpty();
  }

  private static boolean isComplete(ShardMap map, List<DestinationShard> shards) {
    return covers(
        shards.stream()
            .filter(DestinationShard::isLive)
            .map(each -> Objects.requireNonNull(map.shard(each.local())))
            .map(each -> new ClusterCatalog.Shard(each.id(), each.from(), each.to()))
            .toList());
  }

  /// The names of the keyspaces that the cut does not have completely.
  List<String> incomplete() {
    var left = new TreeMap<>(copies.keyspaces());
    linked(context.map()).values().stream()
        .filter(shards -> isComplete(context.map(), shards))
        .forEach(shards -> left.remove(shards.getFirst().keyspace()));
    return left.values().stream().map(ClusterCatalog.Keyspace::name).toList();
  }

  /// The keyspaces beside the default one whose names a restore takes.
  List<KeyspaceDescriptor> replaced(ShardMap map) {
    var linked = linked(map);
    return copies.keyspaces().values().stream()
        .map(each -> map.keyspace(each.name()))
        .filter(each -> each != null && !linked.containsKey(each.id()))
        .toList();
  }

  /// Frees the names that [#publish] needs. A replaced keyspace then ends like a dropped one.
  void retire(ShardMapDraft draft) {
    var map = draft.map();
    if (copies.destination().plan() != null) {
      inherit(draft);
      replaced(map)
          .forEach(each ->
              draft.put(
                  PortableKeyspace.named(each, each.id(), each.name() + "~replaced-" + each.id())
                      .close()));
      return;
    }
    var linked = linked(map);
    var newer = new TreeSet<String>();
    for (var keyspace : List.copyOf(map.keyspaces()).reversed()) {
      var shards = linked.getOrDefault(keyspace.id(), List.of());
      var source = shards.isEmpty() ? null : copies.keyspaces().get(shards.getFirst().keyspace());
      boolean live = shards.stream().anyMatch(DestinationShard::isLive);
      boolean ended =
          shards.isEmpty()
              ? !keyspace.isHidden() || keyspace.closing()
              : !live && shards.stream().anyMatch(DestinationShard::isDropped);
      boolean outdated = live && source != null && !newer.add(ownName(source));
      if (ended && keyspace.id() != DEFAULT.id()) {
        draft.drop(keyspace);
      } else if (outdated && source != null && !keyspace.isHidden()) {
        // It may know outcomes until its drop is in the cut.
        draft.put(PortableKeyspace.named(keyspace, keyspace.id(), hiddenName(source)));
      }
    }
  }

  /// Gives each successor the datacenters and the certificates of the keyspace that it replaces.
  /// They may have changed since the restore began.
  private void inherit(ShardMapDraft draft) {
    var map = draft.map();
    var request = copies.destination().request();
    boolean savedUsers = request != null && request.users() == RestoreRequest.Users.SAVED;
    for (var source : copies.keyspaces().values()) {
      var namesake = map.keyspace(source.name());
      var successor = local(map, source);
      if (namesake != null && successor != null) {
        draft.locate(successor.id(), map.sites().policy(namesake.id()));
        // Without authentication in `default`, there are no users to keep.
        boolean keepsUsers = !savedUsers && hasAuthentication();
        var saved = settings(source).declarations();
        draft.add(map.bindings().rowsToInherit(namesake.id(), successor.id(), saved, keepsUsers));
      }
    }
  }

  private boolean hasAuthentication() {
    return context.shards().cluster().auth().enabled();
  }

  /// A keyspace that the source has replaced keeps its name here until its successor is in the cut.
  private static String ownName(ClusterCatalog.Keyspace source) {
    return source.name().replaceFirst("~.*", "");
  }

  /// Gives the complete keyspaces of the cut their names, settings and shards.
  ///
  /// @param loaded whether a shard has its first base, and with it the users that protect it
  void publish(ShardMapDraft draft, Predicate<DestinationShard> loaded) {
    var map = draft.map();
    linked(map)
        .reversed()
        .forEach((id, shards) -> {
          var source = copies.keyspaces().get(shards.getFirst().keyspace());
          if (source == null
              || !isComplete(map, shards)
              || !shards.stream().filter(DestinationShard::isLive).allMatch(loaded)) {
            return;
          }
          var holder = draft.map().keyspace(ownName(source));
          // A replaced keyspace does not return after the drop of its successor.
          boolean named =
              copies.keyspaces().values().stream()
                  .anyMatch(each -> each.name().equals(ownName(source)));
          if (holder == null ? named : holder.id() == id) {
            publish(draft, id, ownName(source), settings(source));
          }
          for (var shard : shards) {
            var local = Objects.requireNonNull(map.shard(shard.local()));
            if (shard.isDropped()) {
              draft.remove(local);
            } else {
              draft.put(List.of(reserved(local, !shard.isLive())));
            }
          }
        });
  }

  private void publish(ShardMapDraft draft, int id, String name, PortableKeyspace source) {
    var like = source.descriptor();
    if (id == DEFAULT.id()) {
      var settings = like.settings().withReplicas(0).withClosed(false);
      draft.put(
          Objects.requireNonNull(draft.map().keyspace(id))
              .with(settings)
              .withShadow(like.isShadow()));
    } else {
      boolean closed =
          copies.destination().plan() != null && !like.isSharded() && hasAuthentication();
      draft.put(
          PortableKeyspace.named(
              closed ? like.with(like.settings().withClosed(true)) : like, id, name));
    }
    var plan = copies.destination().plan();
    if (plan == null) {
      draft.declare(id, source.declarations());
    } else {
      boolean whole = plan.scope() == RestoreDestination.Scope.EMPTY_CLUSTER;
      draft.add(draft.map().bindings().rowsToRestore(id, source.declarations(), whole));
    }
  }

  /// Deletes the keyspaces and shards that the ended copy has not published.
  void discard(ShardMapDraft draft) {
    draft.map().keyspaces().stream()
        .filter(each -> each.isHidden() && !each.closing())
        .forEach(draft::drop);
    draft.map().reserved().stream().filter(each -> each.parent() == 0).forEach(draft::remove);
  }
}
