package io.concordkv.node.standby;

import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.Bytes;
import io.concordkv.base.wiring.Completion;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.api.FanOut;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.command.Command;
import io.concordkv.node.command.EnvelopeCodec;
import io.concordkv.node.copy.ClusterJournals;
import io.concordkv.node.copy.ClusterSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Reads the records of a fenced cluster behind the cut of the failover.
final class LostRecords {
  private static final int MAX_CHANGES = 1000;
  private static final int MAX_KEYS = 3;
  private static final int MAX_KEY_BYTES = 100;

  private final ShardMap map;
  private final ShardPositions cut;
  private final ClusterSource source;
  private final int limit;
  private final List<Standby.LostChange> changes = new ArrayList<>();
  private final TreeSet<String> unknown = new TreeSet<>();
  private final TreeSet<String> unverified = new TreeSet<>();

  LostRecords(ClusterJournals journals, int limit) {
    this.limit = Math.clamp(limit, 0, MAX_CHANGES);
    map = journals.context().map();
    cut = journals.context().copies().pair().cut();
    source = new ClusterSource(journals, "", Duration.ZERO);
  }

  void read(LostSettings settings, Completion<Standby.Loss> reply) {
    if (cut.byShard().isEmpty()) {
      // The losses of all keyspaces are unknown.
      readShards(0, reply);
      return;
    }
    settings.read(
        Completion.of(
            found -> {
              found.stream().limit(limit).forEach(changes::add);
              readShards(found.size(), reply);
            },
            _ -> {
              var peer = settings.context().copies().pair().peer();
              unknown.add("drops and settings (" + peer + " does not respond)");
              readShards(0, reply);
            }));
  }

  private void readShards(long lostSettings, Completion<Standby.Loss> reply) {
    FanOut.<Long, Long>all(
        map.shards().stream().map(ShardDescriptor::id).toList(),
        this::readIfContinued,
        reply.after(counts -> {
          changes.sort(Comparator.comparingLong(Standby.LostChange::millis));
          reply.done(
              new Standby.Loss(
                  changes,
                  lostSettings + counts.values().stream().mapToLong(Long::longValue).sum(),
                  List.copyOf(unknown),
                  List.copyOf(unverified)));
        }));
  }

  /// On older disks, other records than the copied ones can precede the cut. Only the fingerprint
  /// of the last copied record rules that out.
  private void readIfContinued(long shard, Completion<Long> reply) {
    long last = cut.of(shard);
    long copied = cut.of(-shard);
    if (last <= 0) {
      read(shard, last, reply);
      return;
    }
    source.records(
        shard,
        last - 1,
        reply.after(found -> {
          var own =
              found.records().stream()
                  .filter(each -> each.position() == last && copied != ShardPositions.ABSENT)
                  .map(RecordFingerprints::fingerprint)
                  .findFirst();
          if (own.orElse(copied) != copied || found.position() < last) {
            unknown.add(map.nameOfShard(shard) + " (it has run on an earlier state of its disks)");
            reply.done(0L);
            return;
          } else if (own.isEmpty()) {
            unverified.add(map.nameOfShard(shard));
          }
          read(shard, last, reply);
        }));
  }

  /// Replies with the number of the lost records of a shard.
  private void read(long shard, long after, Completion<Long> reply) {
    var keyspace = map.nameOfShard(shard);
    source.records(
        shard,
        after,
        reply.after(found -> {
          found.records().stream()
              .limit(limit - changes.size())
              .forEach(each ->
                  changes.add(
                      new Standby.LostChange(
                          keyspace,
                          shard,
                          each.revision(),
                          each.millis(),
                          summary(EnvelopeCodec.decodeBare(each.command())))));
          if (found.needsBase()) {
            unknown.add(keyspace);
            reply.done(0L);
          } else if (found.records().isEmpty() || changes.size() == limit) {
            reply.done(found.position() - cut.of(shard));
          } else {
            read(shard, found.records().getLast().position(), reply);
          }
        }));
  }

  private static String summary(Command command) {
    return switch (command) {
      case Command.Change(var change) -> summary(change);
      case Command.Auth(var change) -> "users: " + change.getClass().getSimpleName();
      case Command.Prepare prepare ->
          "prepare " + prepare.transaction() + ": " + summary(prepare.part().success());
      case Command.Decide decide ->
          (decide.abort() ? "abort " : "commit ")
              + decide.transaction()
              + ": "
              + summary(decide.part().success());
      case Command.Resolve(var id, var committed) -> (committed ? "commit " : "abort ") + id;
      default -> "forget ended transactions";
    };
  }

  private static String summary(Mutation change) {
    return switch (change) {
      case Operation.Put put -> "put " + shown(put.key());
      case Operation.DeleteRange delete ->
          (delete.span().single() ? "delete " : "delete from ") + shown(delete.span().key());
      case Operation.GuardedCommit commit ->
          "txn "
              + summary(commit.success())
              + (commit.failure().isEmpty() ? "" : ", else " + summary(commit.failure()));
      case Mutation.Compact(var revision) -> "compact " + revision;
      case Mutation.GrantLease(var id, _) -> "grant lease " + Long.toHexString(id);
      case Mutation.RevokeLease(var id) -> "revoke lease " + Long.toHexString(id);
    };
  }

  private static String summary(List<Operation> operations) {
    return operations.isEmpty()
        ? "no write"
        : operations.stream()
            .limit(MAX_KEYS)
            .map(each ->
                each instanceof Operation.GuardedCommit
                    ? "txn"
                    : each instanceof Mutation change ? summary(change) : "get")
            .collect(Collectors.joining(", ", "", operations.size() > MAX_KEYS ? ", ..." : ""));
  }

  private static String shown(Bytes key) {
    return key.length() > MAX_KEY_BYTES ? key.slice(0, MAX_KEY_BYTES) + "..." : key.toString();
  }
}
