package io.concordkv.mvcc.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.browse.BrowsePage;
import io.concordkv.mvcc.index.LiveEntry;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.KeyRange;
import org.jspecify.annotations.Nullable;

/// Encodes and decodes the rows of a keyspace. This is the only class that implements
/// `docs/formats/keyspace.md`.
///
/// Revisions are stored inverted, so the newest version of a key comes first. User keys are
/// escaped: none is a prefix of another, and their order is preserved.
final class KeyspaceFormat {
  static final int DATA = 1;
  static final int HISTORY = 2;
  static final int LEASE = 3;
  static final int META = 6;
  private static final int DATA_PREFIX = 7;
  private static final int REVISION_BYTES = 12;
  private static final int META_VERSION = 1;
  private static final int TOMBSTONE = 1;
  private static final int LAST_SUB = -1;
  private static final Bytes META_NAME = Bytes.of("mvcc");

  private final int keyspace;
  private final long shard;
  private final Bytes metaKey;

  KeyspaceFormat(int keyspace, long shard) {
    this.keyspace = keyspace;
    this.shard = shard;
    metaKey = prefix(new ByteWriter(9), META).raw(META_NAME).finish();
  }

  /// The table of a stored key; -1 if the key has no table prefix.
  static int table(Bytes stored) {
    return stored.length() < 5 ? -1 : stored.at(0);
  }

  /// The keyspace of a stored key; 0 is the shard itself.
  static int keyspace(Bytes stored) {
    return stored.length() < 5 ? 0 : new ByteReader(stored.slice(1)).u32();
  }

  /// A stored version of a key. A tombstone has no other fields.
  record Version(boolean tombstone, long createRevision, long version, long lease, Bytes value) {
    static final Version TOMBSTONE = new Version(true, 0, 0, 0, Bytes.EMPTY);

    LiveEntry entry(DataKey at) {
      return new LiveEntry(at.key, createRevision, at.main, at.sub, version, lease, value.length());
    }

    KeyValue pair(Bytes key, long modRevision) {
      return new KeyValue(key, createRevision, modRevision, version, lease, value);
    }

    /// @param shown the value, or none
    BrowsePage.Version summary(long modRevision, Bytes shown) {
      return new BrowsePage.Version(
          modRevision, createRevision, version, lease, value.length(), shown);
    }
  }

  /// The decoded key of a version.
  record DataKey(Bytes key, long main, int sub) {}

  /// The decoded key of a history row.
  record HistoryKey(long main, int sub) {}

  /// @param compactRevision -1 if never compacted
  /// @param previousCompactRevision the compact revision before that
  /// @param purgedRevision the compact revision up to which all unreadable rows are deleted
  record Meta(
      long revision, long compactRevision, long previousCompactRevision, long purgedRevision) {
    static final Meta EMPTY = new Meta(1, -1, -1, -1);

    /// Of a keyspace that still receives a copy. Its versions are above its revision.
    static final Meta INCOMPLETE = new Meta(1, -1, -2, -1);
  }

  Bytes dataKey(Bytes key, long main, int sub) {
    var writer = new ByteWriter(DATA_PREFIX + key.length() + zeros(key) + 2 + REVISION_BYTES);
    return escaped(writer, key).u64(~main).u32(~sub).finish();
  }

  /// The start of the search for the newest version of `key` at or below `revision`.
  Bytes dataSeek(Bytes key, long revision) {
    return dataKey(key, revision, LAST_SUB);
  }

  /// A bound at or below the newest version of `key`, above all versions of smaller keys.
  Bytes dataFrom(Bytes key) {
    return escaped(new ByteWriter(DATA_PREFIX + key.length() + zeros(key) + 2), key).finish();
  }

  /// A bound above all versions of `key`, below those of larger keys.
  Bytes dataPast(Bytes key) {
    var writer = new ByteWriter(DATA_PREFIX + key.length() + zeros(key) + 2);
    return escape(prefix(writer, DATA).u16(0), key).u8(0).u8(2).finish();
  }

  /// All versions of all keys in `span`.
  KeyRange dataRange(Span span) {
    if (span.single()) {
      return new KeyRange(dataFrom(span.key()), dataPast(span.key()));
    }
    var upper = span.upper();
    return new KeyRange(dataFrom(span.key()), upper == null ? dataRange().to() : dataFrom(upper));
  }

  KeyRange dataRange() {
    return KeyRange.prefix(prefix(new ByteWriter(DATA_PREFIX), DATA).u16(0).finish());
  }

  DataKey readDataKey(Bytes stored) {
    int end = stored.length() - REVISION_BYTES;
    if (end < DATA_PREFIX + 2 || stored.at(end - 2) != 0 || stored.at(end - 1) != 1) {
      throw new CorruptionError("a data key has no valid end: " + stored);
    }
    var revision = new ByteReader(stored.slice(end));
    return new DataKey(
        unescape(stored.slice(DATA_PREFIX, end - 2)), ~revision.u64(), ~revision.u32());
  }

  /// Moves a cursor over the data table from a version of `key` to the newest version of the next
  /// key.
  boolean nextKey(Cursor cursor, Bytes key) {
    var stored = cursor.key();
    var versions = stored.slice(0, stored.length() - REVISION_BYTES);
    // Most keys have one version, and a step is cheaper than a seek.
    return cursor.next() && (!cursor.key().startsWith(versions) || cursor.seek(dataPast(key)));
  }

  Bytes version(Version version) {
    if (version.tombstone) {
      return Bytes.wrap(new byte[] {TOMBSTONE});
    }
    return new ByteWriter(24 + version.value.length())
        .u8(0)
        .varint(version.createRevision)
        .varint(version.version)
        .varint(version.lease)
        .raw(version.value)
        .finish();
  }

  Version readVersion(Bytes stored) {
    var reader = new ByteReader(stored);
    int flags = reader.u8();
    if (flags == TOMBSTONE) {
      reader.end();
      return Version.TOMBSTONE;
    }
    if (flags != 0) {
      throw new CorruptionError("unknown flags of a stored version: " + flags);
    }
    return new Version(false, reader.varint(), reader.varint(), reader.varint(), reader.rest());
  }

  /// The metadata of the version at `cursor`, without a read of its value; null for a tombstone.
  @Nullable LiveEntry readEntry(DataKey at, Cursor cursor) {
    var head = cursor.valueHead();
    var version = readVersion(head);
    int valueBytes = cursor.valueLength() - head.length() + version.value.length();
    return version.tombstone
        ? null
        : new LiveEntry(
            at.key,
            version.createRevision,
            at.main,
            at.sub,
            version.version,
            version.lease,
            valueBytes);
  }

  Bytes historyKey(long main, int sub) {
    return prefix(new ByteWriter(25), HISTORY).u64(shard).u64(main).u32(sub).finish();
  }

  /// All history rows from revision `from` on.
  KeyRange historyFrom(long from) {
    var all = KeyRange.prefix(prefix(new ByteWriter(13), HISTORY).u64(shard).finish());
    return new KeyRange(historyKey(from, 0), all.to());
  }

  HistoryKey readHistoryKey(Bytes stored) {
    var reader = new ByteReader(stored.slice(13));
    var key = new HistoryKey(reader.u64(), reader.u32());
    reader.end();
    return key;
  }

  Bytes leaseKey(long id) {
    return prefix(new ByteWriter(13), LEASE).u64(id).finish();
  }

  KeyRange leaseRange() {
    return KeyRange.prefix(prefix(new ByteWriter(5), LEASE).finish());
  }

  long readLeaseKey(Bytes stored) {
    var reader = new ByteReader(stored.slice(5));
    long id = reader.u64();
    reader.end();
    return id;
  }

  Bytes lease(long ttlSeconds) {
    return new ByteWriter(10).varint(ttlSeconds).finish();
  }

  long readLease(Bytes stored) {
    var reader = new ByteReader(stored);
    long ttlSeconds = reader.varint();
    reader.end();
    return ttlSeconds;
  }

  Bytes metaKey() {
    return metaKey;
  }

  Bytes meta(Meta meta) {
    return new ByteWriter(33)
        .u8(META_VERSION)
        .u64(meta.revision)
        .u64(meta.compactRevision)
        .u64(meta.previousCompactRevision)
        .u64(meta.purgedRevision)
        .finish();
  }

  Meta readMeta(Bytes stored) {
    var reader = new ByteReader(stored);
    int version = reader.u8();
    if (version != META_VERSION) {
      throw new CorruptionError("unknown format version of a keyspace: " + version);
    }
    var meta = new Meta(reader.u64(), reader.u64(), reader.u64(), reader.u64());
    reader.end();
    return meta;
  }

  private ByteWriter prefix(ByteWriter writer, int table) {
    return writer.u8(table).u32(keyspace);
  }

  private ByteWriter escaped(ByteWriter writer, Bytes key) {
    return escape(prefix(writer, DATA).u16(0), key).u8(0).u8(1);
  }

  private static ByteWriter escape(ByteWriter writer, Bytes key) {
    if (zeros(key) == 0) {
      return writer.raw(key);
    }
    for (int i = 0; i < key.length(); i++) {
      writer.u8(key.at(i));
      if (key.at(i) == 0) {
        writer.u8(0xFF);
      }
    }
    return writer;
  }

  private static Bytes unescape(Bytes escaped) {
    int zeros = zeros(escaped);
    if (zeros == 0) {
      return escaped;
    }
    var writer = new ByteWriter(escaped.length() - zeros);
    for (int i = 0; i < escaped.length(); i++) {
      writer.u8(escaped.at(i));
      if (escaped.at(i) == 0) {
        i++;
        if (i == escaped.length() || escaped.at(i) != (byte) 0xFF) {
          throw new CorruptionError("a zero byte of a data key is not escaped: " + escaped);
        }
      }
    }
    return writer.finish();
  }

  private static int zeros(Bytes bytes) {
    int zeros = 0;
    for (int i = 0; i < bytes.length(); i++) {
      if (bytes.at(i) == 0) {
        zeros++;
      }
    }
    return zeros;
  }
}
