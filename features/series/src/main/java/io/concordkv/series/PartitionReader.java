package io.concordkv.series;

import io.concordkv.base.Bytes;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Span;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.series.points.BlockKey;
import io.concordkv.series.points.ColumnCodec;
import io.concordkv.series.points.PointCodec;
import io.concordkv.series.points.PointColumn;
import io.concordkv.series.points.SeriesKeys;
import io.concordkv.series.points.SeriesPartition;
import io.concordkv.series.points.SortedPoints;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/// Reads batches and blocks, in a keyspace with partitions.
///
/// One transaction reads all batches of a partition and the next blocks of some groups, so packing
/// hides no point. Later reads use these batches again, unless they find a newer block. Each read
/// also keeps the columns of announced series that it comes across.
final class PartitionReader implements PointReader {
  private static final int PAGE_BLOCKS = 16;

  /// Limit of the groups in a read. They fit into the default of `--max-txn-ops`.
  private static final int MAX_GROUPS = 32;

  /// The size of blocks in a read, and of kept columns, beyond which nothing is read ahead.
  private static final long AHEAD_BYTES = 1 << 20;

  /// The size of kept batches beyond which they make room for those of another partition.
  private static final long KEPT_BYTES = 8 << 20;

  /// The method `Txn` of the keyspace.
  interface Source {
    TxnResponse read(TxnRequest request, AssembledAnswer.Part memory) throws StatusException;
  }

  /// @param pairs oldest first; all that have points from `fromMillis` on
  private record Batches(List<KeyValue> pairs, long revision, long fromMillis) {}

  /// All points of a series from the begin of a read up to `lastMillis`.
  private static final class Fetched {
    final List<PointColumn> unpacked = new ArrayList<>();
    final List<PointColumn> packed = new ArrayList<>();
    long lastMillis;
    long bytes;
  }

  private final Source source;
  private final AssembledAnswer memory;
  private final AssembledAnswer.Part held;
  private final ColumnCodec codec = new ColumnCodec();
  private final Map<SeriesPartition, Batches> batches = new HashMap<>();
  private final Map<Bytes, SeriesPartition> announced = new LinkedHashMap<>();
  private final Map<Bytes, Fetched> fetched = new HashMap<>();
  private long batchBytes;
  private long fetchedBytes;
  private int groupsPerRead = 1;
  private int maxGroups = MAX_GROUPS;

  PartitionReader(Source source, AssembledAnswer memory) {
    this.source = source;
    this.memory = memory;
    held = memory.part();
  }

  @Override
  public List<Span> dependents(Bytes name) {
    var partition = SeriesPartition.of(name);
    return List.of(
        Span.of(partition.numbered(SeriesPartition.number(name))), Span.of(partition.epoch()));
  }

  @Override
  public void prefetch(List<Bytes> names, long fromMillis, long lastMillis) throws StatusException {
    announced.clear();
    fetched.clear();
    fetchedBytes = 0;
    names.forEach(name -> announced.put(name, SeriesPartition.of(name)));
    // A page that ends among slow reads would drop the columns that they have read ahead.
    while (fromMillis <= lastMillis && !announced.isEmpty() && fetchedBytes < AHEAD_BYTES / 4) {
      fetch(announced.keySet().iterator().next(), fromMillis, lastMillis);
    }
  }

  @Override
  public void points(Bytes name, long fromMillis, long lastMillis, Predicate<SortedPoints> receiver)
      throws StatusException {
    for (long done = fromMillis - 1; done < lastMillis; ) {
      if (!fetched.containsKey(name)) {
        fetch(name, done + 1, lastMillis);
      }
      var found = Objects.requireNonNull(fetched.remove(name));
      long count =
          found.unpacked.stream().mapToLong(PointColumn::count).sum()
              + found.packed.stream().mapToInt(PointColumn::count).max().orElse(0);
      reserve(count * SortedPoints.MERGE_BYTES);
      fetchedBytes -= found.bytes;
      var newer =
          SortedPoints.merge(found.unpacked.stream().map(PointColumn::decode).toList())
              .upTo(found.lastMillis);
      for (var column : found.packed) {
        var points = column.decode().after(done).upTo(found.lastMillis);
        long bound = points.size() == 0 ? done : points.time(points.size() - 1);
        if (!receiver.test(points.with(newer.after(done).upTo(bound)))) {
          return;
        }
        done = bound;
      }
      if (!receiver.test(newer.after(done))) {
        return;
      }
      done = found.lastMillis;
    }
  }

  private void fetch(Bytes name, long fromMillis, long lastMillis) throws StatusException {
    var partition = SeriesPartition.of(name);
    boolean ahead = announced.containsKey(name) && fetchedBytes < AHEAD_BYTES;
    var names = new ArrayList<>(List.of(name));
    var groups = new TreeSet<>(List.of(group(name)));
    announced.forEach((other, home) -> {
      if (ahead
          && home.equals(partition)
          && !other.equals(name)
          && (groups.size() < groupsPerRead || groups.contains(group(other)))) {
        groups.add(group(other));
        names.add(other);
      }
    });
    var part = groups.size() == 1 ? memory.part() : memory.part(KEPT_BYTES);
    try {
      extract(names, read(partition, groups, fromMillis, lastMillis, part), fromMillis, lastMillis);
    } catch (StatusException e) {
      // Single reads remain for large groups, and for a lower limit of operations.
      if (groups.size() == 1
          || memory.lacks()
          || e.getStatus().getCode() == Status.Code.UNAVAILABLE) {
        throw e;
      }
      maxGroups = groups.size() / 2;
      groupsPerRead = 1;
      fetch(name, fromMillis, lastMillis);
    }
    part.release();
  }

  /// @param more whether further blocks follow within the range
  private record GroupBlocks(List<KeyValue> pairs, boolean more) {}

  /// Batches, and the blocks of some groups, as of one revision.
  private record View(Batches batches, Map<Long, GroupBlocks> groups) {}

  private View read(
      SeriesPartition partition,
      Set<Long> groups,
      long fromMillis,
      long lastMillis,
      AssembledAnswer.Part part)
      throws StatusException {
    var request = TxnRequest.newBuilder();
    for (long group : groups) {
      var later = partition.blocksFrom(group, lastMillis);
      add(
          request,
          new Span(partition.blocksFrom(group, fromMillis).key(), later.key()),
          PAGE_BLOCKS);
      add(request, later, 1);
    }
    var known = batches.get(partition);
    if (known != null && known.fromMillis <= fromMillis) {
      var blocks = blocks(groups, source.read(request.build(), part));
      if (blocks.values().stream()
          .flatMap(each -> each.pairs.stream())
          .allMatch(each -> each.modRevision() <= known.revision)) {
        return new View(known, blocks);
      }
    }
    if (batchBytes > KEPT_BYTES) {
      batches.clear();
      batchBytes = 0;
      reserve(0);
    }
    add(request, partition.batchesFrom(fromMillis), BlockPacker.MAX_LISTED);
    var answer = source.read(request.build(), part);
    var page = answer.getResponsesList().getLast().getResponseRange();
    if (page.getMore()) {
      throw SeriesKeys.foreign(partition.batches().key());
    }
    batchBytes += page.getSerializedSize() + (long) AssembledAnswer.PAIR_BYTES * page.getKvsCount();
    var blocks = blocks(groups, answer);
    var fresh =
        new Batches(
            SeriesReader.pairs(page).stream()
                .sorted(Comparator.comparingLong(KeyValue::createRevision))
                .toList(),
            answer.getHeader().getRevision(),
            fromMillis);
    batches.put(partition, fresh);
    return new View(fresh, blocks);
  }

  private Map<Long, GroupBlocks> blocks(Set<Long> groups, TxnResponse answer) {
    var found = new HashMap<Long, GroupBlocks>();
    var pages = answer.getResponsesList().iterator();
    long bytes = 1;
    for (long group : groups) {
      var within = pages.next().getResponseRange();
      var last = pages.next().getResponseRange();
      bytes += within.getSerializedSize() + last.getSerializedSize();
      reserve(bytes);
      var pairs = new ArrayList<>(SeriesReader.pairs(within));
      if (!within.getMore()) {
        pairs.addAll(SeriesReader.pairs(last));
      }
      found.put(group, new GroupBlocks(pairs, within.getMore()));
    }
    groupsPerRead =
        Math.clamp(Math.min(4L * groupsPerRead, AHEAD_BYTES * groups.size() / bytes), 1, maxGroups);
    return found;
  }

  private void extract(List<Bytes> names, View view, long fromMillis, long lastMillis) {
    var wanted = new HashMap<Long, Fetched>();
    var members = new HashMap<Long, Integer>();
    for (var name : names) {
      long number = SeriesPartition.number(name);
      var blocks = Objects.requireNonNull(view.groups.get(group(name)));
      var series = wanted.computeIfAbsent(number, _ -> new Fetched());
      series.lastMillis =
          blocks.more ? BlockKey.parse(blocks.pairs.getLast().key()).lastMillis() : lastMillis;
      if (series.lastMillis < fromMillis || series.lastMillis > lastMillis) {
        throw SeriesKeys.foreign(blocks.pairs.getLast().key());
      }
      members.merge(group(name), SeriesPartition.bit(number), (one, other) -> one | other);
      announced.remove(name);
      fetched.put(name, series);
    }
    var numbers = wanted.keySet().stream().mapToLong(Long::longValue).sorted().toArray();
    view.batches.pairs.forEach(batch -> keep(ColumnCodec.batch(batch), numbers, wanted, false));
    view.groups.forEach((group, blocks) -> {
      for (var block : blocks.pairs) {
        var key = BlockKey.parse(block.key());
        if (key.firstMillis() <= lastMillis
            && (key.members() & members.getOrDefault(group, 0)) != 0) {
          keep(codec.block(block), numbers, wanted, true);
        }
      }
    });
  }

  private void keep(
      ColumnCodec.Columns columns, long[] numbers, Map<Long, Fetched> wanted, boolean packed) {
    for (long number : numbers) {
      while (columns.number() < number) {
        columns.advance();
      }
      if (columns.number() == number) {
        var series = Objects.requireNonNull(wanted.get(number));
        var column = columns.column().detached();
        (packed ? series.packed : series.unpacked).add(column);
        series.bytes += column.memoryBytes();
        fetchedBytes += column.memoryBytes();
      }
    }
    reserve(0);
  }

  private void reserve(long moreBytes) {
    held.resize(
        batchBytes + fetchedBytes + moreBytes + PointCodec.WORKING_BYTES + ColumnCodec.MAX_BYTES);
  }

  private static long group(Bytes name) {
    return SeriesPartition.group(SeriesPartition.number(name));
  }

  private static void add(TxnRequest.Builder request, Span span, int limit) {
    request.addSuccessBuilder().setRequestRange(SeriesReader.range(span, limit));
  }
}
