package io.concordkv.node.table;

import io.concordkv.backup.journal.SourceIdentity;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.InvariantError;
import io.concordkv.base.env.Clock;
import io.concordkv.mvcc.Mutation;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.auth.AuthStore;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.auth.UserSessions;
import io.concordkv.node.cluster.KeyspaceDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.cluster.ShardMapDraft;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.node.command.RevisionAges;
import io.concordkv.node.journal.ClusterCopies;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// All replicated tables of a shard. The running shard, the restoration of a snapshot and the dump
/// of a state use this one list. On the loop.
public final class ShardTables {
  private static final int KEPT_MAP_CHANGES = 16;

  private final List<ReplicatedTable<?>> all = new ArrayList<>();
  private final MemberTable members = add(new MemberTable());
  private final ClusterNotices notices = add(new ClusterNotices());
  private final ShardMapTable shardMap = add(new ShardMapTable());
  private final SplitTable split;
  private final CopyTable copies = add(new CopyTable());
  private final ScheduleTable schedules = add(new ScheduleTable());
  private final HistoryTable histories = add(new HistoryTable(copies.copies()));
  private final UpgradeTable upgrade = add(new UpgradeTable());
  private final ShadowTable shadow = add(new ShadowTable());
  private final RevisionAgeTable ages = add(new RevisionAgeTable());
  private final CeilingTable ceiling = add(new CeilingTable());
  private final LeaseTimes leaseTimes;
  private final AuthTable auth;
  private final ArrayDeque<Long> mapChangeMillis = new ArrayDeque<>(0);

  /// Empty tables.
  ///
  /// @param clock ends the sessions of users, which are not stored
  /// @param leaseExists whether a lease exists in the state to which commands are applied
  /// @param data returns the rest of the state, which is built after the tables
  public ShardTables(Clock clock, LongPredicate leaseExists, Supplier<ShardData> data) {
    leaseTimes = add(new LeaseTimes(leaseExists));
    split = add(new SplitTable(notices, leaseTimes, data));
    all.add(new WriteResultTable(split, data));
    all.add(new ShardGrowthTable());
    auth = add(new AuthTable(new AuthStore(new UserSessions(clock))));
  }

  /// Empty tables for a tool that opens a stored state. They cannot apply the commands for splits
  /// and for the expiry of results.
  public static ShardTables offline(Clock clock, LongPredicate leaseExists) {
    return new ShardTables(
        clock,
        leaseExists,
        () -> {
          throw new InvariantError("only a running shard applies splits and expires results");
        });
  }

  private <T extends ReplicatedTable<?>> T add(T table) {
    all.add(table);
    return table;
  }

  public MemberTable members() {
    return members;
  }

  public ClusterNotices notices() {
    return notices;
  }

  public ShardMap shardMap() {
    return shardMap.current();
  }

  public SplitTable split() {
    return split;
  }

  public ClusterCopies copies() {
    return copies.copies();
  }

  /// Whether this replica has seen a client change a key of the restored cluster. Only in shard 1.
  public boolean isWrittenSinceRestore() {
    return copies.isWrittenSinceRestore();
  }

  public ScheduleTable schedules() {
    return schedules;
  }

  public HistoryTable histories() {
    return histories;
  }

  /// The cluster as a repository knows it. Only in shard 1.
  public SourceIdentity identity() {
    int created = new ShardMapDraft(shardMap()).nextKeyspace() - KeyspaceDescriptor.DEFAULT.id();
    return new SourceIdentity(
        histories.ids(),
        List.of(histories.origin(), schedules.state("").current()),
        created - shardMap().keyspaces().size(),
        List.of());
  }

  public ShadowTable shadow() {
    return shadow;
  }

  /// The error for a change of a client because of a shadow or an alarm, or null if the change is
  /// allowed.
  public @Nullable ErrorCode refusal(Mutation change) {
    var refusal = shadow.refusal();
    return refusal == null ? notices.refusal(change) : refusal;
  }

  /// Whether members store the idempotency keys of all writes. Only in shard 1.
  public boolean hasFinalizedKeys() {
    return upgrade.uses(ClusterFeature.KEYED_WRITES);
  }

  public RevisionAges revisionAges() {
    return ages.current();
  }

  /// The highest revision that the keyspace's sequencer may have allocated. Only in its group.
  public long ceiling() {
    return ceiling.ceiling();
  }

  public LeaseTimes leaseTimes() {
    return leaseTimes;
  }

  public AuthStore auth() {
    return auth.store();
  }

  /// The tables that also follow the changes of the keyspace.
  public List<ApplyObserver> observers() {
    return all.stream()
        .filter(ApplyObserver.class::isInstance)
        .map(ApplyObserver.class::cast)
        .toList();
  }

  /// Replaces the content of all tables with that of `engine`.
  public void load(Engine engine) {
    all.forEach(table -> table.load(engine));
    mapChangeMillis.clear();
  }

  /// Gives the command of the log entry `index` to its table, which adds its rows to `batch`.
  /// Returns the reason of a refusal, or null if the command was applied.
  public @Nullable ErrorCode apply(CommandEnvelope envelope, long index, WriteBatch batch) {
    if (envelope.command() instanceof Command.Auth(AuthChange.Login login)) {
      return auth().login(login, envelope.by(), index, envelope.proposedAtMillis());
    }
    for (var table : all) {
      if (table.commands().isInstance(envelope.command())) {
        long version = shardMap().version();
        var refusal = apply(table, envelope, index, batch);
        if (shardMap().version() != version) {
          noteMapChange(shardMap().version() - version, envelope.proposedAtMillis());
        }
        return refusal;
      }
    }
    throw new InvariantError("no table applies " + envelope.command().getClass().getSimpleName());
  }

  private void noteMapChange(long versions, long millis) {
    if (versions != 1) {
      mapChangeMillis.clear();
    } else if (mapChangeMillis.size() == KEPT_MAP_CHANGES) {
      mapChangeMillis.removeLast();
    }
    mapChangeMillis.addFirst(millis);
  }

  /// The times at which the last versions of the shard map were proposed, the newest first. They
  /// are not stored.
  public List<Long> mapChangeMillis() {
    return List.copyOf(mapChangeMillis);
  }

  private static <C extends Command> @Nullable ErrorCode apply(
      ReplicatedTable<C> table, CommandEnvelope envelope, long index, WriteBatch batch) {
    return table.apply(table.commands().cast(envelope.command()), envelope.by(), index, batch);
  }

  /// The newest feature that a release must know to open the tables.
  public ClusterFeature feature() {
    return contentFeature().max(histories.feature()).max(upgrade.feature());
  }

  /// The newest feature that the content needs, without the ids, the finalization and a shadow.
  /// Each cluster has its own, and no copy takes them over.
  public ClusterFeature contentFeature() {
    var newest = ClusterFeature.BASE;
    for (var table : all) {
      newest =
          table instanceof HistoryTable
                  || table instanceof UpgradeTable
                  || table instanceof ShadowTable
              ? newest
              : newest.max(table.feature());
    }
    return newest;
  }

  /// The newest feature that the release before an unfinalized upgrade knows. After the
  /// finalization, that of the present release. Only in shard 1.
  public ClusterFeature baseline() {
    // Data stored by format 7 or earlier has no finalization. Formats 6 and 7 store ids.
    return upgrade
        .feature()
        .max(
            histories.ids().isKnown()
                ? ClusterFeature.SERIES_PARTITIONS
                : ClusterFeature.EARLY_BUMPS);
  }

  /// Tells `observer` the newest finalized feature now, and while each change is applied.
  public void observeFinalized(Consumer<ClusterFeature> observer) {
    upgrade.observe(observer);
  }

  /// Whether a table uses `feature`, or the cluster is finalized at its level.
  public boolean uses(ClusterFeature feature) {
    return all.stream().anyMatch(table -> table.uses(feature));
  }

  /// Deletes the content that must not reach a restored cluster. The copy of a shadow stays closed.
  void reset(WriteBatch batch) {
    boolean clientsUseEtcd = shadow.refusal() != null;
    all.forEach(table -> table.reset(batch));
    if (clientsUseEtcd) {
      var _ = shadow.apply(shadow.closeCopy(0), Principal.CLUSTER, 1, batch);
    }
  }
}
