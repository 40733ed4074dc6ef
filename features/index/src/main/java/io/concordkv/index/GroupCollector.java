package io.concordkv.index;

import com.google.protobuf.ByteString;
import io.concordkv.proto.v1.IndexField;
import io.concordkv.proto.v1.ShardQueryResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.lucene.index.DocValues;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.SortedNumericDocValues;
import org.apache.lucene.index.SortedSetDocValues;
import org.apache.lucene.search.CollectorManager;
import org.apache.lucene.search.ScoreMode;
import org.apache.lucene.search.SimpleCollector;
import org.apache.lucene.util.ArrayUtil;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.LongsRef;
import org.apache.lucene.util.StringHelper;
import org.jspecify.annotations.Nullable;

/// Groups the matching documents of one shard by their doc values.
///
/// A group is one `long` for each axis: a number, the id of a keyword or large number in this
/// query, or [#MISSING]. So a document of a known group allocates nothing.
final class GroupCollector extends SimpleCollector
    implements CollectorManager<GroupCollector, ShardQueryResponse.Builder> {
  private static final long MISSING = Long.MIN_VALUE;

  /// Ids begin above all numbers and times.
  private static final long IDS = OrderedNumbers.of(Double.POSITIVE_INFINITY);

  /// In place of the id of a value whose group is in another slice.
  private static final int SKIPPED = -1;

  private static final int KEYWORD_BYTES = 120;
  private static final int STEPS_BETWEEN_CHECKS = 4096;

  private final AggregatePlan plan;
  private final QueryAllowance allowance;
  private final Map<LongsRef, AggregatePlan.Totals> groups = new HashMap<>();
  private final Map<ByteString, Integer> keywordIds = new HashMap<>();
  private final List<ByteString> keywords = new ArrayList<>();
  private final List<Source> axes = new ArrayList<>();
  private final List<StoredNumbers> measured = new ArrayList<>();
  private final LongsRef group;
  private final int slice;
  private final int slices;
  private @Nullable SortedNumericDocValues arrays;
  private int steps;

  /// The values of one field in the current document.
  private abstract static class Source {
    long[] values = new long[1];
    int count;

    abstract void read(int document) throws IOException;

    final void add(long value) {
      values = ArrayUtil.grow(values, count + 1);
      values[count++] = value;
    }
  }

  /// The distinct groups of numbers or times.
  private final class Numbers extends Source {
    private final StoredNumbers stored;
    private final GroupAxis axis;

    Numbers(LeafReader segment, GroupAxis axis) throws IOException {
      stored = new StoredNumbers(segment, axis.column(), axis.zone());
      this.axis = axis;
    }

    @Override
    void read(int document) throws IOException {
      count = 0;
      stored.read(document);
      for (int i = 0; i < stored.count; i++) {
        long value = axis.group(stored.values[i]);
        if (count == 0 || values[count - 1] != value) {
          add(value);
        }
      }
      for (int i = 0; i < stored.large.size(); i++) {
        var exact = stored.large.get(i);
        long value =
            axis.hasIntervals() ? axis.group(OrderedBytes.number(exact)) : valueOf(idOf(exact));
        if (Arrays.stream(values, 0, count).noneMatch(known -> known == value)) {
          add(value);
        }
      }
    }
  }

  private final class Keywords extends Source {
    private final SortedSetDocValues stored;

    /// The ids by the ordinal in the segment. An entry is 0 until it is looked up.
    private final int[] ids;

    Keywords(SortedSetDocValues stored) {
      this.stored = stored;
      allowance.reserve(Integer.BYTES * stored.getValueCount());
      ids = new int[(int) stored.getValueCount()];
    }

    @Override
    void read(int document) throws IOException {
      count = 0;
      for (int left = stored.advanceExact(document) ? stored.docValueCount() : 0;
          left > 0;
          left--) {
        int ordinal = (int) stored.nextOrd();
        if (ids[ordinal] == 0) {
          ids[ordinal] = idOf(OrderedBytes.of(stored.lookupOrd(ordinal)));
        }
        add(valueOf(ids[ordinal]));
      }
    }
  }

  private static long valueOf(int id) {
    return id == SKIPPED ? Long.MAX_VALUE : IDS + id;
  }

  private int idOf(ByteString value) {
    if (slices > 1 && group.length == 1 && !isInSlice(hash(0, value))) {
      return SKIPPED;
    }
    return keywordIds.computeIfAbsent(
        value,
        _ -> {
          allowance.reserve(KEYWORD_BYTES + value.size());
          keywords.add(value);
          return keywords.size();
        });
  }

  private static int hash(int seed, ByteString value) {
    return StringHelper.murmurhash3_x86_32(new BytesRef(value.toByteArray()), seed);
  }

  private boolean isInSlice(int hash) {
    return Math.floorMod(hash, slices) == slice;
  }

  private boolean isGroupInSlice() {
    int hash = 0;
    for (long value : group.longs) {
      if (value == valueOf(SKIPPED)) {
        return false;
      }
      hash = hash(hash, encode(value));
    }
    return isInSlice(hash);
  }

  GroupCollector(AggregatePlan plan, int slice, int slices, QueryAllowance allowance) {
    this.slice = slice;
    this.slices = slices;
    this.plan = plan;
    this.allowance = allowance;
    group = new LongsRef(new long[plan.axes.size()], 0, plan.axes.size());
  }

  @Override
  public ScoreMode scoreMode() {
    return ScoreMode.COMPLETE_NO_SCORES;
  }

  @Override
  protected void doSetNextReader(LeafReaderContext segment) throws IOException {
    axes.clear();
    measured.clear();
    arrays = segment.reader().getSortedNumericDocValues(PairDocuments.ARRAYS);
    for (var axis : plan.axes) {
      var name = axis.column().name();
      axes.add(
          axis.column().is(IndexField.Type.KEYWORD)
              ? new Keywords(DocValues.getSortedSet(segment.reader(), name))
              : new Numbers(segment.reader(), axis));
    }
    for (var column : plan.measured) {
      measured.add(new StoredNumbers(segment.reader(), column, plan.zone));
    }
  }

  @Override
  public void collect(int document) throws IOException {
    if (arrays != null && arrays.advanceExact(document)) {
      for (int left = arrays.docValueCount(); left > 0; left--) {
        plan.checkArray(arrays.nextValue());
      }
    }
    for (var axis : axes) {
      axis.read(document);
      if (axis.count == 0) {
        axis.add(MISSING);
      }
    }
    for (var field : measured) {
      field.read(document);
    }
    combine(0);
  }

  /// Adds the document to each combination of its values from this axis on.
  private void combine(int axis) {
    if (axis == axes.size()) {
      addToGroup();
      return;
    }
    var source = axes.get(axis);
    for (int i = 0; i < source.count; i++) {
      group.longs[axis] = source.values[i];
      combine(axis + 1);
    }
  }

  private void addToGroup() {
    if (++steps % STEPS_BETWEEN_CHECKS == 0) {
      allowance.checkTime();
    }
    var totals = groups.get(group);
    if (totals == null) {
      if (slices > 1 && !isGroupInSlice()) {
        return;
      }
      totals = plan.newGroup(groups.size(), allowance);
      groups.put(LongsRef.deepCopyOf(group), totals);
    }
    totals.keys++;
    for (int field = 0; field < measured.size(); field++) {
      var source = measured.get(field);
      for (int i = 0; i < source.count; i++) {
        totals
            .summaries
            .get(field)
            .add(OrderedNumbers.value(plan.measured.get(field), source.values[i]));
      }
      for (int i = 0; i < source.large.size(); i++) {
        totals.summaries.get(field).add(OrderedNumbers.ofExact(source.large.get(i)));
      }
    }
  }

  /// A searcher without threads asks once.
  @Override
  public GroupCollector newCollector() {
    return this;
  }

  @Override
  public ShardQueryResponse.Builder reduce(Collection<GroupCollector> same) throws IOException {
    var answer = ShardQueryResponse.newBuilder();
    for (var entry : groups.entrySet()) {
      var message = ShardQueryResponse.Group.newBuilder().setKeys(entry.getValue().keys);
      for (int axis = 0; axis < plan.axes.size(); axis++) {
        var value = encode(entry.getKey().longs[axis]);
        allowance.reserve(value.size());
        message.addValues(value);
      }
      for (var summary : entry.getValue().summaries) {
        message.addSummaries(summary.message());
      }
      answer.addGroups(message);
    }
    return answer;
  }

  private ByteString encode(long value) {
    if (value == MISSING) {
      return ByteString.EMPTY;
    }
    return value > IDS ? keywords.get((int) (value - IDS) - 1) : OrderedBytes.of(value);
  }
}
