package io.concordkv.node.cluster;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.cluster.KeyspaceDescriptor.HashInput;
import io.concordkv.node.cluster.KeyspaceDescriptor.Kind;
import io.concordkv.node.cluster.KeyspaceDescriptor.Partitioning;
import io.concordkv.node.cluster.ShardMapUpdate.Row;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/// Encodes and decodes the rows of the shard map. The format is docs/formats/shard-map.md.
final class ShardMapFormat {
  private static final int TABLE = 7;

  private static final int HEAD = 0;
  private static final int KEYSPACE = 1;
  private static final int SHARD = 2;
  private static final int NODE = 3;
  private static final int DECLARATION = 4;

  private static final int TRANSACTIONS = 1;
  private static final int CLOSING = 2;
  private static final int CLOSED = 4;
  private static final int RANKED = 8;

  /// The last byte of a row with a rate limit. No flags have this value.
  private static final int ENFORCED_LIMIT = 0x10;

  private static final int REPORTED_LIMIT = 0x30;

  /// The last byte of a row with a retention time.
  private static final int RETENTION = 0x40;

  /// In that byte: the keyspace places its idempotency keys.
  private static final int PLACES_KEYS = 1;

  /// Marks a pinned etcd keyspace. It is stored as the number of path parts, which such a keyspace
  /// does not use.
  private static final int PINNED = 1;

  /// Added to the number of path parts in a sharded keyspace.
  private static final int PINNED_SHARDS = 0x80;

  /// Marks a forced drain, as stored by format 3. No user can set a label without a name.
  private static final NodeDescriptor.Label FORCED = new NodeDescriptor.Label("", "forced");

  /// The stored number of a purpose is its index.
  private static final List<ShardDescriptor.Purpose> PURPOSES =
      List.of(
          ShardDescriptor.Purpose.KEYS,
          ShardDescriptor.Purpose.RESERVED,
          ShardDescriptor.Purpose.SEQUENCER);

  private ShardMapFormat() {}

  /// The first row.
  ///
  /// @param nextKeyspace the id of the next new keyspace
  /// @param nextShard the id of the next new shard
  record Head(long version, int nextKeyspace, long nextShard) {}

  /// The key of a row.
  sealed interface RowKey {
    record OfHead() implements RowKey {}

    /// @param id of a witness, or of the keyspace with a [SitePolicy]
    record OfSite(boolean witness, long id) implements RowKey {}

    record OfKeyspace(int id) implements RowKey {}

    record OfShard(long id) implements RowKey {}

    record OfDeclaration(int keyspace, Declaration.Kind kind, String name) implements RowKey {}

    record OfNode(long id) implements RowKey {}
  }

  static Bytes prefix() {
    return new ByteWriter(5).u8(TABLE).u32(0).finish();
  }

  static RowKey key(Bytes key) {
    if (SiteRows.isSiteKey(key)) {
      return SiteRows.key(key);
    }
    var in = new ByteReader(key);
    if (in.u8() != TABLE || in.u32() != 0) {
      throw new CorruptionError("the shard map has a row of another table");
    }
    int kind = in.u8();
    RowKey read =
        switch (kind) {
          case HEAD -> new RowKey.OfHead();
          case KEYSPACE -> new RowKey.OfKeyspace(in.u32());
          case SHARD -> new RowKey.OfShard(in.u64());
          case DECLARATION ->
              new RowKey.OfDeclaration(in.u32(), Declaration.Kind.of(in.u8()), in.text());
          case NODE -> new RowKey.OfNode(in.u64());
          default -> throw new CorruptionError("the shard map has a row of kind " + kind);
        };
    in.end();
    return read;
  }

  static Bytes keyspaceKey(int id) {
    return key(KEYSPACE).u32(id).finish();
  }

  static Bytes shardKey(long id) {
    return key(SHARD).u64(id).finish();
  }

  static Bytes declarationPrefix(int keyspace) {
    return key(DECLARATION).u32(keyspace).finish();
  }

  static Bytes declarationKey(int keyspace, Declaration.Kind kind, String name) {
    return key(DECLARATION).u32(keyspace).u8(kind.number()).text(name).finish();
  }

  static boolean isOfDeclaration(Row row) {
    return row.key().startsWith(key(DECLARATION).finish());
  }

  static boolean isOfPartitionedSeries(Row row) {
    var known = declarationKey(0, Declaration.Kind.SERIES, Declaration.PARTITIONED_SERIES);
    int prefix = declarationPrefix(0).length();
    return isOfDeclaration(row)
        && row.key().length() == known.length()
        && row.key().slice(prefix).equals(known.slice(prefix));
  }

  static boolean isOfCertificate(Row row) {
    int prefix = declarationPrefix(0).length();
    return isOfDeclaration(row)
        && row.key().length() > prefix
        && row.key().at(prefix) == Declaration.Kind.CERTIFICATE.number();
  }

  static Bytes nodeKey(long id) {
    return key(NODE).u64(id).finish();
  }

  private static ByteWriter key(int kind) {
    return new ByteWriter(14).u8(TABLE).u32(0).u8(kind);
  }

  static Row row(Head head) {
    return new Row(
        key(HEAD).finish(),
        new ByteWriter()
            .u64(head.version())
            .u32(head.nextKeyspace())
            .u64(head.nextShard())
            .finish());
  }

  static Head head(Bytes value) {
    var in = new ByteReader(value);
    var head = new Head(in.u64(), in.u32(), in.u64());
    in.end();
    return head;
  }

  static Row row(KeyspaceDescriptor keyspace) {
    var partitioning = keyspace.partitioning();
    var settings = keyspace.settings();
    int flags =
        (settings.transactions() ? TRANSACTIONS : 0)
            | (keyspace.closing() ? CLOSING : 0)
            | (settings.closed() ? CLOSED : 0)
            | (keyspace.ranked() ? RANKED : 0);
    var out =
        new ByteWriter()
            .text(keyspace.name())
            .u8(
                switch (keyspace.kind()) {
                  case ETCD -> 1;
                  case SHARDED -> 2;
                })
            .flag(partitioning.hash())
            .u8(
                switch (partitioning.input()) {
                  case KEY -> 0;
                  case TAG -> 1;
                  case PATH -> 2;
                })
            .u8(pathParts(keyspace))
            .u8(settings.replicas())
            .varint(settings.quotaBytes())
            .raw(flushBytes(keyspace))
            .u8(flags);
    if (settings.hasRateLimit() || keyspace.needsArchive()) {
      var limit = settings.rateLimit();
      out.varint(limit.callsPerSecond()).u8(limit.reportOnly() ? REPORTED_LIMIT : ENFORCED_LIMIT);
    }
    if (keyspace.needsArchive()) {
      out.varint(settings.idempotencyRetention().toSeconds())
          .u8(RETENTION | (partitioning.placesKeys() ? PLACES_KEYS : 0));
    }
    return new Row(keyspaceKey(keyspace.id()), out.finish());
  }

  /// A needless last byte 0 in this varint marks a keyspace that had transactions. The number stays
  /// the same, so the mark needs no feature level.
  private static Bytes flushBytes(KeyspaceDescriptor keyspace) {
    var plain = new ByteWriter().varint(keyspace.settings().flushBytes()).finish();
    if (!keyspace.hadTransactions()) {
      return plain;
    }
    int last = plain.length() - 1;
    return new ByteWriter()
        .raw(plain.slice(0, last))
        .u8((plain.at(last) & 0x7F) | 0x80)
        .u8(0)
        .finish();
  }

  /// It accepts malformed rows, too. A row with a rate limit never counts.
  static boolean isOfClosedOrRankedKeyspace(Row row) {
    return isKeyspaceEndingWith(row, CLOSED | RANKED);
  }

  static boolean isOfRateLimitedKeyspace(Row row) {
    return isKeyspaceEndingWith(row, ENFORCED_LIMIT);
  }

  static boolean isOfKeyspaceWithRetention(Row row) {
    return isKeyspaceEndingWith(row, RETENTION);
  }

  private static boolean isKeyspaceEndingWith(Row row, int bits) {
    var value = row.value();
    return row.key().startsWith(key(KEYSPACE).finish())
        && !value.isEmpty()
        && (value.at(value.length() - 1) & bits) != 0;
  }

  private static int pathParts(KeyspaceDescriptor keyspace) {
    int parts = keyspace.partitioning().pathParts();
    if (!keyspace.settings().pinned()) {
      return parts;
    }
    return keyspace.kind() == Kind.ETCD ? PINNED : parts | PINNED_SHARDS;
  }

  static KeyspaceDescriptor keyspace(int id, Bytes value) {
    var in = new ByteReader(value);
    var name = in.text();
    int kind = in.u8();
    boolean hash = in.flag();
    int input = in.u8();
    int pathParts = in.u8();
    int replicas = in.u8();
    long quotaBytes = in.varint();
    long flushBytes = in.varint();
    boolean hadTransactions = value.at(in.position() - 1) == 0;
    int flags = in.u8();
    var limit = in.remaining() == 0 ? RateLimit.NONE : rateLimit(in);
    boolean placesKeys = in.remaining() > 0 && (value.at(value.length() - 1) & PLACES_KEYS) != 0;
    var retention = in.remaining() == 0 ? KeyspaceSettings.DEFAULT_RETENTION : retention(in);
    in.end();
    boolean pinned = kind == 1 ? pathParts == PINNED : (pathParts & PINNED_SHARDS) != 0;
    if (quotaBytes < 0 || flushBytes <= 0 || flags > (TRANSACTIONS | CLOSING | CLOSED | RANKED)) {
      throw new CorruptionError("the shard map has a keyspace with impossible settings");
    }
    return new KeyspaceDescriptor(
        id,
        name,
        switch (kind) {
          case 1 -> Kind.ETCD;
          case 2 -> Kind.SHARDED;
          default -> throw new CorruptionError("the shard map has a keyspace of kind " + kind);
        },
        new Partitioning(
            hash,
            switch (input) {
              case 0 -> HashInput.KEY;
              case 1 -> HashInput.TAG;
              case 2 -> HashInput.PATH;
              default -> throw new CorruptionError("the shard map hashes the input " + input);
            },
            pinned && kind == 1 ? 0 : pathParts & ~PINNED_SHARDS,
            placesKeys),
        new KeyspaceSettings(
            replicas,
            quotaBytes,
            flushBytes,
            (flags & TRANSACTIONS) != 0,
            pinned,
            (flags & CLOSED) != 0,
            limit,
            retention),
        (flags & CLOSING) != 0,
        (flags & RANKED) != 0,
        hadTransactions);
  }

  private static Duration retention(ByteReader in) {
    long seconds = in.varint();
    if ((in.u8() & ~PLACES_KEYS) != RETENTION || !KeyspaceSettings.isValidRetention(seconds)) {
      throw new CorruptionError("the shard map has a keyspace with an impossible retention time");
    }
    return Duration.ofSeconds(seconds);
  }

  private static RateLimit rateLimit(ByteReader in) {
    long calls = in.varint();
    int mode = in.u8();
    if (calls < 0
        || calls > RateLimit.MAX_CALLS_PER_SECOND
        || (mode != ENFORCED_LIMIT && mode != REPORTED_LIMIT)) {
      throw new CorruptionError("the shard map has a keyspace with an impossible rate limit");
    }
    return new RateLimit(calls, mode == REPORTED_LIMIT);
  }

  static Row row(ShardDescriptor shard) {
    var out =
        new ByteWriter()
            .u32(shard.keyspace())
            .bytes(shard.from())
            .bytes(shard.to())
            .u64(shard.epoch())
            .u64(shard.historyShard())
            .u64(shard.parent())
            .varint(shard.startIndex())
            .varint(shard.startTerm())
            .list(shard.founders(), ByteWriter::u64)
            .list(shard.placement(), ByteWriter::u64)
            .u8(PURPOSES.indexOf(shard.purpose()));
    return new Row(shardKey(shard.id()), out.finish());
  }

  static ShardDescriptor shard(long id, Bytes value) {
    var in = new ByteReader(value);
    var shard =
        new ShardDescriptor(
            id,
            in.u32(),
            in.bytes(),
            in.bytes(),
            in.u64(),
            in.u64(),
            in.u64(),
            in.varint(),
            in.varint(),
            in.list(ByteReader::u64),
            in.list(ByteReader::u64),
            purpose(in.u8()));
    in.end();
    return shard;
  }

  private static ShardDescriptor.Purpose purpose(int number) {
    if (number >= PURPOSES.size()) {
      throw new CorruptionError("the shard map has a shard with the purpose " + number);
    }
    return PURPOSES.get(number);
  }

  static Row row(NodeDescriptor node) {
    var labels = new ArrayList<>(node.labels());
    if (node.forced()) {
      labels.addFirst(FORCED);
    }
    var out =
        new ByteWriter()
            .list(labels, (w, label) -> w.text(label.name()).text(label.value()))
            .flag(node.draining());
    return new Row(nodeKey(node.id()), out.finish());
  }

  static NodeDescriptor node(long id, Bytes value) {
    var in = new ByteReader(value);
    var labels =
        new ArrayList<>(in.list(each -> new NodeDescriptor.Label(each.text(), each.text())));
    boolean forced = labels.remove(FORCED);
    var node = new NodeDescriptor(id, labels, in.flag(), forced);
    in.end();
    return node;
  }
}
