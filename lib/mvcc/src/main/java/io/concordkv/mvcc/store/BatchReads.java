package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.InvariantError;
import io.concordkv.mvcc.Compare;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.index.LiveEntry;
import io.concordkv.mvcc.store.KeyspaceFormat.Version;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The reads of the mutations in a batch. They combine the current live index, the values loaded
/// before the batch, and the values that the batch itself wrote.
final class BatchReads {
  private final ResidentKeyspace keyspace;
  private final LoadedValues loaded;
  private final long base;
  private final BatchOverlay overlay = new BatchOverlay();
  private final boolean remembers;
  private final boolean several;

  /// @param remembers whether mutations read values that earlier ones may have written
  /// @param several whether the batch has more than one mutation
  BatchReads(ResidentKeyspace keyspace, LoadedValues loaded, boolean remembers, boolean several) {
    this.several = several;
    this.keyspace = keyspace;
    this.loaded = loaded;
    this.remembers = remembers;
    base = keyspace.revision();
    Check.that(
        loaded == LoadedValues.NOTHING || loaded.revision() == base,
        "no mutation is applied between loading and applying");
  }

  /// Whether all written versions have to be kept, because a later mutation of the batch may read
  /// them at their own revision. A single mutation reads only the newest and earlier revisions.
  boolean tracksVersions() {
    return remembers && several;
  }

  void wrote(Bytes key, long main, Version version) {
    if (remembers) {
      overlay.add(key, main, version);
    }
  }

  Bytes value(LiveEntry entry) {
    if (entry.main() <= base) {
      return loaded.value(entry.key());
    }
    var written = overlay.newest(entry.key());
    if (written == null || written.main() != entry.main()) {
      throw new InvariantError("the overlay has every value that the batch wrote");
    }
    return written.version().value();
  }

  boolean holds(Compare compare) {
    var verdict = loaded.verdict(compare);
    return (verdict != null && isUnchanged(compare.span()))
        ? verdict
        : BranchSelector.holds(compare, keyspace.live.now(), this::value);
  }

  private boolean isUnchanged(Span span) {
    var entry = span.single() ? keyspace.live.find(span.key()) : null;
    return (entry == null ? keyspace.revision() : entry.main()) <= base;
  }

  KeyValue pair(LiveEntry entry) {
    return entry.pair(value(entry));
  }

  Result.Ranged range(RangeQuery query) {
    long now = keyspace.revision();
    return query.revision() <= 0 || (query.revision() == now && now > base)
        ? latest(query, now)
        : query.revision() <= base ? old(query, now) : between(query, now);
  }

  private Result.Ranged latest(RangeQuery query, long now) {
    var live = keyspace.live.now();
    var entries = RangeArrangement.select(query, live);
    var pairs = new ArrayList<KeyValue>(entries.size());
    boolean values = RangeArrangement.needsValues(query);
    for (var entry : entries) {
      pairs.add(values ? pair(entry) : entry.keyOnly());
    }
    return RangeArrangement.arrange(query, pairs, live.count(query.span()), now);
  }

  private Result.Ranged old(RangeQuery query, long now) {
    var scan = loaded.scan(query);
    return RangeArrangement.arrange(query, scan.pairs(), scan.count(), now);
  }

  /// Reads at a revision that an earlier mutation of the same batch created.
  private Result.Ranged between(RangeQuery query, long now) {
    var pairs = new TreeMap<>(loaded.base(query.span()));
    overlay
        .at(query.span(), query.revision())
        .forEach((key, written) -> {
          if (written.version().tombstone()) {
            pairs.remove(key);
          } else {
            pairs.put(key, written.version().pair(key, written.main()));
          }
        });
    List<KeyValue> found = query.countOnly() ? List.of() : new ArrayList<>(pairs.values());
    if (RangeArrangement.fetches(query) < found.size()) {
      found = found.subList(0, (int) RangeArrangement.fetches(query));
    }
    if (!RangeArrangement.needsValues(query)) {
      found = found.stream().map(VersionReader::keyOnly).toList();
    }
    return RangeArrangement.arrange(query, found, pairs.size(), now);
  }

  /// The versions that a batch created and the engine does not have yet.
  private static final class BatchOverlay {
    private final TreeMap<Bytes, List<Written>> versions = new TreeMap<>();

    /// Versions are sorted only for a read. Most batches have none: it is in a failure branch.
    private final List<Written> unsorted = new ArrayList<>();

    record Written(Bytes key, long main, Version version) {}

    void add(Bytes key, long main, Version version) {
      unsorted.add(new Written(key, main, version));
    }

    private NavigableMap<Bytes, List<Written>> sorted() {
      for (var written : unsorted) {
        versions.computeIfAbsent(written.key, _ -> new ArrayList<>(1)).add(written);
      }
      unsorted.clear();
      return versions;
    }

    /// The newest version of `key`, null if the batch did not write it.
    @Nullable Written newest(Bytes key) {
      return newest(sorted().get(key), Long.MAX_VALUE);
    }

    /// The batch's newest versions of the keys in `span`, up to `revision`.
    SortedMap<Bytes, Written> at(Span span, long revision) {
      var found = new TreeMap<Bytes, Written>();
      if (span.isEmpty()) {
        return found;
      }
      var upper = span.upper();
      var part =
          upper == null
              ? sorted().tailMap(span.key(), true)
              : sorted().subMap(span.key(), true, upper, false);
      part.forEach((key, written) -> {
        var newest = newest(written, revision);
        if (newest != null) {
          found.put(key, newest);
        }
      });
      return found;
    }

    private static @Nullable Written newest(@Nullable List<Written> written, long revision) {
      if (written != null) {
        for (int i = written.size() - 1; i >= 0; i--) {
          if (written.get(i).main <= revision) {
            return written.get(i);
          }
        }
      }
      return null;
    }
  }
}
