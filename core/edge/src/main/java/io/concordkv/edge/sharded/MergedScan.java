package io.concordkv.edge.sharded;

import com.google.protobuf.ByteString;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.mvccpb.KeyValue;
import io.grpc.StatusException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;

/// Reads a range of several shards in the order of the keys.
///
/// It reads each shard page by page, and merges the pages. All pages of a shard have the revision
/// of the first one. So the result shows each shard at one point in time, but not all shards at the
/// same, unless the caller has the revisions of a snapshot.
///
/// The methods block, so use them on a virtual thread.
final class MergedScan implements AutoCloseable {
  /// Target size of the pages of all shards together. The number of keys per page adapts to it.
  static final int BYTES = 4 << 20;

  private static final int LARGEST_PAGE = 10_000;

  /// A page of several keys that exceeds the target size by this factor is read again with fewer.
  private static final int EXCESS = 4;

  /// Limit of the keys in the first page, while the size of the values is unknown.
  private static final int FIRST_PAGE = 16;

  /// A page has at most this many times the keys of the one before.
  private static final int GROWTH = 16;

  /// Keys of a page beyond the even share of a shard, since no hash is quite even.
  private static final int MARGIN = 8;

  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);
  private static final Comparator<ByteString> BY_BYTES =
      ByteString.unsignedLexicographicalComparator();

  private final ShardRequests requests;
  private final AssembledAnswer memory;
  private final boolean keepsPairs;
  private final int pageBytes;

  /// The number of keys that a shard probably adds to the result. Beyond it, pages only double.
  private final long expectedKeys;

  private final List<Pages> all = new ArrayList<>();
  private final PriorityQueue<Pages> unread =
      new PriorityQueue<>(Comparator.comparing(pages -> pages.head().getKey(), BY_BYTES));

  /// The number of keys in the range, over all shards.
  private long count;

  /// Reads the first pages of all shards.
  ///
  /// @param range without a sort order. Only halves of one shard share a revision. The limit is a
  ///   hint for the size of the pages
  /// @param keepsPairs whether the memory of a page stays reserved behind its last pair
  /// @param revisions by shard; they replace the revision of `range`
  MergedScan(
      ShardRequests requests,
      List<Long> shards,
      RangeRequest range,
      AssembledAnswer memory,
      boolean keepsPairs,
      Map<Long, Long> revisions)
      throws StatusException {
    this.memory = memory;
    this.keepsPairs = keepsPairs;
    this.requests = requests;
    pageBytes = BYTES / shards.size();
    long share = range.getLimit() <= 0 ? LARGEST_PAGE : range.getLimit() / shards.size();
    expectedKeys = Math.min(LARGEST_PAGE, share) * 5 / 4 + MARGIN;
    long size = Math.min(FIRST_PAGE, expectedKeys);
    try {
      for (long shard : shards) {
        all.add(
            new Pages(
                shard,
                range.toBuilder()
                    .setLimit(size)
                    .setRevision(revisions.getOrDefault(shard, range.getRevision()))
                    .build()));
      }
      for (var pages : all) {
        count += pages.open().getCount();
        enqueue(pages);
      }
    } catch (StatusException e) {
      close();
      throw e;
    }
  }

  /// The number of keys in the range.
  long count() {
    return count;
  }

  /// Whether there is another pair.
  boolean hasNext() {
    return !unread.isEmpty();
  }

  /// Returns the next pair. Call it only if there is one.
  KeyValue next() throws StatusException {
    var pages = unread.remove();
    var next = pages.head();
    pages.advance();
    enqueue(pages);
    return next;
  }

  private void enqueue(Pages pages) {
    if (pages.place < pages.page.size()) {
      unread.add(pages);
    }
  }

  @Override
  public void close() {
    all.forEach(pages -> pages.read.close());
  }

  /// The pages of one shard.
  private final class Pages {
    private final long shard;
    private final ShardRead read;
    private RangeRequest request;
    private AssembledAnswer.Part part;
    private List<KeyValue> page = List.of();
    private int place;
    private boolean more;

    Pages(long shard, RangeRequest request) {
      this.shard = shard;
      read = new ShardRead(requests, shard);
      this.request = request;
      part = send();
    }

    private AssembledAnswer.Part send() {
      var next = request.getLimit() > 1 ? memory.part((long) EXCESS * pageBytes) : memory.part();
      read.send(request, next);
      return next;
    }

    private RangeResponse receive() throws StatusException {
      while (true) {
        try {
          return read.receive();
        } catch (StatusException e) {
          if (request.getLimit() == 1
              || memory.lacks()
              || ErrorStatuses.codeOf(e.getStatus()) != ErrorCode.ANSWER_TOO_LARGE) {
            throw e;
          }
          request = request.toBuilder().setLimit(Math.max(1, request.getLimit() / GROWTH)).build();
          part.release();
          part = send();
        }
      }
    }

    RangeResponse open() throws StatusException {
      var first = receive();
      if (request.getRevision() <= 0) {
        request = request.toBuilder().setRevision(first.getHeader().getRevision()).build();
      }
      startPage(first);
      return first;
    }

    private void startPage(RangeResponse next) {
      page = next.getKvsList();
      place = 0;
      more = next.getMore() && !page.isEmpty();
      if (more) {
        request =
            request.toBuilder()
                .setKey(page.getLast().getKey().concat(ZERO))
                .setLimit(sizeAfter(next))
                // Another member may respond, whose state is not yet at this revision.
                .setSerializable(false)
                .build();
      }
    }

    private long sizeAfter(RangeResponse last) {
      long bytes =
          last.getSerializedSize() + (long) AssembledAnswer.PAIR_BYTES * last.getKvsCount();
      long size = (long) pageBytes * last.getKvsCount() / bytes;
      long most = Math.clamp(expectedKeys, request.getLimit() * 2, request.getLimit() * GROWTH);
      return Math.clamp(size, 1, Math.min(LARGEST_PAGE, most));
    }

    KeyValue head() {
      return page.get(place);
    }

    void advance() throws StatusException {
      place++;
      if (place == page.size() && more) {
        page = List.of();
        if (!keepsPairs) {
          part.release();
        }
        part = send();
        proceed();
      }
    }

    /// Takes the next page. The halves of a split shard have its history, so they continue the
    /// read.
    private void proceed() throws StatusException {
      var retries = new SplitRetries(requests);
      var present = List.of(shard);
      while (present.contains(shard)) {
        try {
          startPage(receive());
          return;
        } catch (StatusException e) {
          retries.await(e.getStatus());
          part.release();
        }
        present = requests.present(shard);
        if (present.contains(shard)) {
          part = send();
        }
      }
      for (long half : present) {
        var pages = new Pages(half, request);
        all.add(pages);
        pages.proceed();
        enqueue(pages);
      }
    }
  }
}
