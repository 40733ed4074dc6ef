package io.concordkv.node.cluster;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.cluster.ShardMapFormat.RowKey;
import io.concordkv.node.cluster.ShardMapUpdate.Row;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The rows of the shard map about datacenters. The format is docs/formats/shard-map.md.
final class SiteRows {
  private static final int KIND = 0x0c;
  private static final int POLICY = 0;
  private static final int WITNESS = 1;
  private static final Bytes PREFIX =
      new ByteWriter().raw(ShardMapFormat.prefix()).u8(KIND).finish();
  private static final Bytes PRESENT = new ByteWriter().u8(1).finish();

  /// By the id of the keyspace.
  final TreeMap<Long, SitePolicy> policies = new TreeMap<>();

  /// The witnesses with the label `datacenter`.
  final TreeSet<Long> witnesses = new TreeSet<>();

  void addAll(SiteRows other) {
    policies.putAll(other.policies);
    witnesses.addAll(other.witnesses);
  }

  static boolean isSiteKey(Bytes key) {
    return key.startsWith(PREFIX);
  }

  static RowKey.OfSite key(Bytes key) {
    var in = new ByteReader(key.slice(PREFIX.length()));
    var read = new RowKey.OfSite(in.flag(), in.u64());
    in.end();
    return read;
  }

  private static Bytes key(int subject, long id) {
    return new ByteWriter().raw(PREFIX).u8(subject).u64(id).finish();
  }

  static Row policy(long keyspace, SitePolicy policy) {
    return new Row(
        key(POLICY, keyspace), policy.equals(SitePolicy.NONE) ? Bytes.EMPTY : policy.encode());
  }

  static Row witness(long node, boolean present) {
    return new Row(key(WITNESS, node), present ? PRESENT : Bytes.EMPTY);
  }

  static String describe(RowKey.OfSite key, Bytes value) {
    return key.witness()
        ? "witness " + Long.toHexString(key.id())
        : "datacenters of keyspace "
            + key.id()
            + (value.isEmpty() ? "" : " " + SitePolicy.decode(value));
  }

  /// Fails with a `CorruptionError` if the value is malformed. No other row is refused.
  static @Nullable ErrorCode refusal(RowKey.OfSite key, Bytes value) {
    new SiteRows().put(key, value);
    return null;
  }

  void put(RowKey.OfSite key, Bytes value) {
    if (!key.witness()) {
      policies.compute(key.id(), (_, _) -> value.isEmpty() ? null : SitePolicy.decode(value));
    } else if (value.isEmpty()) {
      witnesses.remove(key.id());
    } else {
      witnesses.add(key.id());
    }
  }
}
