package io.concordkv.client.kv;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.mvccpb.KeyValue;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.Function;

/// The pairs of one store in a range, in pages as of one revision.
///
/// @param calls sends a read
/// @param first the first page
record ScanPages(
    Function<RangeRequest, RangeResponse> calls,
    PrefixRange range,
    int pageSize,
    RangeResponse first) {
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  /// The request for a page that begins at `from`.
  ///
  /// @param revision 0: the latest one
  static RangeRequest request(PrefixRange range, ByteString from, long revision, int pageSize) {
    return RangeRequest.newBuilder()
        .setKey(from)
        .setRangeEnd(range.end())
        .setRevision(revision)
        .setLimit(pageSize)
        .build();
  }

  long revision() {
    return first.getHeader().getRevision();
  }

  Iterator<KeyValue> pairs() {
    return new Iterator<>() {
      private RangeResponse page = first;
      private int next;

      @Override
      public boolean hasNext() {
        if (next == page.getKvsCount() && page.getMore() && next > 0) {
          var from = page.getKvs(next - 1).getKey().concat(ZERO);
          page = calls.apply(request(range, from, revision(), pageSize));
          next = 0;
        }
        return next < page.getKvsCount();
      }

      @Override
      public KeyValue next() {
        if (!hasNext()) {
          throw new NoSuchElementException();
        }
        return page.getKvs(next++);
      }
    };
  }
}
