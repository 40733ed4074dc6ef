package io.concordkv.sim.model;

import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Outcome;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.CommandEnvelope;
import io.concordkv.raft.Configuration;
import io.concordkv.txn.TransactionId;
import java.util.Set;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/// One committed entry, and the state after it.
///
/// @param nanos the time at which the oracle first saw the commit
/// @param envelope the command, alone or beside a configuration; null if there is none
/// @param outcome the outcome for the requester; null unless the command changes the keyspace
/// @param compactRevision the compaction revision; -1 if never compacted
/// @param configuration the last configuration in the log; null before the first one
/// @param published the last published data of each member, by member id
/// @param auth the users, roles and permissions
/// @param authRefusal why a change of users or a login was refused, or null if it was accepted
/// @param alarms the active alarms
/// @param intents the transactions over several shards whose keys are locked
/// @param records the committed transactions that other shards may not have resolved
public record ReplayStep(
    long index,
    long term,
    long nanos,
    @Nullable CommandEnvelope envelope,
    @Nullable Outcome outcome,
    long revision,
    long compactRevision,
    SortedMap<Long, Long> leases,
    @Nullable Configuration configuration,
    SortedMap<Long, Command.Publish> published,
    AuthState auth,
    @Nullable ErrorCode authRefusal,
    Set<Alarm> alarms,
    Set<TransactionId> intents,
    Set<TransactionId> records) {
  /// The requested change of the keyspace; null if there is none.
  public @Nullable Mutation mutation() {
    return envelope != null && envelope.command() instanceof Command.Change(var mutation)
        ? mutation
        : null;
  }
}
