package io.concordkv.node.standby;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.JournalSource;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.wiring.Completion;
import io.concordkv.node.api.FanOut;
import io.concordkv.node.copy.CopyContext;
import io.concordkv.node.journal.DestinationShard;
import io.concordkv.node.journal.ShardJournal;
import java.util.List;
import java.util.TreeSet;

/// The primary as the source of a standby, as long as it continues the copied history. A clone or
/// an older snapshot of its disks has the same ids, but other changes. On the loop.
///
/// - A read of records begins with the last copied one, and compares its fingerprint.
/// - After an interruption, all shards are compared before the next catalog is passed on.
/// - A catalog is no older than the previous one, and lacks only shards that were dropped.
///
/// After a mismatch, all reads fail until the source has the copied records again.
final class ContinuedSource implements JournalSource {
  private final CopyContext context;
  private final JournalSource source;
  private final RecordFingerprints copied;
  private final TreeSet<Long> diverged = new TreeSet<>();

  /// Whether the primary's last catalog lacks changes that were copied.
  private boolean olderCatalog;

  /// The highest version of a catalog so far.
  private long catalogVersion;

  /// Whether all shards have to be compared before the copy continues.
  private boolean doubted = true;

  /// Whether a mismatch has ever stopped the copy.
  private boolean hasRefused;

  ContinuedSource(CopyContext context, JournalSource source, RecordFingerprints copied) {
    this.context = context;
    this.source = source;
    this.copied = copied;
  }

  /// Compares all shards with the next catalog.
  void doubt() {
    doubted = true;
  }

  /// The difference between the source and the copy, or empty if none was found.
  String mismatch() {
    if (diverged.isEmpty() && !olderCatalog) {
      return "";
    }
    var shard = diverged.isEmpty() ? null : context.copies().shards().get(diverged.first());
    return (shard == null
            ? "the keyspaces are older than their copies"
            : "the keyspace %s lacks changes that its copy has"
                .formatted(context.map().nameOfShard(shard.local())))
        + ": the cluster runs on an earlier state of its disks, or is a clone";
  }

  /// Whether the right source is back after a mismatch.
  boolean hasRecovered() {
    return hasRefused && mismatch().isEmpty();
  }

  /// Passes on a result, unless a mismatch is known by then.
  private <T> Completion<T> unlessDiverged(Completion<T> reply) {
    return reply.after(result -> {
      var mismatch = mismatch();
      if (mismatch.isEmpty()) {
        reply.done(result);
      } else {
        hasRefused = true;
        reply.failed(new ConcordException(ErrorCode.BACKUP_DAMAGED, mismatch));
      }
    });
  }

  @Override
  public void catalog(Completion<ClusterCatalog> reply) {
    var shards = context.copies().liveShards();
    long least = catalogVersion;
    Completion<ClusterCatalog> checked =
        unlessDiverged(
            Completion.of(
                catalog -> {
                  catalogVersion = Math.max(catalogVersion, catalog.version());
                  reply.done(catalog);
                },
                error -> {
                  doubt();
                  reply.failed(error);
                }));
    source.catalog(
        checked.after(catalog ->
            lacksShards(
                catalog,
                shards,
                checked.after(lacks -> {
                  olderCatalog = lacks || catalog.version() < least;
                  compareAll(shards, checked.after(_ -> checked.done(catalog)));
                }))));
  }

  /// A cluster reports the drop of each shard that it ever had.
  private void lacksShards(
      ClusterCatalog catalog, List<DestinationShard> shards, Completion<Boolean> reply) {
    var missing = new TreeSet<>(shards.stream().map(DestinationShard::source).toList());
    catalog.shardIds().forEach(missing::remove);
    if (missing.isEmpty()) {
      reply.done(false);
    } else {
      source.positions(
          List.copyOf(missing),
          reply.after(found -> reply.done(!found.byShard().keySet().containsAll(missing))));
    }
  }

  private void compareAll(List<DestinationShard> shards, Completion<Boolean> reply) {
    var due = doubted || !diverged.isEmpty() ? shards : List.<DestinationShard>of();
    doubted = false;
    FanOut.<DestinationShard, Boolean>some(due, this::compare, reply.after(_ -> reply.done(true)));
  }

  private void compare(DestinationShard shard, Completion<Boolean> reply) {
    long id = shard.source();
    long last = Math.max(shard.position(), copied.last(id));
    if (last == 0) {
      reply.done(true);
      return;
    }
    source.records(
        id,
        last - 1,
        reply.after(read -> {
          if (read.position() < last || contradicts(id, read)) {
            diverged.add(id);
          } else if (!read.needsBase() || read.position() - last >= ShardJournal.LEAST_BUMP) {
            // A trimmed journal proves nothing. A bump asks all readers to take a new base.
            diverged.remove(id);
          }
          reply.done(true);
        }));
  }

  private boolean contradicts(long shard, Records read) {
    return read.records().stream().anyMatch(record -> copied.contradicts(shard, record));
  }

  @Override
  public void records(long shard, long after, Completion<Records> reply) {
    if (!copied.canCompare(shard, after)) {
      read(shard, after, reply);
      return;
    }
    read(
        shard,
        after - 1,
        reply.after(read -> {
          var fresh = read.records().stream().filter(each -> each.position() > after).toList();
          if (fresh.isEmpty() && read.position() != after) {
            read(shard, after, reply);
          } else {
            reply.done(new Records(fresh, false, read.position()));
          }
        }));
  }

  private void read(long shard, long after, Completion<Records> reply) {
    source.records(
        shard,
        after,
        reply.after(read -> {
          if (contradicts(shard, read)) {
            diverged.add(shard);
          }
          unlessDiverged(reply).done(read);
        }));
  }

  @Override
  public void base(long shard, Bytes cursor, Completion<BasePart> reply) {
    source.base(shard, cursor, unlessDiverged(reply));
  }

  @Override
  public void positions(List<Long> shards, Completion<ShardPositions> reply) {
    source.positions(shards, unlessDiverged(reply));
  }

  @Override
  public void recentPositions(Completion<ShardPositions> reply) {
    source.recentPositions(reply);
  }

  @Override
  public void retain(ShardPositions durable, Completion<Boolean> reply) {
    source.retain(
        durable,
        Completion.of(
            reply::done,
            error -> {
              doubt();
              reply.failed(error);
            }));
  }

  @Override
  public void release(Completion<Boolean> reply) {
    source.release(reply);
  }
}
