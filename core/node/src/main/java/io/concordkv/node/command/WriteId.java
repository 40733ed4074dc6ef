package io.concordkv.node.command;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.codec.Sha256;

/// The name under which a shard stores the result of a keyed write. This class is internal.
public record WriteId(long high, long low) implements Comparable<WriteId> {
  /// The id of a key that `user` has chosen. Other users cannot produce it.
  ///
  /// @param bound whether it names the result of a write whose key is bound in its home shard
  public static WriteId chosen(String user, Bytes name, boolean bound) {
    var text = new ByteWriter().text(user).bytes(name).flag(bound).finish();
    return read(new ByteReader(Bytes.wrap(Sha256.start().digest(text.toArray()))));
  }

  public static WriteId read(ByteReader in) {
    return new WriteId(in.u64(), in.u64());
  }

  public ByteWriter write(ByteWriter out) {
    return out.u64(high).u64(low);
  }

  /// Clients choose their slots. With an order, a hash map stays fast despite equal hash codes.
  @Override
  public int compareTo(WriteId other) {
    return high == other.high ? Long.compare(low, other.low) : Long.compare(high, other.high);
  }
}
