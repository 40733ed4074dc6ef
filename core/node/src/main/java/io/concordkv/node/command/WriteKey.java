package io.concordkv.node.command;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The idempotency key of a [Command.Change] in the log. This class is internal.
///
/// @param sequence its number in a slot; 0 for a chosen key
/// @param fingerprint tells other requests with the same key from copies of this one
/// @param keptAfter without a stored result, the write is executed only if the shard has all
///   results after this log index. Its first request was sent later. With -1, it is never executed
/// @param holder null unless the change binds or releases a chosen key for one request
public record WriteKey(
    WriteId id, long sequence, int fingerprint, long keptAfter, @Nullable BindingHolder holder) {
  /// The value of `keptAfter` for a first request.
  public static final long FIRST = Long.MAX_VALUE;

  /// A checksum of the request. The bit of value 2 is set, so it is neither 0 nor
  /// [CommitKey#BLOCK].
  ///
  /// It omits the ids of leases, because each repetition of a put with a TTL has a new one.
  public static int fingerprint(String user, Mutation write) {
    var out = new ByteWriter(256).text(user);
    MutationCodec.write(
        out, write instanceof Operation operation ? (Mutation) withoutLeases(operation) : write);
    return fingerprint(out.crc(0));
  }

  /// Maps a checksum to a fingerprint.
  public static int fingerprint(int checksum) {
    return checksum | 2;
  }

  private static Operation withoutLeases(Operation write) {
    return switch (write) {
      case Operation.Put put when put.lease() != 0 ->
          new Operation.Put(
              put.key(), put.value(), 1, put.previous(), put.ignoreValue(), put.ignoreLease());
      case Operation.GuardedCommit(var compares, var success, var failure) ->
          new Operation.GuardedCommit(compares, withoutLeases(success), withoutLeases(failure));
      case Operation.Put _, Operation.DeleteRange _, Operation.Range _ -> write;
    };
  }

  private static List<Operation> withoutLeases(List<Operation> operations) {
    var all = new ArrayList<Operation>(operations.size());
    operations.forEach(each -> all.add(withoutLeases(each)));
    return all;
  }

  void write(ByteWriter out) {
    id.write(out).varint(sequence).u32(fingerprint).varint(keptAfter == FIRST ? 0 : keptAfter + 2);
    if (holder != null) {
      out.u64(holder.id()).flag(holder.releases());
    }
  }

  static WriteKey read(ByteReader in, boolean hasHolder) {
    var id = WriteId.read(in);
    long sequence = in.varint();
    int fingerprint = in.u32();
    long kept = in.varint();
    var holder = hasHolder ? new BindingHolder(in.u64(), in.flag()) : null;
    return new WriteKey(id, sequence, fingerprint, kept == 0 ? FIRST : kept - 2, holder);
  }
}
