package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.RangeQuery;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.index.LiveEntry;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// Reads stored versions from a frozen view, on a worker.
final class VersionReader {
  /// Up to this many keys are looked up one by one; more are found with one cursor.
  private static final int FEW = 4;

  private final View view;
  private final KeyspaceFormat format;
  private final long maxAnswerBytes;
  private long answerBytes;

  VersionReader(View view, KeyspaceFormat format) {
    this(view, format, Long.MAX_VALUE);
  }

  /// @param maxAnswerBytes limit of the pairs read; above it a read fails with
  ///   [ErrorCode#ANSWER_TOO_LARGE]
  VersionReader(View view, KeyspaceFormat format, long maxAnswerBytes) {
    this.view = view;
    this.format = format;
    this.maxAnswerBytes = maxAnswerBytes;
  }

  /// The result of a range at an old revision.
  ///
  /// @param pairs the first pairs, up to the limit of the fetch
  /// @param count the number of all pairs
  record Scan(List<KeyValue> pairs, long count) {}

  Bytes value(LiveEntry entry) {
    var stored = view.get(format.dataKey(entry.key(), entry.main(), entry.sub()));
    return live(entry, stored).value();
  }

  /// Returns the pairs of `entries`, which must be in key order.
  List<KeyValue> pairs(List<LiveEntry> entries) {
    var pairs = new ArrayList<KeyValue>(entries.size());
    if (entries.size() <= FEW) {
      for (var entry : entries) {
        pairs.add(counted(entry.pair(value(entry))));
      }
      return pairs;
    }
    try (var cursor = view.scan(format.dataRange(), Order.ASCENDING)) {
      boolean started = false;
      for (var entry : entries) {
        var wanted = format.dataKey(entry.key(), entry.main(), entry.sub());
        // If each key has one version, the next row is already the right one.
        boolean on = started && cursor.next();
        if (!started || (on && cursor.key().compareTo(wanted) < 0)) {
          on = cursor.seek(wanted);
        }
        started = true;
        boolean found = on && cursor.key().equals(wanted);
        pairs.add(counted(entry.pair(live(entry, found ? cursor.value() : null).value())));
      }
    }
    return pairs;
  }

  /// Fetches the pairs for a query at an old revision.
  Scan scan(RangeQuery query) {
    return scan(
        query.span(),
        query.revision(),
        RangeArrangement.fetches(query),
        !RangeArrangement.needsValues(query));
  }

  /// Reads `span` at `revision`.
  private Scan scan(Span span, long revision, long limit, boolean keysOnly) {
    var pairs = new ArrayList<KeyValue>();
    long count =
        forEach(
            span,
            revision,
            (at, version) -> {
              if (pairs.size() < limit) {
                var pair = version.pair(at.key(), at.main());
                pairs.add(counted(keysOnly ? keyOnly(pair) : pair));
              }
            });
    return new Scan(pairs, count);
  }

  /// Visits the keys of `span` that existed at `revision`, in order. Returns their number.
  long forEach(
      Span span, long revision, BiConsumer<KeyspaceFormat.DataKey, KeyspaceFormat.Version> visit) {
    long count = 0;
    if (span.isEmpty()) {
      return 0;
    }
    try (var cursor = view.scan(format.dataRange(span), Order.ASCENDING)) {
      boolean more = cursor.next();
      while (more) {
        var at = format.readDataKey(cursor.key());
        if (at.main() > revision) {
          more = cursor.seek(format.dataSeek(at.key(), revision));
          continue;
        }
        var version = format.readVersion(cursor.value());
        if (!version.tombstone()) {
          count++;
          visit.accept(at, version);
        }
        more = !span.single() && format.nextKey(cursor, at.key());
      }
    }
    return count;
  }

  /// The pair of `key` at `revision`, null if it did not exist.
  @Nullable KeyValue at(Bytes key, long revision) {
    var found = scan(Span.of(key), revision, 1, false).pairs();
    return found.isEmpty() ? null : found.getFirst();
  }

  private KeyValue counted(KeyValue pair) {
    answerBytes += RequestFootprint.PAIR_BYTES + pair.key().length() + pair.value().length();
    if (answerBytes > maxAnswerBytes) {
      throw new ConcordException(ErrorCode.ANSWER_TOO_LARGE);
    }
    return pair;
  }

  private KeyspaceFormat.Version live(LiveEntry entry, @Nullable Bytes stored) {
    if (stored == null) {
      throw new CorruptionError(
          "key " + entry.key() + " of revision " + entry.main() + " is not in the engine");
    }
    var version = format.readVersion(stored);
    Check.that(!version.tombstone(), "a live key is not a tombstone");
    return version;
  }

  /// Like [LiveEntry#keyOnly()].
  static KeyValue keyOnly(KeyValue pair) {
    return new KeyValue(
        pair.key(), pair.createRevision(), pair.modRevision(), pair.version(), 0, Bytes.EMPTY);
  }
}
