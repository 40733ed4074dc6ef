package io.concordkv.node.standby;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.JournalDestination;
import io.concordkv.backup.journal.JournalItem;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.env.Env;
import io.concordkv.base.wiring.Completion;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.zip.CRC32C;

/// A standby as the destination of a copy, with a fingerprint of the last copied records of each
/// shard. On the loop.
///
/// The cut stores the fingerprint of its last record in place of the latest time, as a negative
/// number.
final class RecordFingerprints implements JournalDestination {
  /// Limit of the fingerprints after the cut. Beyond it, a shard keeps only its newest one.
  private static final int MAX_PENDING = 50_000;

  /// A larger record is too expensive to read twice.
  private static final int MAX_OVERLAP_BYTES = 16 << 10;

  private final JournalDestination destination;
  private final int maxPending;

  /// By shard and position.
  private final TreeMap<Long, TreeMap<Long, Long>> known = new TreeMap<>();

  /// The shards whose last record exceeds [#MAX_OVERLAP_BYTES].
  private final TreeSet<Long> large = new TreeSet<>();

  /// The number of fingerprints in all shards.
  private int count;

  RecordFingerprints(Env env, JournalDestination destination) {
    maxPending = env.limit("standby/fingerprints", MAX_PENDING, 8);
    this.destination = destination;
  }

  /// Below [ShardPositions#ABSENT]. The time tells equal writes in two histories apart.
  static long fingerprint(JournalItem.Change record) {
    var crc = new CRC32C();
    crc.update(record.command().toByteBuffer());
    return -2 - ((record.millis() & 0x3fff_ffff) << 32 | crc.getValue());
  }

  private NavigableMap<Long, Long> of(long shard) {
    return known.computeIfAbsent(shard, _ -> new TreeMap<>());
  }

  /// Whether another record was copied at the position of `record`.
  boolean contradicts(long shard, JournalItem.Change record) {
    var copied = of(shard).get(record.position());
    return copied != null && copied != fingerprint(record);
  }

  /// Whether the record at this position is known, and cheap to read again.
  boolean canCompare(long shard, long position) {
    return of(shard).containsKey(position) && !large.contains(shard);
  }

  /// The position of the last known record, or 0 if none is known.
  long last(long shard) {
    return of(shard).isEmpty() ? 0 : of(shard).lastKey();
  }

  @Override
  public void open(Completion<ShardPositions> reply) {
    destination.open(
        reply.after(cut -> {
          known.clear();
          large.clear();
          destination
              .newestMillis()
              .byShard()
              .forEach((shard, stored) -> {
                if (stored < ShardPositions.ABSENT) {
                  of(shard).put(cut.of(shard), stored);
                }
              });
          count = known.size();
          reply.done(cut);
        }));
  }

  @Override
  public ShardPositions newestMillis() {
    var times = new TreeMap<>(destination.newestMillis().byShard());
    times.values().removeIf(stored -> stored < 0);
    return new ShardPositions(times);
  }

  @Override
  public void catalog(ClusterCatalog catalog, Completion<Boolean> reply) {
    destination.catalog(catalog, reply);
  }

  @Override
  public void append(long shard, List<JournalItem> items, Completion<Boolean> reply) {
    var records = of(shard);
    count -= records.size();
    for (var item : items) {
      if (item instanceof JournalItem.Change record) {
        if (count + records.size() >= maxPending && records.size() > 1) {
          records.pollLastEntry();
        }
        records.put(record.position(), fingerprint(record));
      }
    }
    count += records.size();
    if (items.getLast().sizeBytes() > MAX_OVERLAP_BYTES) {
      large.add(shard);
    } else {
      large.remove(shard);
    }
    destination.append(shard, items, reply);
  }

  @Override
  public void commit(ShardPositions cut, Completion<Boolean> reply) {
    commit(cut, ShardPositions.NONE, reply);
  }

  @Override
  public void commit(ShardPositions cut, ShardPositions newestMillis, Completion<Boolean> reply) {
    var stored = new TreeMap<>(newestMillis.byShard());
    known.forEach((shard, records) -> {
      var last = records.get(cut.of(shard));
      if (last != null) {
        stored.put(shard, last);
      }
    });
    destination.commit(
        cut,
        new ShardPositions(stored),
        reply.after(done -> {
          known.forEach((shard, records) -> records.headMap(cut.of(shard)).clear());
          known.values().removeIf(TreeMap::isEmpty);
          large.retainAll(known.keySet());
          count = known.values().stream().mapToInt(TreeMap::size).sum();
          reply.done(done);
        }));
  }
}
