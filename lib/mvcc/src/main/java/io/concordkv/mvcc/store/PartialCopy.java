package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.lease.StoredLease;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.View;
import io.concordkv.storage.engine.WriteBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/// Reads one piece of a copy of some keys with their history, while the keyspace changes. Run
/// [#read] once, on a worker. [Receiver] applies the pieces in order.
///
/// Rows of versions never change, and the caller prevents their purge. So each piece may come from
/// another view or replica, and continues at a [Position]:
///
/// 1. The versions up to the base revision, in the order of the keys.
/// 2. The history, with the versions behind the base revision. This follows new changes.
/// 3. When the keyspace changes no more: all leases, and last the row with the revisions.
public final class PartialCopy {
  /// The most by which the encoding of a row exceeds its key and value.
  private static final int ROW_BYTES = 12;

  /// A piece ends after reading this many times its size, even if it has found no wanted key.
  private static final int READ_FACTOR = 8;

  /// @param newest whether it is a version that replaces all earlier rows of its key in the copy
  public record Row(Bytes key, Bytes value, boolean newest) {}

  /// The last key that was read in each part of the copy. A key is empty if none was read.
  public record Position(Bytes versions, Bytes history, Bytes appended, Bytes last) {
    public static final Position START =
        new Position(Bytes.EMPTY, Bytes.EMPTY, Bytes.EMPTY, Bytes.EMPTY);

    /// The revision that the copy of the history has reached, or 0 if it has not begun.
    public long revision() {
      return history.isEmpty() ? 0 : new KeyspaceFormat(0, 0).readHistoryKey(history).main();
    }

    public void write(ByteWriter out) {
      out.bytes(versions).bytes(history).bytes(appended).bytes(last);
    }

    public static Position read(ByteReader in) {
      return new Position(
          in.bytes().detached(),
          in.bytes().detached(),
          in.bytes().detached(),
          in.bytes().detached());
    }
  }

  /// @param wanted selects the keys
  /// @param baseRevision the same for all pieces, and not above the revision of the store
  /// @param frozen whether the keyspace changes no more
  /// @param appended rows of the caller to copy in step 2, in order. New ones have the highest keys
  /// @param last rows of the caller to copy in step 3, in order. Their keys are above those of the
  ///   leases
  public record Plan(
      Predicate<Bytes> wanted,
      long baseRevision,
      boolean frozen,
      List<KeyRange> appended,
      List<KeyRange> last) {}

  /// @param caughtUp whether the copy has all changes up to the creation of this piece
  public record Piece(List<Row> rows, Position next, boolean caughtUp) {}

  private final View view;
  private final KeyspaceFormat format;
  private final KeyspaceFormat.Meta meta;
  private final Plan plan;
  private final int maxBytes;
  private final List<Row> rows = new ArrayList<>();

  /// The size of the rows in this piece.
  private long bytes;

  /// The size of the keys that were scanned, which also limits a piece.
  private long readBytes;

  /// Whether this piece has reached one of its limits.
  private boolean full;

  /// The key before the row that a scan visits.
  private Bytes previous = Bytes.EMPTY;

  /// Freezes `store`. On the loop.
  ///
  /// @param maxBytes limit of a piece with more than one version
  public PartialCopy(MvccStore store, Plan plan, int maxBytes) {
    view = store.engine.view();
    format = store.format;
    meta = store.keyspace.meta();
    this.plan = plan;
    this.maxBytes = maxBytes;
  }

  /// Up to `count` present keys at equal distances. On the loop.
  public static List<Bytes> sample(MvccStore store, int count) {
    var keys = store.keyspace.live.now().keys(Span.prefix(Bytes.EMPTY));
    int size = Math.min(count, keys.size());
    return IntStream.range(0, size)
        .mapToObj(i -> keys.get((int) ((long) keys.size() * i / size)))
        .toList();
  }

  public Piece read(Position from) {
    try (view) {
      var history = from.history;
      if (history.isEmpty()) {
        var versions = scan(format.dataRange(), from.versions, this::version);
        if (full) {
          return new Piece(rows, new Position(versions, history, from.appended, from.last), false);
        }
        history = format.historyKey(0, 0);
      }
      history = scan(format.historyFrom(0), history, this::change);
      var appended = from.appended;
      for (var range : plan.appended) {
        appended = scan(range, appended, PartialCopy::plain);
      }
      boolean caughtUp = !full;
      var last = from.last;
      if (plan.frozen) {
        last = scan(format.leaseRange(), last, PartialCopy::plain);
        for (var range : plan.last) {
          last = scan(range, last, PartialCopy::plain);
        }
        if (!full) {
          rows.add(new Row(format.metaKey(), format.meta(meta), false));
        }
      }
      return new Piece(rows, new Position(Bytes.EMPTY, history, appended, last), caughtUp);
    }
  }

  /// Adds the rows for the keys behind `after` until the piece is full. Returns the last key read.
  private Bytes scan(KeyRange range, Bytes after, Function<Cursor, List<Row>> rowsOf) {
    if (full) {
      return after;
    }
    previous = after;
    try (var cursor = view.scan(range, Order.ASCENDING)) {
      boolean more = after.isEmpty() ? cursor.next() : cursor.seek(after.successor());
      while (more && add(rowsOf.apply(cursor))) {
        previous = cursor.key().detached();
        readBytes += ROW_BYTES + previous.length();
        more = cursor.next();
      }
    }
    return previous;
  }

  private boolean add(List<Row> next) {
    for (var row : next) {
      bytes += ROW_BYTES + row.key.length() + row.value.length();
    }
    full = (!rows.isEmpty() && bytes > maxBytes) || readBytes > (long) READ_FACTOR * maxBytes;
    if (!full) {
      rows.addAll(next);
    }
    return !full;
  }

  private List<Row> version(Cursor cursor) {
    var at = format.readDataKey(cursor.key());
    if (at.main() > plan.baseRevision || !plan.wanted.test(at.key())) {
      return List.of();
    }
    boolean newest = previous.compareTo(format.dataSeek(at.key(), plan.baseRevision)) < 0;
    return List.of(new Row(cursor.key().detached(), cursor.value().detached(), newest));
  }

  private List<Row> change(Cursor cursor) {
    if (!plan.wanted.test(cursor.value())) {
      return List.of();
    }
    var at = format.readHistoryKey(cursor.key());
    if (at.main() <= plan.baseRevision) {
      return plain(cursor);
    }
    var key = format.dataKey(cursor.value(), at.main(), at.sub());
    var version = view.get(key);
    if (version == null) {
      throw new CorruptionError(
          "the history has revision " + at.main() + ", but the data table does not");
    }
    return List.of(plain(cursor).getFirst(), new Row(key, version.detached(), true));
  }

  private static List<Row> plain(Cursor cursor) {
    return List.of(new Row(cursor.key().detached(), cursor.value().detached(), false));
  }

  /// Builds a new keyspace from the rows of the pieces. The index in memory grows with each row, so
  /// the end takes no scan. Until then the store is incomplete, and stays at revision 1.
  public static final class Receiver {
    /// The time of a lease that a version names, until its own row arrives.
    private static final long UNKNOWN_TTL = 0;

    private final MvccStore store;
    private final KeyspaceFormat format;
    private final WriteBatch batch;

    /// Begins a piece. The caller writes `batch` before it uses `store` again.
    public Receiver(MvccStore store, WriteBatch batch) {
      this.store = store;
      this.batch = batch;
      format = store.format;
      setMeta(KeyspaceFormat.Meta.INCOMPLETE);
    }

    public void add(Row row) {
      int table = KeyspaceFormat.table(row.key());
      if (table == KeyspaceFormat.META) {
        complete(format.readMeta(row.value()));
        return;
      }
      batch.put(row.key(), row.value());
      if (table == KeyspaceFormat.LEASE) {
        store.keyspace.leases.redefine(
            new StoredLease(format.readLeaseKey(row.key()), format.readLease(row.value())));
      } else if (row.newest()) {
        index(format.readDataKey(row.key()), format.readVersion(row.value()));
      }
    }

    private void index(KeyspaceFormat.DataKey at, KeyspaceFormat.Version version) {
      var keyspace = store.keyspace;
      long lease = version.lease();
      if (lease != 0 && keyspace.leases.get(lease) == null) {
        keyspace.leases.grant(new StoredLease(lease, UNKNOWN_TTL));
        batch.put(format.leaseKey(lease), format.lease(UNKNOWN_TTL));
      }
      var before = keyspace.live.find(at.key());
      keyspace.leases.move(at.key(), before == null ? 0 : before.lease(), lease);
      if (version.tombstone()) {
        keyspace.live.remove(at.key());
      } else {
        keyspace.live.put(version.entry(at));
      }
    }

    /// Leases without a row of their own have ended during the copy, and their keys with them.
    private void complete(KeyspaceFormat.Meta meta) {
      for (var lease : store.leases()) {
        if (lease.ttlSeconds() == UNKNOWN_TTL) {
          store.keyspace.leases.revoke(lease.id());
          batch.delete(format.leaseKey(lease.id()));
        }
      }
      setMeta(meta);
      store.era++;
    }

    private void setMeta(KeyspaceFormat.Meta meta) {
      store.keyspace.setMeta(meta);
      batch.put(format.metaKey(), format.meta(meta));
    }
  }
}
