package io.concordkv.client;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.failure.RetryBackoff;
import io.concordkv.client.internal.text.Utf8Text;
import io.concordkv.client.internal.thread.ClientThreads;
import io.concordkv.client.kv.KeyScan;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.mvccpb.Event;
import io.concordkv.proto.mvccpb.KeyValue;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// The pairs of a range in the memory of this program. A thread of its own applies the events of a
/// watch. After a compaction or a restore, it reads the range again. Any thread may call it.
///
/// In a sharded keyspace, a load scans a snapshot, and the watch starts at its cursor. The watch
/// always begins before the last page is read, so it notices another history at any later time.
public final class LocalCopy implements AutoCloseable {
  /// The default limit of the keys and values of a copy.
  public static final long MAX_BYTES = 64 << 20;

  /// The time within which the copy learns of an interruption of its watch.
  private static final Duration POLL = Duration.ofMillis(200);

  private static final long MIN_PAUSE_MILLIS = 100;
  private static final long MAX_PAUSE_MILLIS = 5_000;
  private static final System.Logger LOG = System.getLogger(LocalCopy.class.getName());

  private final CallRouter calls;
  private final PrefixRange range;
  private final long maxBytes;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private volatile @Nullable RuntimeException staleness;
  private volatile @Nullable Watcher watcher;
  private volatile boolean closed;

  /// Guarded by this. Only the thread of the copy changes it.
  private SortedMap<ByteString, KeyValue> pairs = empty();

  private long bytes;

  /// The revision of the last scan; 0 in a sharded keyspace.
  private long scannedRevision;

  private LocalCopy(CallRouter calls, PrefixRange range, long maxBytes) {
    this.calls = calls;
    this.range = range;
    this.maxBytes = maxBytes;
  }

  static LocalCopy open(CallRouter calls, PrefixRange range, long maxBytes) {
    if (maxBytes <= 0) {
      throw new IllegalArgumentException("the limit of a local copy is not positive: " + maxBytes);
    }
    var copy = new LocalCopy(calls, range, maxBytes);
    var first = copy.load();
    ClientThreads.start("concord-copy", () -> copy.run(first));
    return copy;
  }

  private static SortedMap<ByteString, KeyValue> empty() {
    return new TreeMap<>(ByteString.unsignedLexicographicalComparator());
  }

  /// Returns a key from memory, or an empty result if the copy does not have it. The result can lag
  /// behind the cluster, and is also returned while the copy is [#stale()].
  public synchronized Optional<KeyValue> get(ByteString key) {
    return Optional.ofNullable(pairs.get(key));
  }

  /// Returns a UTF-8 key from memory, or an empty result if the copy does not have it. The result
  /// can lag behind the cluster.
  public Optional<KeyValue> get(String key) {
    return get(Utf8Text.encode(key));
  }

  /// Returns the value of a key from memory as text, or an empty result if the copy does not have
  /// it.
  public Optional<String> getText(String key) {
    return get(key).map(pair -> pair.getValue().toStringUtf8());
  }

  /// All pairs in the order of their keys. The list has whole revisions, and does not change. It
  /// can have the writes of a transaction in one shard, and still lack those in another.
  public synchronized List<KeyValue> pairs() {
    return List.copyOf(pairs.values());
  }

  /// Whether the copy may miss changes for an unknown time. It keeps its last pairs meanwhile.
  public boolean stale() {
    return staleness().isPresent();
  }

  /// The reason why the copy is stale. It recovers by itself, unless it or its client is closed.
  public Optional<RuntimeException> staleness() {
    return closed
        ? Optional.of(new IllegalStateException("the local copy is closed"))
        : Optional.ofNullable(staleness);
  }

  /// Calls `listener` after each change of the pairs or of [#stale]. It runs on the thread of the
  /// copy, which applies no further change until it returns.
  public void onChange(Runnable listener) {
    listeners.add(listener);
  }

  /// Replaces all pairs, and returns the watch that continues them.
  private Watcher load() {
    var kv = new KvClient(calls);
    var snapshot = snapshot(kv);
    var opened =
        new WatchClient(calls).registered(range, snapshot == null ? List.of() : snapshot.cursor());
    try {
      var scan = snapshot == null ? kv.scan(range.key(), range.end()) : snapshot;
      var loaded = empty();
      long loadedBytes = 0;
      for (var pair : scan) {
        loadedBytes = withinLimit(loadedBytes + size(pair));
        loaded.put(pair.getKey(), pair);
      }
      synchronized (this) {
        pairs = loaded;
      }
      bytes = loadedBytes;
      scannedRevision = calls.shards().sharded() ? 0 : scan.revision();
    } catch (RuntimeException failure) {
      opened.close();
      throw failure;
    }
    watcher = opened;
    return opened;
  }

  /// Returns null in an etcd keyspace, whose scans show one revision, and if the members have no
  /// snapshots.
  private @Nullable KeyScan snapshot(KvClient kv) {
    if (!calls.shards().sharded() && !calls.options().keyspace().isEmpty()) {
      // The response shows whether the keyspace is sharded.
      kv.range(
          RangeRequest.newBuilder()
              .setKey(range.key())
              .setRangeEnd(range.end())
              .setCountOnly(true)
              .setSerializable(true)
              .build());
    }
    try {
      return calls.shards().sharded() ? kv.scanSnapshot(range) : null;
    } catch (ClientException.Rejected refused) {
      if (refused.isUnsupported()) {
        return null;
      }
      throw refused;
    }
  }

  private void run(Watcher first) {
    int retries = 0;
    for (var loaded = first; !closed; loaded = null) {
      try (var current = loaded == null ? load() : loaded) {
        if (loaded == null) {
          retries = 0;
          publish(null, true);
        }
        follow(current);
      } catch (RuntimeException failure) {
        publish(failure, false);
      } catch (InterruptedException stopped) {
        close();
      }
      if (calls.closed()) {
        return;
      }
      LockSupport.parkNanos(
          RetryBackoff.millis(MIN_PAUSE_MILLIS, MAX_PAUSE_MILLIS, retries++) * 1_000_000);
    }
  }

  private void follow(Watcher current) throws InterruptedException {
    while (!closed) {
      var message = current.poll(POLL);
      boolean changed = message != null && apply(message.getEventsList());
      publish(current.withoutLeader(), changed);
    }
  }

  /// Applies all events or none. Returns whether one of them was newer than the copy.
  private synchronized boolean apply(List<Event> events) {
    var last = new HashMap<ByteString, Event>();
    for (var event : events) {
      var known = pairs.get(event.getKv().getKey());
      if (event.getKv().getModRevision()
          > Math.max(scannedRevision, known == null ? 0 : known.getModRevision())) {
        last.put(event.getKv().getKey(), event);
      }
    }
    long nextBytes = bytes;
    for (var event : last.values()) {
      nextBytes +=
          (isPut(event) ? size(event.getKv()) : 0) - size(pairs.get(event.getKv().getKey()));
    }
    bytes = withinLimit(nextBytes);
    last.forEach(
        (key, event) -> pairs.compute(key, (same, old) -> isPut(event) ? event.getKv() : null));
    return !last.isEmpty();
  }

  private static boolean isPut(Event event) {
    return event.getType() == Event.EventType.PUT;
  }

  private static long size(@Nullable KeyValue pair) {
    return pair == null ? 0 : pair.getKey().size() + (long) pair.getValue().size();
  }

  private long withinLimit(long total) {
    if (total > maxBytes) {
      throw new IllegalStateException(
          "the keys and values of a local copy exceed its limit of "
              + maxBytes
              + " bytes: choose a longer prefix, or raise the limit");
    }
    return total;
  }

  private void publish(@Nullable RuntimeException reason, boolean pairsChanged) {
    boolean changed = pairsChanged || (reason == null) != (staleness == null);
    staleness = reason;
    if (!changed || closed) {
      return;
    }
    for (var listener : listeners) {
      try {
        listener.run();
      } catch (RuntimeException | Error failure) {
        LOG.log(System.Logger.Level.WARNING, "a listener of a local copy has failed", failure);
      }
    }
  }

  /// Ends the watch. The copy keeps its last pairs, and is stale.
  @Override
  public void close() {
    closed = true;
    var current = watcher;
    if (current != null) {
      current.close();
    }
  }
}
