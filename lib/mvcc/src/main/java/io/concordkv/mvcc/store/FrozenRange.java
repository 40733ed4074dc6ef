package io.concordkv.mvcc.store;

import io.concordkv.base.Check;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.RangeRead;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.index.LiveEntry;
import io.concordkv.mvcc.index.LiveView;
import io.concordkv.mvcc.index.RemainingCounts;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// Reads a range from frozen data, at any revision.
///
/// The first step selects the entries of the response by their metadata, and checks its size. The
/// next steps read their values. Only an order by value reads other values, one at a time.
final class FrozenRange implements RangeRead {
  /// A step reads about this much.
  private static final int STEP_BYTES = 1 << 20;

  private final RangeQuery query;
  private final long revision;
  final VersionReader versions;
  private final boolean scans;
  private final List<KeyValue> pairs = new ArrayList<>();

  /// Gives the entries to a visitor, and returns the number of all; null after the selection.
  private @Nullable ToLongFunction<Predicate<LiveEntry>> source;

  /// The selected keys, once the selection is complete.
  private List<LiveEntry> entries = List.of();

  /// The number of keys in the range, regardless of the limit.
  private long count;

  private boolean closed;

  /// @param revision that of `live` and of the reader's view
  FrozenRange(
      RangeQuery query,
      long revision,
      VersionReader versions,
      LiveView live,
      RemainingCounts.@Nullable Known known) {
    this.query = query;
    this.revision = revision;
    this.versions = versions;
    scans = !query.span().single();
    source =
        query.revision() > 0 && query.revision() < revision
            ? visit -> new PastEntries(versions, live, revision, query, known).forEach(visit)
            : visit ->
                RangeArrangement.forEach(query, live, query.span(), query.limit() + 1, visit);
  }

  /// For a few entries that are copied from the index.
  private FrozenRange(
      RangeQuery query, long revision, VersionReader versions, List<LiveEntry> copied, long count) {
    this.query = query;
    this.revision = revision;
    this.versions = versions;
    scans =
        copied.size() > 1
            && copied.stream().mapToLong(LiveEntry::valueBytes).sum() > STEP_BYTES / 8;
    source =
        visit -> {
          var _ = copied.stream().allMatch(visit);
          return count;
        };
  }

  /// Freezes the data of a checked query. On the loop.
  ///
  /// @param copiedKeys as in the options of the store
  static RangeRead of(MvccStore store, RangeQuery asked, int copiedKeys, long mostBytes) {
    var keyspace = store.keyspace;
    var live = keyspace.live.now();
    long revision = store.readRevision();
    // The revisions up to the horizon all have the present state.
    var query = asked.revision() >= store.revision() ? asked.at(0) : asked;
    long count = live.count(query.span());
    boolean past = query.revision() > 0;
    if (past && query.span().single()) {
      var entry = live.find(query.span().key());
      past = entry == null || entry.main() > query.revision();
    }
    if (past || query.pageBytes() > 0 || RangeArrangement.visits(query, count) > copiedKeys) {
      var versions = new VersionReader(store, mostBytes);
      return new FrozenRange(
          query,
          revision,
          versions,
          keyspace.live.freeze(),
          past ? keyspace.counts.find(query.revision(), query.span()) : null);
    }
    var entries = RangeArrangement.select(query, live);
    var pairs =
        RangeArrangement.needsValues(query)
            ? keyspace.recent(entries)
            : ResidentKeyspace.keysOnly(entries);
    return pairs != null && (pairs.size() < 2 || RequestFootprint.bytes(pairs) <= mostBytes)
        ? new ResidentKeyspace.Reading(query, pairs, count, revision)
        : new FrozenRange(query, revision, new VersionReader(store, mostBytes), entries, count);
  }

  @Override
  public boolean resident() {
    return false;
  }

  @Override
  public boolean scans() {
    return scans;
  }

  @Override
  public boolean step() {
    Check.that(!closed, "a reading runs only once");
    boolean values = RangeArrangement.needsValues(query);
    if (source != null) {
      var selection =
          new RangeArrangement.Selection(query, RangeArrangement.keeps(query), versions);
      count = source.applyAsLong(selection);
      entries = selection.entries();
      source = null;
    }
    int end = pairs.size();
    for (long bytes = 0; end < entries.size() && bytes < STEP_BYTES; end++) {
      bytes += RequestFootprint.bytes(entries.get(end), values);
    }
    var part = entries.subList(pairs.size(), end);
    pairs.addAll(values ? versions.pairs(part) : ResidentKeyspace.keysOnly(part));
    return end < entries.size();
  }

  /// Runs all remaining steps, and leaves the view open.
  VersionReader.Scan scan() {
    boolean more = true;
    while (more) {
      more = step();
    }
    return new VersionReader.Scan(pairs, count);
  }

  @Override
  public Result.Ranged run() {
    try (this) {
      var scan = scan();
      return RangeArrangement.arrange(query, scan.pairs(), scan.count(), revision);
    }
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      versions.view.close();
    }
  }
}
