package io.concordkv.node.command;

import io.concordkv.base.Check;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.mvcc.Addition;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.PurgeStep;
import io.concordkv.node.auth.AuthChangeCodec;
import io.concordkv.node.cluster.ShardMapUpdate;
import io.concordkv.node.protocol.ClusterFeature;
import io.concordkv.storage.engine.lsm.compaction.ReclaimPlan;
import org.jspecify.annotations.Nullable;

/// The kinds of commands in the log: the number of each, the feature that it needs, and its
/// decoder. A number is never reused. The format is docs/formats/command.md.
public enum CommandKind {
  CHANGE(1, ClusterFeature.BASE),
  PUBLISH(2, ClusterFeature.BASE),
  FOUND(3, ClusterFeature.BASE),
  ADD_MEMBER(4, ClusterFeature.BASE),
  REMOVE_MEMBER(5, ClusterFeature.BASE),
  PROMOTE_MEMBER(6, ClusterFeature.BASE),
  UPDATE_MEMBER(7, ClusterFeature.BASE),
  CHECKPOINT_LEASES(8, ClusterFeature.LEASE_TIMES),
  RECOVER(9, ClusterFeature.BASE),
  REPLACE_MEMBERS(10, ClusterFeature.BASE),
  RELEASE_MEMBERS(11, ClusterFeature.BASE),
  SET_FLUSH_POINT(12, ClusterFeature.BASE),
  PURGE(13, ClusterFeature.BASE),
  RECLAIM(65, ClusterFeature.HISTORIES),
  AUTH(14, ClusterFeature.USERS),

  /// A change of users or sessions that is stored by format 6 or later.
  LOGIN_AUTH(50, ClusterFeature.HISTORIES),
  NOTICE(15, ClusterFeature.BASE),
  UPDATE_SHARD_MAP(16, ClusterFeature.KEYSPACES),
  PREPARE(17, ClusterFeature.TRANSACTIONS),
  DECIDE(18, ClusterFeature.TRANSACTIONS),
  RESOLVE(19, ClusterFeature.TRANSACTIONS),
  FORGET(20, ClusterFeature.TRANSACTIONS),

  /// An update of the shard map with a closed or a ranked keyspace. It has a number of its own so
  /// that a release before format 3 stops here: that would refuse the row, and go on with another
  /// map than the other members.
  CLOSED_SHARD_MAP(21, ClusterFeature.CLOSED_KEYSPACES),
  JOURNAL(22, ClusterFeature.JOURNALS),
  UPDATE_COPIES(23, ClusterFeature.JOURNALS),
  BACKUP_SCHEDULE(32, ClusterFeature.JOURNALS),
  HISTORY(43, ClusterFeature.HISTORIES),
  /// A change of a backup schedule, with the further fields that are stored by format 6.
  EXTENDED_SCHEDULE(44, ClusterFeature.HISTORIES),
  ENABLE_SHARD_GROWTH(36, ClusterFeature.GROWING_SHARDS),
  ADVANCE_SPLIT(37, ClusterFeature.GROWING_SHARDS),
  FILL_HALF(38, ClusterFeature.GROWING_SHARDS),

  /// An update of the shard map with a row about datacenters.
  SITE_SHARD_MAP(34, ClusterFeature.DATACENTERS),

  /// An update of the shard map with the row of a declaration.
  DECLARING_SHARD_MAP(42, ClusterFeature.DECLARATIONS),

  /// An update of the shard map with the binding of a certificate.
  BINDING_SHARD_MAP(73, ClusterFeature.TENANT_CERTIFICATES),

  /// An update of the shard map that declares time series in partitions.
  SERIES_SHARD_MAP(70, ClusterFeature.SERIES_PARTITIONS),
  /// An update of the shard map with the rate limit of a keyspace.
  RATE_LIMITED_SHARD_MAP(76, ClusterFeature.TENANT_CERTIFICATES),
  FINALIZE_UPGRADE(71, ClusterFeature.FINALIZATION),
  SHADOW(72, ClusterFeature.SHADOWS),
  REVISION_AGES(77, ClusterFeature.REVISION_AGES),
  /// The preparation and the decision of a transaction with an add, stored by format 11.
  ADDING_PREPARE(78, ClusterFeature.ADDS),
  ADDING_DECIDE(79, ClusterFeature.ADDS),
  /// The preparation and the decision of a transaction with an add that has a lease, stored by
  /// format 12.
  EXPIRING_PREPARE(80, ClusterFeature.EXPIRING_ADDS),
  EXPIRING_DECIDE(81, ClusterFeature.EXPIRING_ADDS),
  /// The decision of a transaction, with all parts of a [CommitKey].
  KEYED_DECIDE(82, ClusterFeature.KEYED_WRITES),
  /// A change of keys, which follows its [WriteKey].
  KEYED_CHANGE(83, ClusterFeature.KEYED_WRITES),
  FORGET_RESULTS(84, ClusterFeature.KEYED_WRITES),
  ARCHIVE_RESULTS(85, ClusterFeature.RESULT_ARCHIVE),
  /// An update of the shard map with the time for which a keyspace keeps idempotency keys.
  RETAINING_SHARD_MAP(86, ClusterFeature.RESULT_ARCHIVE),
  /// The decision of a transaction, with a [CommitKey] and the result of a block.
  RESULT_DECIDE(87, ClusterFeature.RESULT_ARCHIVE),
  /// The decision of a resent commit, whose outcome is kept apart. Its fields are those of
  /// [#RESULT_DECIDE].
  RESENT_DECIDE(88, ClusterFeature.RESENT_OUTCOMES),
  /// A change of keys, with a [WriteKey] that has a [BindingHolder].
  HELD_BINDING(89, ClusterFeature.RESENT_OUTCOMES),
  /// Only a keyspace with a sequencer has it, and only tests can create one.
  RAISE_CEILING(90, ClusterFeature.NEWEST);

  private static final @Nullable CommandKind[] BY_NUMBER = new CommandKind[256];

  static {
    for (var kind : values()) {
      Check.that(BY_NUMBER[kind.number] == null, "each kind of command has a number of its own");
      BY_NUMBER[kind.number] = kind;
    }
  }

  private final int number;
  private final ClusterFeature feature;

  CommandKind(int number, ClusterFeature feature) {
    this.number = number;
    this.feature = feature;
  }

  /// The kind with this byte; null if it is unknown.
  static @Nullable CommandKind of(int number) {
    return BY_NUMBER[number];
  }

  static CommandKind of(Command command) {
    return switch (command) {
      case Command.Change _ -> CHANGE;
      case Command.TableChange change -> change.kind();
      case Command.Auth(var change) -> change.needsHistories() ? LOGIN_AUTH : AUTH;
      case Command.SetFlushPoint _ -> SET_FLUSH_POINT;
      case Command.Purge _ -> PURGE;
      case Command.Reclaim _ -> RECLAIM;
      case Command.Prepare step -> of(step.part(), PREPARE, ADDING_PREPARE, EXPIRING_PREPARE);
      case Command.Decide step when step.keptApart() -> RESENT_DECIDE;
      case Command.Decide step when CommitKey.hasResult(step.idempotencyKey()) -> RESULT_DECIDE;
      case Command.Decide step when CommitKey.isExtended(step.idempotencyKey()) -> KEYED_DECIDE;
      case Command.Decide step -> of(step.part(), DECIDE, ADDING_DECIDE, EXPIRING_DECIDE);
      case Command.Resolve _ -> RESOLVE;
      case Command.Forget _ -> FORGET;
      case Command.Publish _ -> PUBLISH;
      case Command.Found _ -> FOUND;
      case Command.AddMember _ -> ADD_MEMBER;
      case Command.RemoveMember _ -> REMOVE_MEMBER;
      case Command.ReleaseMembers _ -> RELEASE_MEMBERS;
      case Command.Recover _ -> RECOVER;
      case Command.PromoteMember _ -> PROMOTE_MEMBER;
      case Command.UpdateMember _ -> UPDATE_MEMBER;
      case Command.ReplaceMembers _ -> REPLACE_MEMBERS;
    };
  }

  private static CommandKind of(
      Operation.GuardedCommit part, CommandKind plain, CommandKind adding, CommandKind expiring) {
    if (!Addition.isAmong(part.compares())) {
      return plain;
    }
    return Addition.hasExpiry(part.compares(), part.success()) ? expiring : adding;
  }

  int number() {
    return number;
  }

  /// The feature that all members must know before such a command enters the log.
  public ClusterFeature feature() {
    return feature;
  }

  boolean changesShardMap() {
    return name().endsWith("_SHARD_MAP");
  }

  boolean isChange() {
    return this == CHANGE || this == KEYED_CHANGE || this == HELD_BINDING;
  }

  boolean isTransactionStep() {
    return (number >= PREPARE.number && number <= FORGET.number)
        || (number >= ADDING_PREPARE.number && number <= KEYED_DECIDE.number)
        || this == RESULT_DECIDE
        || this == RESENT_DECIDE;
  }

  boolean isAboutMembers() {
    return (number >= PUBLISH.number && number <= UPDATE_MEMBER.number)
        || (number >= RECOVER.number && number <= RELEASE_MEMBERS.number)
        || this == FINALIZE_UPGRADE;
  }

  /// Decodes a command of this kind, behind its envelope.
  Command read(ByteReader in) {
    return switch (this) {
      case CHANGE, KEYED_CHANGE, HELD_BINDING -> new Command.Change(MutationCodec.read(in));
      case AUTH, LOGIN_AUTH -> new Command.Auth(AuthChangeCodec.read(in));
      case SET_FLUSH_POINT -> new Command.SetFlushPoint();
      case RECLAIM ->
          new Command.Reclaim(new ReclaimPlan(in.list(ByteReader::u64), in.list(ByteReader::u64)));
      case PURGE -> new Command.Purge(purgeStep(in));
      case BACKUP_SCHEDULE, EXTENDED_SCHEDULE -> ScheduleChange.read(in);
      case RAISE_CEILING -> new RaiseCeiling(in.varint());
      case HISTORY -> HistoryChange.read(in);
      case FORGET_RESULTS -> ForgetResults.read(in);
      case ARCHIVE_RESULTS -> ArchiveResults.read(in);
      case REVISION_AGES -> RevisionAges.read(in);
      case FINALIZE_UPGRADE -> FinalizeUpgrade.read(in);
      case SHADOW -> ShadowCommand.read(in);
      case NOTICE -> notice(in);
      case UPDATE_SHARD_MAP,
          SITE_SHARD_MAP,
          CLOSED_SHARD_MAP,
          DECLARING_SHARD_MAP,
          BINDING_SHARD_MAP,
          RATE_LIMITED_SHARD_MAP,
          RETAINING_SHARD_MAP,
          SERIES_SHARD_MAP ->
          new Command.UpdateShardMap(
              new ShardMapUpdate(
                  in.varint(),
                  in.list(each -> new ShardMapUpdate.Row(each.bytes(), each.bytes()))));
      case ENABLE_SHARD_GROWTH -> new EnableShardGrowth();
      case ADVANCE_SPLIT -> new SplitCommand.Advance(in.u64(), SplitCommand.Phase.read(in));
      case FILL_HALF -> SplitCommand.Fill.read(in);
      case PREPARE, ADDING_PREPARE, EXPIRING_PREPARE -> TransactionCodec.readPrepare(in);
      case DECIDE, ADDING_DECIDE, EXPIRING_DECIDE, KEYED_DECIDE, RESULT_DECIDE ->
          TransactionCodec.readDecide(in, false);
      case RESENT_DECIDE -> TransactionCodec.readDecide(in, true);
      case RESOLVE -> TransactionCodec.readResolve(in);
      case FORGET -> TransactionCodec.readForget(in);
      case JOURNAL -> JournalCommand.read(in);
      case UPDATE_COPIES -> UpdateCopies.read(in);
      case CHECKPOINT_LEASES ->
          new Command.CheckpointLeases(
              in.list(each -> new Command.LeaseTime(each.u64(), each.varint())));
      case PUBLISH -> new Command.Publish(in.u64(), in.text(), in.list(ByteReader::text), in.u64());
      case FOUND -> new Command.Found(in.list(CommandKind::founder));
      case ADD_MEMBER ->
          new Command.AddMember(in.u64(), in.list(ByteReader::text), MemberType.read(in));
      case RECOVER -> new Command.Recover(in.list(ByteReader::u64), in.text());
      case REMOVE_MEMBER -> new Command.RemoveMember(in.u64());
      case PROMOTE_MEMBER -> new Command.PromoteMember(in.u64());
      case UPDATE_MEMBER -> new Command.UpdateMember(in.u64(), in.list(ByteReader::text));
      case RELEASE_MEMBERS -> new Command.ReleaseMembers(in.list(ByteReader::u64));
      case REPLACE_MEMBERS -> new Command.ReplaceMembers(in.list(CommandKind::succession));
    };
  }

  private static Command.Notice notice(ByteReader in) {
    int first = in.u8();
    return switch (first) {
      case 0, 1 -> new Command.SetAlarm(first == 1, new Alarm(in.u64(), in.u32()));
      case Command.SetDowngrade.FIRST_BYTE -> new Command.SetDowngrade(in.text());
      default -> throw EnvelopeCodec.unknown("a log entry has a notice of kind " + first);
    };
  }

  private static PurgeStep purgeStep(ByteReader in) {
    long target = in.varint();
    long main = in.varint();
    long sub = in.varint();
    long rows = in.varint();
    if (sub > Integer.MAX_VALUE || rows < 1 || rows > PurgeStep.MAX_ROWS) {
      throw new CorruptionError("a step of purging looks at %d rows".formatted(rows));
    }
    return new PurgeStep(target, main, (int) sub, (int) rows);
  }

  private static Command.Founder founder(ByteReader in) {
    return new Command.Founder(in.u64(), in.list(ByteReader::text));
  }

  private static Command.Succession succession(ByteReader in) {
    return new Command.Succession(in.u64(), in.u64(), in.list(ByteReader::text));
  }
}
