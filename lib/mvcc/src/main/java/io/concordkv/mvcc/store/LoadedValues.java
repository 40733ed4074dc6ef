package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.InvariantError;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The stored values that [MvccStore#apply] needs, read by a worker before the batch.
public final class LoadedValues {
  /// For mutations that read nothing.
  public static final LoadedValues NOTHING = empty();

  /// The reads at past revisions exceed their limit. No mutation can be applied with this result.
  public static final LoadedValues TOO_LARGE = empty();

  private final long revision;
  private final Map<Compare, Boolean> verdicts;
  private final Map<Bytes, Bytes> values;
  private final Map<RangeQuery, VersionReader.Scan> scans;
  private final SortedMap<Bytes, KeyValue> base;

  LoadedValues(
      long revision,
      Map<Compare, Boolean> verdicts,
      Map<Bytes, Bytes> values,
      Map<RangeQuery, VersionReader.Scan> scans,
      SortedMap<Bytes, KeyValue> base) {
    this.revision = revision;
    this.values = values;
    this.scans = scans;
    this.base = base;
    this.verdicts = verdicts;
  }

  private static LoadedValues empty() {
    return new LoadedValues(
        0, Collections.emptyMap(), Collections.emptyMap(), Collections.emptyMap(), new TreeMap<>());
  }

  /// Whether a condition held before the batch; null if it was not evaluated.
  @Nullable Boolean verdict(Compare compare) {
    return verdicts.isEmpty() ? null : verdicts.get(compare);
  }

  /// The total length of the values.
  long valueBytes() {
    var pairs =
        Stream.concat(
            base.values().stream(), scans.values().stream().flatMap(scan -> scan.pairs().stream()));
    return Stream.concat(values.values().stream(), pairs.map(KeyValue::value))
        .mapToLong(Bytes::length)
        .sum();
  }

  /// The revision at which the values were read; 0 if there are none.
  long revision() {
    return revision;
  }

  Bytes value(Bytes key) {
    var value = values.get(key);
    if (value == null) {
      throw new InvariantError("every value that a mutation reads was loaded");
    }
    return value;
  }

  VersionReader.Scan scan(RangeQuery query) {
    var scan = scans.get(query);
    if (scan == null) {
      throw new InvariantError("every old range that a mutation reads was loaded");
    }
    return scan;
  }

  /// The pairs for ranges at revisions that the batch itself creates.
  SortedMap<Bytes, KeyValue> base(Span span) {
    var upper = span.upper();
    return span.isEmpty()
        ? new TreeMap<>()
        : upper == null ? base.tailMap(span.key()) : base.subMap(span.key(), upper);
  }
}
