package io.concordkv.client.kv;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.failure.ErrorNames;
import io.concordkv.client.internal.failure.TransportRefusals;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.mvccpb.KeyValue;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.Function;
import java.util.function.Supplier;

/// The pairs of one store in a range, in pages as of one revision. The size of the pairs in a page
/// determines the limit of the next one. A page that is too large for the member or the client is
/// halved.
///
/// @param calls sends a read
/// @param shares the number of stores in the scan, which share its memory
/// @param first the first page
record ScanPages(
    Function<RangeRequest, RangeResponse> calls,
    PrefixRange range,
    int shares,
    RangeResponse first) {
  /// The number of pairs in the first pages of all stores. Their size is not known yet.
  private static final int FIRST_PAIRS = 64;

  /// Maximum number of pairs in the pages of all stores, unless there are more than 125 stores.
  private static final int MERGED_PAIRS = 4 * KeyScan.PAGE;

  private static final int MIN_MERGED_PAGE = 32;

  /// The intended size of the later pages of all stores.
  private static final long PAGES_BYTES = 8 << 20;

  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  static RangeRequest firstRequest(PrefixRange range, int shares) {
    return RangeRequest.newBuilder()
        .setKey(range.key())
        .setRangeEnd(range.end())
        .setLimit(Math.max(1, FIRST_PAIRS / shares))
        .build();
  }

  /// Returns the response to a request that is already sent, or else a smaller page.
  static RangeResponse read(
      Function<RangeRequest, RangeResponse> calls,
      RangeRequest request,
      Supplier<RangeResponse> response) {
    try {
      return response.get();
    } catch (RuntimeException failure) {
      boolean tooLarge =
          ErrorNames.of(failure).equals("ANSWER_TOO_LARGE")
              || TransportRefusals.exceedsMessageLimit(failure);
      if (request.getLimit() <= 1 || !tooLarge) {
        throw failure;
      }
      return read(calls, request.toBuilder().setLimit(request.getLimit() / 2).build());
    }
  }

  static RangeResponse read(Function<RangeRequest, RangeResponse> calls, RangeRequest request) {
    return read(calls, request, () -> calls.apply(request));
  }

  long revision() {
    return first.getHeader().getRevision();
  }

  /// Reads the next page.
  ///
  /// @param mostPairs a further limit of its size
  private RangeResponse after(RangeResponse page, int mostPairs) {
    int pairs = page.getKvsCount();
    long fitting = PAGES_BYTES / shares * pairs / page.getSerializedSize();
    int most = Math.min(mostPairs, Math.max(MIN_MERGED_PAGE, MERGED_PAIRS / shares));
    var next =
        read(
            calls,
            RangeRequest.newBuilder()
                .setKey(page.getKvs(pairs - 1).getKey().concat(ZERO))
                .setRangeEnd(range.end())
                .setRevision(revision())
                .setLimit(Math.max(1, Math.min(most, fitting)))
                .build());
    return shares == 1 ? next : trimmed(next);
  }

  /// A merge keeps a page of each shard, and the values of all may have grown at once.
  private RangeResponse trimmed(RangeResponse page) {
    int kept = 0;
    for (long bytes = 0; kept < page.getKvsCount() && bytes < 2 * PAGES_BYTES / shares; kept++) {
      bytes += page.getKvs(kept).getSerializedSize();
    }
    var pairs = page.getKvsList().subList(0, kept);
    return kept == page.getKvsCount()
        ? page
        : RangeResponse.newBuilder().addAllKvs(pairs).setMore(true).build();
  }

  Iterator<KeyValue> pairs() {
    return new Iterator<>() {
      private RangeResponse page = first;
      private int next;
      private int mostPairs = KeyScan.PAGE;

      @Override
      public boolean hasNext() {
        if (next == page.getKvsCount() && page.getMore() && next > 0) {
          page = after(page, mostPairs);
          // After a rejection, a full page would probably meet the same large values again.
          mostPairs = Math.min(KeyScan.PAGE, 2 * page.getKvsCount());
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
