package io.concordkv.node.cluster;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;

/// A named rule of a keyspace that the servers carry out, such as an index. The node stores the
/// message and never reads it.
///
/// @param keyspace the id of the keyspace
/// @param name unique among the declarations of this kind in the keyspace
/// @param id tells a declaration from an earlier one with the same name; usually random
public record Declaration(int keyspace, Kind kind, String name, long id, Bytes message) {
  /// The name of a declaration of series that needs the feature `SERIES_PARTITIONS`.
  public static final String PARTITIONED_SERIES = "partitions";

  /// The subject of a declaration, which defines its message.
  public enum Kind {
    INDEX(1),
    SERIES(2),
    VALIDATOR(3),
    /// A row of [CertificateBindings].
    CERTIFICATE(4);

    private final int number;

    Kind(int number) {
      this.number = number;
    }

    /// The stored number.
    public int number() {
      return number;
    }

    /// The kind with a stored number.
    public static Kind of(int number) {
      for (var kind : values()) {
        if (kind.number == number) {
          return kind;
        }
      }
      throw new CorruptionError("the shard map has a declaration of kind " + number);
    }
  }

  /// The same declaration in another keyspace.
  public Declaration in(int other) {
    return new Declaration(other, kind, name, id, message);
  }

  /// The row that stores it.
  public ShardMapUpdate.Row row() {
    return new ShardMapUpdate.Row(key(), new ByteWriter().u64(id).bytes(message).finish());
  }

  ShardMapUpdate.Row deletion() {
    return new ShardMapUpdate.Row(key(), Bytes.EMPTY);
  }

  Bytes key() {
    return ShardMapFormat.declarationKey(keyspace, kind, name);
  }

  static Declaration read(ShardMapFormat.RowKey.OfDeclaration key, Bytes value) {
    var in = new ByteReader(value);
    var read =
        new Declaration(key.keyspace(), key.kind(), key.name(), in.u64(), in.bytes().detached());
    in.end();
    return read;
  }
}
