package io.concordkv.node.intent;

import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.command.BindingHolder;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The binding of a chosen key, with the requests that may have executed its write. It is stored as
/// a [WriteResult]. This class is internal.
///
/// Each request becomes a holder before it writes, and releases the binding only if it can no
/// longer take effect. So without a holder no write with this key was applied or is in flight, and
/// the key is free.
///
/// | state | event | next state |
/// |---|---|---|
/// | free | a request binds the key | held |
/// | held | a request with the same fingerprint binds it | held |
/// | held | the same, but without a [BindingHolder] or after [#MAX_HOLDERS] | an ordinary result |
/// | held | a holder releases it | held, or free after the last one |
///
/// A free binding keeps its row, which hides the older ones in the archive.
///
/// @param fingerprint that of the bound write
/// @param holders the ids of the requests
public record HeldBinding(int fingerprint, List<Long> holders) {
  /// Limit of the holders. Each repetition of an applied write adds one.
  public static final int MAX_HOLDERS = 64;

  /// The fingerprint of the stored result, which no request has.
  private static final int MARK = 4;

  /// Returns the binding in `stored`, or null if that is no such result.
  public static @Nullable HeldBinding of(@Nullable WriteResult stored) {
    if (stored == null || stored.fingerprint() != MARK) {
      return null;
    }
    var in = new ByteReader(stored.details());
    return new HeldBinding(in.u32(), in.list(ByteReader::u64));
  }

  /// Returns this binding after the request of `holder`.
  HeldBinding after(BindingHolder holder) {
    var next = new ArrayList<>(holders);
    next.remove(Long.valueOf(holder.id()));
    if (!holder.releases()) {
      next.add(holder.id());
    }
    return new HeldBinding(fingerprint, next);
  }

  WriteResult toResult(long index) {
    Bytes details = new ByteWriter(16).u32(fingerprint).list(holders, ByteWriter::u64).toBytes();
    return new WriteResult(index, false, 0, MARK, 0, details);
  }
}
