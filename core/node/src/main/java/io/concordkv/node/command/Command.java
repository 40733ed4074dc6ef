package io.concordkv.node.command;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.PurgeStep;
import io.concordkv.node.auth.AuthChange;
import io.concordkv.node.cluster.ShardMapUpdate;
import io.concordkv.storage.engine.lsm.compaction.ReclaimPlan;
import io.concordkv.txn.TransactionId;
import io.concordkv.txn.TransactionRank;
import java.util.List;

/// The commands in the log entries of a shard.
public sealed interface Command {
  /// A change of the keyspace.
  record Change(Mutation mutation) implements Command {}

  /// A change of users, roles or permissions, or a login.
  record Auth(AuthChange change) implements Command {}

  /// Maintenance of files at the same log position on every replica, so that the files stay equal.
  /// Clients see no effect.
  sealed interface Maintenance extends Command {}

  /// Rotates the memtable of the engine here, though it is not full.
  record SetFlushPoint() implements Maintenance {}

  /// A flush point with merges that free disk space.
  record Reclaim(ReclaimPlan plan) implements Maintenance {}

  /// Deletes a part of the compacted revisions.
  record Purge(PurgeStep step) implements Maintenance {}

  /// A command that one replicated table applies, in a batch of its own. It has no result but a
  /// refusal. Its [CommandKind] decodes it.
  non-sealed interface TableChange extends Command {
    CommandKind kind();

    /// Encodes the command, without its envelope.
    void write(ByteWriter out);

    /// Describes the command for `concord dump`, without secrets.
    void describe(CommandFields out);
  }

  /// Decisions about the cluster that operators see and end.
  sealed interface Notice extends TableChange {
    @Override
    default CommandKind kind() {
      return CommandKind.NOTICE;
    }
  }

  /// Raises or ends an alarm.
  record SetAlarm(boolean active, Alarm alarm) implements Notice {
    @Override
    public void write(ByteWriter out) {
      out.flag(active).u64(alarm.member()).u32(alarm.type());
    }

    @Override
    public void describe(CommandFields out) {
      out.kind("notice").text(active ? "alarm" : "alarmEnd", alarm.toString());
    }
  }

  /// Starts or ends the announcement of a downgrade.
  ///
  /// @param target the version of the downgrade, or empty if none is announced
  record SetDowngrade(String target) implements Notice {
    /// That of an alarm is 0 or 1.
    static final int FIRST_BYTE = 2;

    @Override
    public void write(ByteWriter out) {
      out.u8(FIRST_BYTE).text(target);
    }

    @Override
    public void describe(CommandFields out) {
      out.kind("notice").text("downgrade", target);
    }
  }

  /// Changes the keyspaces and the placement of their shards. Only in shard 1.
  record UpdateShardMap(ShardMapUpdate update) implements TableChange {
    @Override
    public CommandKind kind() {
      if (update.hasRetention()) {
        return CommandKind.RETAINING_SHARD_MAP;
      }
      if (update.hasCertificate()) {
        return CommandKind.BINDING_SHARD_MAP;
      }
      if (update.hasRateLimit()) {
        return CommandKind.RATE_LIMITED_SHARD_MAP;
      }
      if (update.hasPartitionedSeries()) {
        return CommandKind.SERIES_SHARD_MAP;
      }
      if (update.hasDeclaration()) {
        return CommandKind.DECLARING_SHARD_MAP;
      }
      if (update.hasSiteRow()) {
        return CommandKind.SITE_SHARD_MAP;
      }
      return update.hasClosedOrRankedKeyspace()
          ? CommandKind.CLOSED_SHARD_MAP
          : CommandKind.UPDATE_SHARD_MAP;
    }

    @Override
    public void write(ByteWriter out) {
      out.varint(update.ifVersion())
          .list(update.rows(), (w, row) -> w.bytes(row.key()).bytes(row.value()));
    }

    @Override
    public void describe(CommandFields out) {
      out.kind("shardMap")
          .number("ifVersion", update.ifVersion())
          .number("rows", update.rows().size());
    }
  }

  /// Records the remaining time of leases, for the next leader.
  record CheckpointLeases(List<LeaseTime> leases) implements TableChange {
    public CheckpointLeases {
      leases = List.copyOf(leases);
    }

    @Override
    public CommandKind kind() {
      return CommandKind.CHECKPOINT_LEASES;
    }

    @Override
    public void write(ByteWriter out) {
      out.list(leases, (w, each) -> w.u64(each.lease()).varint(each.seconds()));
    }

    @Override
    public void describe(CommandFields out) {
      out.kind("notice").number("leaseTimes", leases.size());
    }
  }

  /// @param seconds the remaining time, or 0 if the lease was renewed and has its full time
  record LeaseTime(long lease, long seconds) {}

  /// A step of a transaction over several shards. Its result is a [io.concordkv.txn.StepResult].
  ///
  /// A `part` holds the conditions and writes in one shard: puts and deletions in `success`, and
  /// nothing in `failure`.
  sealed interface TransactionStep extends Command {}

  /// Checks the conditions of a part, locks its keys and stores its writes as an intent. Nothing is
  /// written before [Resolve].
  record Prepare(TransactionId transaction, TransactionRank rank, Operation.GuardedCommit part)
      implements TransactionStep {}

  /// Decides a transaction, in the shard of its coordinator. If the conditions of `part` hold, its
  /// application is the commit point of the whole transaction.
  ///
  /// @param participants the other shards of the transaction. If there are any, a transaction
  ///   record remains until [Forget]
  /// @param idempotencyKey identifies the commit in all its attempts. It is empty if the commit has
  ///   no key
  /// @param resent whether the client may have sent the commit before. Its failure is then stored,
  ///   too, so that no earlier attempt can commit later
  /// @param abort whether a participant has refused its part. The transaction fails, and its
  ///   outcome is stored
  /// @param keptApart whether the outcome is stored among those of resent commits, where other
  ///   commits cannot displace it
  record Decide(
      TransactionId transaction,
      List<Long> participants,
      Bytes idempotencyKey,
      boolean resent,
      boolean abort,
      Operation.GuardedCommit part,
      boolean keptApart)
      implements TransactionStep {
    public Decide {
      participants = List.copyOf(participants);
    }

    public Decide withPart(Operation.GuardedCommit other) {
      return new Decide(transaction, participants, idempotencyKey, resent, abort, other, keptApart);
    }
  }

  /// Deletes the intent of a transaction, and applies its writes if the transaction has committed.
  record Resolve(TransactionId transaction, boolean committed) implements TransactionStep {}

  /// Deletes transaction records whose participants have all resolved, and old idempotency keys.
  ///
  /// @param keysUpTo the log index up to which idempotency keys are deleted, or 0 if none is
  ///   deleted
  record Forget(List<TransactionId> transactions, long keysUpTo) implements TransactionStep {
    public Forget {
      transactions = List.copyOf(transactions);
    }
  }

  /// Commands about members. They also reach members without data.
  sealed interface Membership extends Command {}

  /// Publishes the name and the client URLs of a member. The configuration stays the same.
  ///
  /// @param directoryId random id of the data directory. A member with the same id and another
  ///   value has lost acknowledged data
  record Publish(long member, String name, List<String> clientUrls, long directoryId)
      implements Membership {
    public Publish {
      clientUrls = List.copyOf(clientUrls);
    }
  }

  /// The first members, in order of id; in the log's first entry.
  record Found(List<Founder> founders) implements Membership {
    public Found {
      founders = List.copyOf(founders);
    }
  }

  record Founder(long member, List<String> peerUrls) {
    public Founder {
      peerUrls = List.copyOf(peerUrls);
    }
  }

  record AddMember(long member, List<String> peerUrls, MemberType type) implements Membership {
    public AddMember {
      peerUrls = List.copyOf(peerUrls);
    }
  }

  record RemoveMember(long member) implements Membership {}

  /// Releases removed members. A majority of the remaining members has stored the removal, so no
  /// election can need the votes of the removed ones.
  record ReleaseMembers(List<Long> members) implements Membership {
    public ReleaseMembers {
      members = List.copyOf(members);
    }
  }

  /// A learner becomes a voter.
  record PromoteMember(long member) implements Membership {}

  /// Replaces members by others, all in one configuration change.
  record ReplaceMembers(List<Succession> successions) implements Membership {
    public ReplaceMembers {
      successions = List.copyOf(successions);
    }
  }

  /// @param peerUrls URLs of a new member, or empty if the successor is an existing learner
  record Succession(long member, long successor, List<String> peerUrls) {
    public Succession {
      peerUrls = List.copyOf(peerUrls);
    }

    public boolean promotes() {
      return peerUrls.isEmpty();
    }
  }

  /// Records that an operator let the survivors continue alone after the loss of the quorum.
  ///
  /// @param by the operator, as the machine names them
  record Recover(List<Long> survivors, String by) implements Membership {
    /// The number of terms that the shard of a keyspace skips. Other shards may have intents from
    /// terms that this replica has missed, and only a leader of a later term can end them.
    public static final long SKIPPED_TERMS = 1_000_000;

    public Recover {
      survivors = List.copyOf(survivors);
    }
  }

  /// Changes the peer URLs of a member. The configuration stays the same.
  record UpdateMember(long member, List<String> peerUrls) implements Membership {
    public UpdateMember {
      peerUrls = List.copyOf(peerUrls);
    }
  }
}
