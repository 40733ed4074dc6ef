package io.concordkv.series;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryReservation;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.series.points.PointCodec;
import io.concordkv.series.points.SeriesKeys;
import io.concordkv.series.points.SortedPoints;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Moves points from tails into chunks, and deletes expired chunks. One thread uses it for one run.
///
/// 1. Read the tails of a series, and merge the oldest ones: as many as the memory permits.
/// 2. Write their points into the chunks, in commits of a bounded size. Readers see no change,
///    since the tails still win.
/// 3. The last commit deletes the tails. Small series share a commit.
///
/// Invariant: each commit compares the revision of the oldest tail, and writes or deletes that
/// tail. So of two packers, one fails at its next commit. An outdated read or a crash loses no
/// point.
final class ChunkPacker implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ChunkPacker.class);

  private final SeriesStore store;
  private final MemoryAccount account;
  private final MemoryReservation memory;
  private final int commitBytes;
  private final PointCodec codec = new PointCodec();
  private final List<Operation> pending = new ArrayList<>();
  private long pendingBytes;
  private Bytes position = SeriesKeys.TAILS.key();

  ChunkPacker(SeriesStore store, MemoryAccount account, int commitBytes) {
    this.store = store;
    this.account = account;
    this.commitBytes = commitBytes;
    memory = account.open();
  }

  /// Packs all series of the shard.
  void packAll() {
    packFrom(SeriesKeys.TAILS.key());
  }

  /// Packs the tails from the key `first` on, and then those before it.
  void packFrom(Bytes first) {
    packTails(new Span(first, SeriesKeys.TAILS.end()));
    packTails(new Span(SeriesKeys.TAILS.key(), first));
  }

  /// The tail that packing has reached.
  Bytes position() {
    return position;
  }

  /// Deletes the tails whose points all lie before `oldestMillis`.
  void expireTails(long oldestMillis) {
    reserve(0);
    visit(
        SeriesKeys.TAILS,
        key -> {
          var tail = store.first(Span.of(key));
          if (tail != null && codec.decode(tail).after(oldestMillis - 1).size() == 0) {
            add(SeriesStore.delete(Span.of(key)), SeriesStore.OPERATION_BYTES);
          }
          return key.successor();
        });
  }

  private void packTails(Span tails) {
    visit(
        tails,
        key -> {
          position = key;
          var series = SeriesKeys.of(key);
          pack(series);
          return key.compareTo(series.tails().end()) < 0 ? series.tails().end() : key.successor();
        });
  }

  /// Deletes the chunks, and then the series, whose points all lie before `oldestMillis`.
  void expire(long oldestMillis) {
    visit(
        SeriesKeys.NAMES,
        key -> {
          expire(key, oldestMillis);
          return key.successor();
        });
  }

  /// @param work returns the key at which the visit continues
  private void visit(Span span, UnaryOperator<Bytes> work) {
    boolean warned = false;
    for (var found = store.keys(span, 1).pairs(); !found.isEmpty(); ) {
      var key = found.getFirst().key();
      var next = key.successor();
      try {
        next = work.apply(key);
      } catch (ConcordException e) {
        if (e.code() != ErrorCode.FOREIGN_SERIES_KEY) {
          throw e;
        }
        if (!warned) {
          LOG.warn("series skipped cause={}", e.getMessage());
        }
        warned = true;
      }
      found = store.keys(new Span(next, span.end()), 1).pairs();
    }
    flush();
  }

  /// Packs one series. Its last commit waits for [#flush].
  void pack(SeriesKeys series) {
    var found = store.read(RangeQuery.of(series.tails()).limit(TailWriter.MAX_TAILS));
    if (found.more()) {
      throw SeriesKeys.foreign(series.tails().key());
    }
    var rest =
        found.pairs().stream().sorted(Comparator.comparingLong(KeyValue::createRevision)).toList();
    long readBytes = rest.stream().mapToLong(each -> each.value().length()).sum();
    while (!rest.isEmpty()) {
      int count = rest.size();
      while (count > 1 && !tryReserve(readBytes + PointCodec.mergeBytes(rest.subList(0, count)))) {
        count /= 2;
      }
      var tails = rest.subList(0, count);
      rest = rest.subList(count, rest.size());
      reserve(readBytes + PointCodec.mergeBytes(tails));
      pack(series, tails);
      if (!rest.isEmpty()) {
        flush();
        // Another packer may have taken over. Newer tails must not overtake those that it has left.
        if (store.first(Span.of(tails.getLast().key())) != null) {
          return;
        }
      }
    }
  }

  /// @param tails the oldest ones of the series, in their order
  private void pack(SeriesKeys series, List<KeyValue> tails) {
    var oldest = tails.getFirst();
    long revision = oldest.modRevision();
    var changes = new ArrayList<Operation>();
    long bytes = 0;
    int mostPoints = Math.max(1, commitBytes / (Long.BYTES + Double.BYTES));
    for (var rest = codec.merge(tails); rest.size() > 0; ) {
      var chunk = store.first(series.chunksFrom(rest.time(0)));
      long bound = chunk == null ? SeriesKeys.OPEN : SeriesKeys.bound(chunk.key());
      var added = rest.upTo(bound).slice(0, mostPoints);
      rest = rest.slice(added.size(), rest.size());
      bytes +=
          divide(series, chunk == null ? added : codec.decode(chunk).with(added), bound, changes);
      // Further points for the same chunk need its new parts in the store.
      if (rest.size() > 0 && (bytes >= commitBytes || rest.time(0) <= bound)) {
        changes.add(SeriesStore.put(oldest.key(), oldest.value()));
        var step =
            store.rewrite(
                SeriesStore.guarded(changes, SeriesStore.changedAt(oldest.key(), revision)));
        if (!step.succeeded()) {
          return;
        }
        revision = step.revision();
        changes.clear();
        bytes = 0;
      }
    }
    tails.forEach(each -> changes.add(SeriesStore.delete(Span.of(each.key()))));
    add(
        SeriesStore.guarded(changes, SeriesStore.changedAt(oldest.key(), revision)),
        bytes + (long) tails.size() * SeriesStore.OPERATION_BYTES);
  }

  /// Adds the puts that replace a chunk, and returns their size. The open chunk leaves full ones
  /// behind. Others split evenly, or each late point would make a chunk of its own.
  private static long divide(
      SeriesKeys series, SortedPoints points, long bound, List<Operation> changes) {
    int size =
        bound == SeriesKeys.OPEN
            ? PointCodec.MAX_POINTS
            : Math.ceilDiv(points.size(), Math.ceilDiv(points.size(), PointCodec.MAX_POINTS));
    long bytes = 0;
    for (int first = 0; first < points.size(); first += size) {
      var value = PointCodec.encode(points.slice(first, first + size));
      changes.add(
          SeriesStore.put(
              series.chunk(first + size < points.size() ? points.time(first + size - 1) : bound),
              value));
      bytes += value.length() + SeriesStore.OPERATION_BYTES;
    }
    return bytes;
  }

  private void expire(Bytes name, long oldestMillis) {
    var series = SeriesKeys.of(name);
    reserve(0);
    var first = store.first(series.chunks());
    if (first == null) {
      add(
          SeriesStore.guarded(
              List.of(SeriesStore.delete(Span.of(name))),
              SeriesStore.fewerKeys(series.chunks(), 1),
              SeriesStore.fewerKeys(series.tails(), 1)),
          SeriesStore.OPERATION_BYTES + name.length());
      return;
    }
    long bound = SeriesKeys.bound(first.key());
    if (bound < oldestMillis) {
      add(
          SeriesStore.delete(new Span(first.key(), series.chunk(oldestMillis))),
          SeriesStore.OPERATION_BYTES);
    } else if (bound == SeriesKeys.OPEN
        && codec.decode(first).after(oldestMillis - 1).size() == 0) {
      add(
          SeriesStore.guarded(
              List.of(SeriesStore.delete(Span.of(name)), SeriesStore.delete(series.chunks())),
              SeriesStore.changedAt(first.key(), first.modRevision()),
              SeriesStore.fewerKeys(series.tails(), 1)),
          SeriesStore.OPERATION_BYTES + name.length());
    }
  }

  private long missingBytes(long tailBytes) {
    return tailBytes + 2L * PointCodec.WORKING_BYTES + 3L * commitBytes - memory.bytes();
  }

  private boolean tryReserve(long tailBytes) {
    long missing = missingBytes(tailBytes);
    return missing <= 0 || memory.tryAdd(missing);
  }

  private void reserve(long tailBytes) {
    if (!tryReserve(tailBytes)) {
      throw account.refusal(missingBytes(tailBytes));
    }
  }

  private void add(Operation operation, long bytes) {
    if (pendingBytes + bytes > commitBytes) {
      flush();
    }
    pending.add(operation);
    pendingBytes += bytes;
  }

  /// Commits the waiting changes.
  void flush() {
    if (!pending.isEmpty()) {
      var _ = store.rewrite(SeriesStore.guarded(pending));
      pending.clear();
      pendingBytes = 0;
    }
  }

  @Override
  public void close() {
    memory.close();
  }
}
