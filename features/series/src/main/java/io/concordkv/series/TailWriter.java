package io.concordkv.series;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.series.points.PointCodec;
import io.concordkv.series.points.SeriesKeys;
import io.concordkv.series.points.SeriesName;
import io.concordkv.series.points.SortedPoints;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/// Appends points to one shard of a keyspace without partitions.
///
/// Each tail takes memory on all replicas, and a read merges all tails of its series. So a commit
/// checks their number. At a limit the writer packs tails first, which throttles it.
final class TailWriter implements SeriesWriter {

  /// A series with this number of tails takes no append.
  private static final int FULL_TAILS = 64;

  /// The most tails that a series can have.
  static final int MAX_TAILS = FULL_TAILS + MAX_POINTS / PointCodec.MAX_POINTS;

  private final SeriesStore store;
  private final MemoryAccount memory;
  private final LongSupplier maxShardTails;

  /// Packers are safe without it, but would repeat the work of each other.
  private final ReentrantLock packing = new ReentrantLock(true);

  private Bytes position = SeriesKeys.TAILS.key();

  private record Entry(SeriesKeys series, Operation operation, long bytes) {}

  /// @param memory for packing
  TailWriter(SeriesStore store, MemoryAccount memory, LongSupplier maxShardTails) {
    this.store = store;
    this.memory = memory;
    this.maxShardTails = maxShardTails;
  }

  @Override
  public void append(Map<SeriesName, SortedPoints> all, BooleanSupplier ended) {
    var batch = new ArrayList<Entry>();
    long bytes = 0;
    for (var each : all.entrySet()) {
      var entry = entry(each.getKey(), each.getValue());
      if (bytes + entry.bytes > SeriesStore.COMMIT_BYTES) {
        commit(batch, ended);
        batch.clear();
        bytes = 0;
      }
      batch.add(entry);
      bytes += entry.bytes;
    }
    commit(batch, ended);
  }

  private static Entry entry(SeriesName name, SortedPoints points) {
    var series = name.keys();
    var key = series.name(name.name());
    var labels = name.encode();
    var operations = new ArrayList<Operation>();
    operations.add(
        SeriesStore.guarded(List.of(SeriesStore.put(key, labels)), SeriesStore.changedAt(key, 0)));
    long bytes = 2L * key.length() + labels.length();
    for (int first = 0; first < points.size(); first += PointCodec.MAX_POINTS) {
      var value = PointCodec.encode(points.slice(first, first + PointCodec.MAX_POINTS));
      operations.add(SeriesStore.put(series.tail(ThreadLocalRandom.current().nextLong()), value));
      bytes += value.length() + SeriesStore.OPERATION_BYTES;
    }
    return new Entry(
        series,
        SeriesStore.guarded(operations, SeriesStore.fewerKeys(series.tails(), FULL_TAILS)),
        bytes);
  }

  private void commit(List<Entry> batch, BooleanSupplier ended) {
    var rest = batch;
    for (int attempt = 0; !rest.isEmpty(); attempt++) {
      if (attempt == MAX_ATTEMPTS || ended.getAsBoolean()) {
        throw new ConcordException(ErrorCode.TOO_MANY_REQUESTS);
      }
      var done =
          store.commit(
              SeriesStore.guarded(
                  rest.stream().map(Entry::operation).toList(),
                  SeriesStore.fewerKeys(SeriesKeys.TAILS, maxShardTails.getAsLong())));
      if (done.succeeded()) {
        rest =
            IntStream.range(0, rest.size())
                .filter(i -> !((Result.Committed) done.results().get(i)).succeeded())
                .mapToObj(rest::get)
                .toList();
        packFull(rest);
      } else {
        relieve();
      }
    }
  }

  private void packFull(List<Entry> refused) {
    if (!refused.isEmpty()) {
      pack(packer ->
          refused.stream()
              .map(Entry::series)
              .filter(each -> store.keys(each.tails(), 1).count() >= FULL_TAILS)
              .forEach(packer::pack));
    }
  }

  @Override
  public void relieve() {
    pack(packer -> {
      if (store.keys(SeriesKeys.TAILS, 1).count() >= maxShardTails.getAsLong() / 2) {
        resume(packer);
      }
    });
  }

  @Override
  public void packAll() {
    pack(this::resume);
  }

  /// Begins where a failed run has ended, so that the last series are not starved.
  private void resume(ChunkPacker packer) {
    try {
      packer.packFrom(position);
    } finally {
      position = packer.position();
    }
  }

  @Override
  public void expire(long oldestMillis, boolean unpacked) {
    if (oldestMillis > SortedPoints.FIRST_MILLIS) {
      pack(packer -> {
        if (unpacked) {
          packer.expireTails(oldestMillis);
        }
        packer.expire(oldestMillis);
      });
    }
  }

  /// Runs `work` as the only packer of this replica.
  private void pack(Consumer<ChunkPacker> work) {
    SeriesWriter.exclusively(
        packing,
        () -> {
          try (var packer = new ChunkPacker(store, memory, store.rewriteBytes())) {
            work.accept(packer);
            packer.flush();
          }
        });
  }
}
