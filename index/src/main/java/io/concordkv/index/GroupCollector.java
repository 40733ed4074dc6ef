package io.concordkv.index;

import com.google.protobuf.ByteString;
import io.concordkv.proto.v1.IndexField;
import io.concordkv.proto.v1.ShardQueryResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.lucene.index.DocValues;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.SortedNumericDocValues;
import org.apache.lucene.index.SortedSetDocValues;
import org.apache.lucene.search.CollectorManager;
import org.apache.lucene.search.ScoreMode;
import org.apache.lucene.search.SimpleCollector;
import org.apache.lucene.util.ArrayUtil;
import org.apache.lucene.util.LongsRef;
import org.jspecify.annotations.Nullable;

/// Groups the matching documents of one shard by their doc values.
///
/// A group is one `long` for each axis: a number, the id of a keyword in this query, or [#MISSING].
/// So a document of a known group allocates nothing.
final class GroupCollector extends SimpleCollector
    implements CollectorManager<GroupCollector, ShardQueryResponse.Builder> {
  private static final long MISSING = Long.MIN_VALUE;
  private static final int KEYWORD_BYTES = 120;
  private static final int STEPS_BETWEEN_CHECKS = 4096;

  private final AggregatePlan plan;
  private final QueryAllowance allowance;
  private final Map<LongsRef, AggregatePlan.Totals> groups = new HashMap<>();
  private final Map<ByteString, Integer> keywordIds = new HashMap<>();
  private final List<ByteString> keywords = new ArrayList<>();
  private final List<Source> axes = new ArrayList<>();
  private final List<Source> measured = new ArrayList<>();
  private final LongsRef group;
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

  private static final class Numbers extends Source {
    private final SortedNumericDocValues stored;
    private final @Nullable GroupAxis axis;

    /// @param axis null: the values themselves; otherwise their distinct groups
    Numbers(SortedNumericDocValues stored, @Nullable GroupAxis axis) {
      this.stored = stored;
      this.axis = axis;
    }

    @Override
    void read(int document) throws IOException {
      count = 0;
      for (int left = stored.advanceExact(document) ? stored.docValueCount() : 0;
          left > 0;
          left--) {
        long value = axis == null ? stored.nextValue() : axis.group(stored.nextValue());
        if (axis == null || count == 0 || values[count - 1] != value) {
          add(value);
        }
      }
    }
  }

  private final class Keywords extends Source {
    private final SortedSetDocValues stored;

    /// By the ordinal in the segment; 0: not yet looked up.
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
          ids[ordinal] =
              keywordIds.computeIfAbsent(OrderedBytes.of(stored.lookupOrd(ordinal)), this::newId);
        }
        add(ids[ordinal]);
      }
    }

    private int newId(ByteString keyword) {
      allowance.reserve(KEYWORD_BYTES + keyword.size());
      keywords.add(keyword);
      return keywords.size();
    }
  }

  GroupCollector(AggregatePlan plan, QueryAllowance allowance) {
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
    for (var axis : plan.axes) {
      var name = axis.column().name();
      axes.add(
          axis.column().is(IndexField.Type.KEYWORD)
              ? new Keywords(DocValues.getSortedSet(segment.reader(), name))
              : new Numbers(DocValues.getSortedNumeric(segment.reader(), name), axis));
    }
    for (var column : plan.measured) {
      measured.add(new Numbers(DocValues.getSortedNumeric(segment.reader(), column.name()), null));
    }
  }

  @Override
  public void collect(int document) throws IOException {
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
        var value = encode(plan.axes.get(axis), entry.getKey().longs[axis]);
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

  private ByteString encode(GroupAxis axis, long value) {
    if (value == MISSING) {
      return ByteString.EMPTY;
    }
    return axis.column().is(IndexField.Type.KEYWORD)
        ? keywords.get((int) value - 1)
        : OrderedBytes.of(value);
  }
}
