package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.InvariantError;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// The stored values that [MvccStore#apply] needs, read by a worker before the batch.
public final class LoadedValues {
  /// For mutations that read nothing.
  public static final LoadedValues NOTHING =
      new LoadedValues(0, new TreeMap<>(), new LinkedHashMap<>(), new TreeMap<>());

  private final long revision;
  private final Map<Bytes, Bytes> values;
  private final Map<RangeQuery, VersionReader.Scan> scans;
  private final SortedMap<Bytes, KeyValue> base;

  LoadedValues(
      long revision,
      Map<Bytes, Bytes> values,
      Map<RangeQuery, VersionReader.Scan> scans,
      SortedMap<Bytes, KeyValue> base) {
    this.revision = revision;
    this.values = values;
    this.scans = scans;
    this.base = base;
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
