package io.concordkv.node.command;

import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.node.auth.Principal;
import org.jspecify.annotations.Nullable;

/// A command with every value that is decided before the proposal.
///
/// @param group the group of the shard
/// @param shardEpoch reserved, always 0
/// @param principal the authenticated user. If it is empty, there is none, or the cluster itself
///   acts if `authRevision` is 1
/// @param authRevision revision of the users and roles at which the identity was proved, or 0 if
///   there is no user
/// @param proposedAtMillis wall clock of the proposer; it decides about no key and no user
/// @param mainRevision the revision from the keyspace's sequencer, or 0 for the next one at the
///   time of application
/// @param authorityTerm reserved, always 0
/// @param resolvedRevision reserved, always 0
/// @param needs the positions of other shards on which a step of a transaction depends, or null if
///   they are unknown
/// @param key the idempotency key of a [Command.Change], or null if it has none
public record CommandEnvelope(
    long group,
    long shardEpoch,
    RequestId request,
    String principal,
    long authRevision,
    long proposedAtMillis,
    long mainRevision,
    long authorityTerm,
    long resolvedRevision,
    Command command,
    @Nullable ShardPositions needs,
    @Nullable WriteKey key) {

  /// The envelope for one shard without a user: the revision is assigned at application.
  public static CommandEnvelope of(
      long group, RequestId request, long proposedAtMillis, Command command) {
    return of(group, request, Principal.NOBODY, proposedAtMillis, command);
  }

  /// An envelope for `command` on behalf of the user `by`.
  public static CommandEnvelope of(
      long group, RequestId request, Principal by, long proposedAtMillis, Command command) {
    return of(group, request, by, proposedAtMillis, command, null);
  }

  /// An envelope for `command` on behalf of the user `by`, with the idempotency key of a change.
  public static CommandEnvelope of(
      long group,
      RequestId request,
      Principal by,
      long proposedAtMillis,
      Command command,
      @Nullable WriteKey key) {
    return new CommandEnvelope(
        group, 0, request, by.name(), by.revision(), proposedAtMillis, 0, 0, 0, command, null, key);
  }

  public Principal by() {
    return new Principal(principal, authRevision);
  }
}
