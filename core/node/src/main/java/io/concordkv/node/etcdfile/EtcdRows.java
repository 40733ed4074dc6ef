package io.concordkv.node.etcdfile;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.KeyValue;
import io.concordkv.mvcc.lease.StoredLease;
import io.concordkv.node.command.Alarm;
import java.util.function.BiConsumer;
import java.util.function.ObjLongConsumer;

/// Keys and values in the buckets of etcd: revisions, and messages of Protocol Buffers.
final class EtcdRows {
  static final String KEY = "key";
  static final String LEASE = "lease";
  static final String ALARM = "alarm";
  static final String META = "meta";

  /// The buckets with the names of omitted data. etcd ignores them.
  static final String OMITTED_KEYSPACES = "concordkvOmittedKeyspaces";

  static final String OMITTED_TRANSACTIONS = "concordkvOmittedTransactions";
  static final String OMITTED_DECLARATIONS = "concordkvOmittedDeclarations";

  /// The bucket with the revision of a keyspace whose clients use etcd. etcd ignores it.
  static final String SHADOW = "concordkvShadow";

  static final Bytes CONSISTENT_INDEX = Bytes.of("consistent_index");
  static final Bytes TERM = Bytes.of("term");
  static final Bytes SCHEDULED_COMPACTION = Bytes.of("scheduledCompactRev");
  static final Bytes FINISHED_COMPACTION = Bytes.of("finishedCompactRev");
  static final Bytes STORAGE_VERSION = Bytes.of("storageVersion");

  private static final int REVISION_BYTES = 17;
  private static final int VARINT = 0;
  private static final int FIXED_64 = 1;
  private static final int DELIMITED = 2;
  private static final int FIXED_32 = 5;

  private EtcdRows() {}

  /// The key of a change.
  ///
  /// @param main the revision
  /// @param sub the number of the change within it
  record Revision(long main, long sub, boolean tombstone) {
    static Revision read(Bytes key) {
      boolean tombstone = key.length() == REVISION_BYTES + 1 && key.at(REVISION_BYTES) == 't';
      if (key.length() != REVISION_BYTES && !tombstone) {
        throw new CorruptionError("a revision of the snapshot has " + key.length() + " bytes");
      }
      var in = new ByteReader(key);
      long main = in.u64();
      var _ = in.u8();
      return new Revision(main, in.u64(), tombstone);
    }
  }

  static Bytes revision(long main, long sub, boolean tombstone) {
    var out = new ByteWriter(REVISION_BYTES + 1).u64(main).u8('_').u64(sub);
    return (tombstone ? out.u8('t') : out).finish();
  }

  static Bytes number(long value) {
    return new ByteWriter(8).u64(value).finish();
  }

  /// The message `mvccpb.KeyValue` with `value`.
  static Bytes pair(KeyValue pair, Bytes value) {
    var out = heading(pair, value.length());
    if (!value.isEmpty()) {
      out.raw(value);
    }
    return number(out, 6, pair.lease()).finish();
  }

  /// The size of the same message for a value of `valueBytes`.
  static int pairBytes(KeyValue pair, int valueBytes) {
    return number(heading(pair, valueBytes), 6, pair.lease()).size() + valueBytes;
  }

  private static ByteWriter heading(KeyValue pair, int valueBytes) {
    var out = new ByteWriter(64 + pair.key().length() + valueBytes);
    if (!pair.key().isEmpty()) {
      out.varint(1 << 3 | DELIMITED).bytes(pair.key());
    }
    number(out, 2, pair.createRevision());
    // A tombstone has no revision in its value.
    number(out, 3, pair.version() == 0 ? 0 : pair.modRevision());
    number(out, 4, pair.version());
    return valueBytes == 0 ? out : out.varint(5 << 3 | DELIMITED).varint(valueBytes);
  }

  /// Reads a `mvccpb.KeyValue`, which was stored at revision `main`.
  static KeyValue pair(Bytes message, long main) {
    var numbers = new long[7];
    var texts = new Bytes[] {Bytes.EMPTY, Bytes.EMPTY};
    read(
        message,
        (field, value) -> numbers[field] = value,
        (field, value) -> texts[field == 5 ? 1 : 0] = value,
        6);
    return new KeyValue(texts[0], numbers[2], main, numbers[4], numbers[6], texts[1]);
  }

  /// The message `leasepb.Lease`.
  static Bytes lease(StoredLease lease) {
    return number(number(new ByteWriter(32), 1, lease.id()), 2, lease.ttlSeconds()).finish();
  }

  /// Gives the lease of a message and its remaining seconds to `consumer`.
  static void lease(Bytes message, ObjLongConsumer<StoredLease> consumer) {
    var numbers = new long[4];
    read(message, (field, value) -> numbers[field] = value, (_, _) -> {}, 3);
    consumer.accept(new StoredLease(numbers[1], numbers[2]), numbers[3]);
  }

  /// The message `etcdserverpb.AlarmMember`.
  static Bytes alarm(Alarm alarm) {
    return number(number(new ByteWriter(24), 1, alarm.member()), 2, alarm.type()).finish();
  }

  static void bytes(ByteWriter out, int field, Bytes value) {
    if (!value.isEmpty()) {
      out.varint((long) field << 3 | DELIMITED).bytes(value);
    }
  }

  static ByteWriter number(ByteWriter out, int field, long value) {
    return value == 0 ? out : out.varint((long) field << 3 | VARINT).varint(value);
  }

  /// Reads the fields up to `last` and skips others.
  static void read(
      Bytes message, BiConsumer<Integer, Long> number, BiConsumer<Integer, Bytes> bytes, int last) {
    var in = new ByteReader(message);
    while (in.remaining() > 0) {
      long tag = in.varint();
      int field = (int) Math.min(tag >>> 3, Integer.MAX_VALUE);
      switch ((int) (tag & 7)) {
        case VARINT -> {
          long value = in.varint();
          if (field <= last) {
            number.accept(field, value);
          }
        }
        case DELIMITED -> {
          var value = in.bytes();
          if (field <= last) {
            bytes.accept(field, value);
          }
        }
        case FIXED_64 -> in.raw(8);
        case FIXED_32 -> in.raw(4);
        default -> throw new CorruptionError("a message of the snapshot has an unknown field type");
      }
    }
  }
}
