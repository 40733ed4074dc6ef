package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.index.LiveEntry;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads stored versions from a frozen view, on a worker.
///
/// A stored value is a slice of its table block. The reader returns a copy, because the limits for
/// responses count the value and not the block.
final class VersionReader {
  /// Up to this many keys are looked up one by one; more are found with one cursor.
  private static final int FEW = 4;

  /// Limits the time that the loop needs to cache the pairs of one read.
  private static final int MAX_FETCHED = 8192;

  final View view;
  final KeyspaceFormat format;
  private final long maxAnswerBytes;
  private final @Nullable RecentPairs cache;

  /// The size of the response so far.
  private long answerBytes;

  /// The first pairs that [#pairs] did not find in the cache.
  private final List<KeyValue> fetched = new ArrayList<>();

  VersionReader(View view, KeyspaceFormat format) {
    this(view, format, Long.MAX_VALUE);
  }

  /// @param maxAnswerBytes limit of the pairs read; above it a read fails with
  ///   [ErrorCode#ANSWER_TOO_LARGE]
  VersionReader(View view, KeyspaceFormat format, long maxAnswerBytes) {
    this(view, format, maxAnswerBytes, null);
  }

  /// Opens a view of `store`, and prefers its cache to that. On the loop.
  VersionReader(MvccStore store, long maxAnswerBytes) {
    this(store.engine.view(), store.format, maxAnswerBytes, store.keyspace.recent);
  }

  private VersionReader(
      View view, KeyspaceFormat format, long maxAnswerBytes, @Nullable RecentPairs cache) {
    this.cache = cache;
    this.view = view;
    this.format = format;
    this.maxAnswerBytes = maxAnswerBytes;
  }

  /// The result of a range before its arrangement.
  ///
  /// @param pairs those that decide the response
  /// @param count the number of all pairs
  record Scan(List<KeyValue> pairs, long count) {}

  Bytes value(LiveEntry entry) {
    var stored = view.get(format.dataKey(entry.key(), entry.main(), entry.sub()));
    return liveValue(entry, stored);
  }

  /// Returns the pairs of `entries`, which must be in key order.
  List<KeyValue> pairs(List<LiveEntry> entries) {
    if (cache == null) {
      return fetch(entries);
    }
    var pairs = new KeyValue[entries.size()];
    var missing = new ArrayList<LiveEntry>();
    for (int i = 0; i < pairs.length; i++) {
      var cached = cache.peek(entries.get(i));
      if (cached == null) {
        missing.add(entries.get(i));
      } else {
        pairs[i] = cached;
      }
    }
    var stored = fetch(missing);
    for (int i = 0, next = 0; next < stored.size(); i++) {
      if (pairs[i] == null) {
        pairs[i] = stored.get(next++);
      }
    }
    fetched.addAll(stored.subList(0, Math.min(stored.size(), MAX_FETCHED - fetched.size())));
    return Arrays.asList(pairs);
  }

  /// Offers the fetched pairs to the cache of `keyspace`, unless that has replaced the content that
  /// they came from. On the loop, after the read.
  void offerTo(ResidentKeyspace keyspace) {
    if (keyspace.recent == cache) {
      keyspace.offer(fetched);
    }
    fetched.clear();
  }

  private List<KeyValue> fetch(List<LiveEntry> entries) {
    var pairs = new ArrayList<KeyValue>(entries.size());
    if (entries.size() <= FEW) {
      for (var entry : entries) {
        pairs.add(entry.pair(value(entry)));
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
        pairs.add(entry.pair(liveValue(entry, found ? cursor.value() : null)));
      }
    }
    return pairs;
  }

  /// The pair of `key` at `revision`, null if it did not exist.
  @Nullable KeyValue at(Bytes key, long revision) {
    try (var cursor =
        view.scan(
            new KeyRange(format.dataSeek(key, revision), format.dataPast(key)), Order.ASCENDING)) {
      var version =
          cursor.next()
              ? format.readVersion(cursor.value().detached())
              : KeyspaceFormat.Version.TOMBSTONE;
      return version.tombstone()
          ? null
          : version.pair(key, format.readDataKey(cursor.key()).main());
    }
  }

  /// Adds `bytes` to the size of the response, and fails above its limit.
  void count(long bytes) {
    answerBytes += bytes;
    if (answerBytes > maxAnswerBytes) {
      throw new ConcordException(ErrorCode.ANSWER_TOO_LARGE);
    }
  }

  private Bytes liveValue(LiveEntry entry, @Nullable Bytes stored) {
    if (stored == null) {
      throw new CorruptionError(
          "key " + entry.key() + " of revision " + entry.main() + " is not in the engine");
    }
    var version = format.readVersion(stored);
    Check.that(!version.tombstone(), "a live key is not a tombstone");
    return version.value().detached();
  }

  /// Returns `pair` without its value and its lease, as etcd responds from its index alone.
  static KeyValue keyOnly(KeyValue pair) {
    return new KeyValue(
        pair.key(), pair.createRevision(), pair.modRevision(), pair.version(), 0, Bytes.EMPTY);
  }
}
