package io.concordkv.edge.sharded;

import com.google.protobuf.ByteString;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.edge.wire.BrowseMessages;
import io.concordkv.mvcc.browse.BrowseQuery;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.KeyRow;
import io.concordkv.proto.v1.ListKeysRequest;
import io.concordkv.proto.v1.ListKeysResponse;
import io.grpc.StatusException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/// Responds to `ListKeys` over several shards, without reading the rows before the page. It blocks.
///
/// A key is in one shard, but a folder may be in all. So the position of a name is the sum of its
/// positions in the shards, minus the extra copies of the folders before it.
///
/// 1. Read the names of all folders, to find the copies. With too many folders, list keys only.
/// 2. Search for a name shortly before the page. Each round takes a row of one shard, and asks all
///    shards for its position.
/// 3. Merge pages of all shards from there.
///
/// The shards are read at several times. Writes in between can shift the page by their number.
final class MergedListing {
  /// Limit of the folders of all shards, with their copies.
  static final int MAX_FOLDERS = 50_000;

  /// The search ends at most this many rows before the page.
  private static final int NEAR = 200;

  /// Only concurrent writes can make a search so long. The response then has another position.
  private static final int MAX_ROUNDS = 200;

  private static final Comparator<ByteString> BY_BYTES =
      ByteString.unsignedLexicographicalComparator();
  private static final ByteString ZERO = ByteString.copyFrom(new byte[1]);

  /// Sends one request to several shards, and returns their responses in this order.
  interface Shards {
    List<ListKeysResponse> ask(List<Long> shards, ListKeysRequest request) throws StatusException;
  }

  private final Shards calls;
  private final List<Long> shards;
  private final ListKeysRequest request;

  /// The extra copies of each folder.
  private final TreeMap<ByteString, Integer> copies = new TreeMap<>(BY_BYTES);

  /// The name at which the merge begins, and the number of rows before it.
  private ByteString start;

  /// The number of rows before the current position of the merge.
  private long position;

  MergedListing(Shards calls, List<Long> shards, ListKeysRequest request) {
    this.calls = calls;
    this.shards = shards;
    this.request = request;
    start = request.getStart();
  }

  /// Reads the listing. All responses of the shards count in `memory` until the call ends.
  static ListKeysResponse read(
      ShardRequests requests, List<Long> shards, ListKeysRequest request, AssembledAnswer memory)
      throws StatusException {
    Shards calls =
        (some, page) -> requests.all(some, InspectionGrpc.getListKeysMethod(), page, memory);
    while (true) {
      try {
        return new MergedListing(calls, shards, request).read();
      } catch (StatusException e) {
        memory.awaitRetry(e.getStatus());
      }
    }
  }

  ListKeysResponse read() throws StatusException {
    var heads = calls.ask(shards, page(start, 1).build());
    long folders = sum(heads, ListKeysResponse::getFolderCount);
    if (heads.stream().filter(head -> head.getFolderCount() > 0).count() > 1) {
      if (folders > MAX_FOLDERS) {
        var flat = new MergedListing(calls, shards, request.toBuilder().clearSeparator().build());
        return flat.read().toBuilder().setFlat(true).build();
      }
      findCopies();
    }
    long extra = copies.values().stream().mapToLong(count -> count).sum();
    long rows = Math.max(0, sum(heads, ListKeysResponse::getRowCount) - extra);
    position = position(start, heads);
    var query = BrowseMessages.query(request);
    long target = position + Math.clamp(query.offset(), 0, Math.max(0, rows - position));
    search(target, heads);
    var page = merge((int) Math.min(NEAR, target - position), query.limit());
    return ListKeysResponse.newBuilder()
        .setHeader(ResponseHeader.getDefaultInstance())
        .addAllRows(page)
        .setPosition(position)
        .setRowCount(rows)
        .setFolderCount(Math.max(0, folders - extra))
        .setKeyCount(sum(heads, ListKeysResponse::getKeyCount))
        .build();
  }

  private ListKeysRequest.Builder page(ByteString from, int limit) {
    return request.toBuilder().setStart(from).clearOffset().setLimit(limit);
  }

  private static long sum(List<ListKeysResponse> answers, ToLongFunction<ListKeysResponse> field) {
    return answers.stream().mapToLong(field).sum();
  }

  private static boolean hasMore(ListKeysResponse page) {
    return page.getRowsCount() > 0 && page.getPosition() + page.getRowsCount() < page.getRowCount();
  }

  /// The least name above those of `page`.
  private static ByteString after(ListKeysResponse page) {
    return page.getRowsList().getLast().getName().concat(ZERO);
  }

  private void findCopies() throws StatusException {
    var folders = page(ByteString.EMPTY, 0).setFoldersOnly(true);
    var pages = calls.ask(shards, folders.build());
    for (int at = 0; at < shards.size(); at++) {
      var page = pages.get(at);
      while (true) {
        page.getRowsList().forEach(row -> copies.merge(row.getName(), 0, (old, _) -> old + 1));
        if (!hasMore(page) || copies.size() > MAX_FOLDERS) {
          break;
        }
        page = ask(at, folders.setStart(after(page)));
      }
    }
  }

  private ListKeysResponse ask(int shard, ListKeysRequest.Builder page) throws StatusException {
    return calls.ask(List.of(shards.get(shard)), page.build()).getFirst();
  }

  /// @param pages those of all shards that begin at `name`
  private long position(ByteString name, List<ListKeysResponse> pages) {
    long extra = copies.headMap(name).values().stream().mapToLong(count -> count).sum();
    return Math.max(0, sum(pages, ListKeysResponse::getPosition) - extra);
  }

  /// Moves the start until it is near `target`. Each shard has a window of rows that are still
  /// candidates, and each round makes at least one window smaller.
  private void search(long target, List<ListKeysResponse> heads) throws StatusException {
    var low = heads.stream().mapToLong(ListKeysResponse::getPosition).toArray();
    var high = heads.stream().mapToLong(ListKeysResponse::getRowCount).toArray();
    for (int round = 0; round < MAX_ROUNDS && target - position > NEAR; round++) {
      var guess = Guess.of(low, high, target - position - NEAR / 2, round % 2 == 0);
      var found = ask(guess.shard, page(ByteString.EMPTY, 1).setOffset(guess.row));
      if (found.getRowsCount() == 0) {
        high[guess.shard] = Math.min(guess.row, found.getRowCount());
        continue;
      }
      var name = after(found);
      var pages = calls.ask(shards, page(name, 1).build());
      long reached = position(name, pages);
      var bound = reached <= target ? low : high;
      for (int at = 0; at < bound.length; at++) {
        bound[at] = pages.get(at).getPosition();
      }
      if (reached <= target) {
        start = name;
        position = reached;
      } else {
        high[guess.shard] = guess.row;
      }
    }
  }

  /// A row of one shard that is about `distance` rows after the start.
  private record Guess(int shard, long row) {
    /// @param mixed assumes that the rows of the shards alternate, as with a hash of whole keys.
    ///   Otherwise it assumes that one shard follows the other, as with ranges
    static Guess of(long[] low, long[] high, long distance, boolean mixed) {
      long all = 0;
      int widest = 0;
      for (int at = 0; at < low.length; at++) {
        long width = Math.max(0, high[at] - low[at]);
        if (!mixed && distance < all + width) {
          return new Guess(at, low[at] + distance - all);
        }
        all += width;
        widest = width > high[widest] - low[widest] ? at : widest;
      }
      long last = Math.max(0, high[widest] - low[widest] - 1);
      return new Guess(widest, low[widest] + last * Math.min(distance, all) / Math.max(1, all));
    }
  }

  /// Skips `skip` rows after the start, and returns the next ones.
  private List<KeyRow> merge(int skip, int limit) throws StatusException {
    var rows = new ArrayList<KeyRow>();
    long bytes = 0;
    int skipped = 0;
    int each = 2 * (skip + limit) / shards.size() + 8;
    while (true) {
      each = Math.min(each, Math.min(skip + limit, BrowseQuery.MAX_ROWS));
      var pages = calls.ask(shards, page(start, each).build());
      var merged = new TreeMap<ByteString, KeyRow>(BY_BYTES);
      for (var page : pages) {
        page.getRowsList().forEach(row -> merged.merge(row.getName(), row, MergedListing::join));
      }
      // Rows after the end of a shard's page may lack rows or counts of that shard.
      var end =
          pages.stream().filter(MergedListing::hasMore).map(MergedListing::after).min(BY_BYTES);
      for (var row : (end.isEmpty() ? merged : merged.headMap(end.get())).values()) {
        if (skipped < skip) {
          skipped++;
          position++;
          continue;
        }
        rows.add(row);
        bytes += row.getSerializedSize();
        if (rows.size() == limit || bytes >= BrowseQuery.PAGE_BYTES) {
          return rows;
        }
      }
      if (end.isEmpty()) {
        return rows;
      }
      start = end.get();
      each *= 2;
    }
  }

  private static KeyRow join(KeyRow folder, KeyRow copy) {
    return folder.toBuilder().setKeyCount(folder.getKeyCount() + copy.getKeyCount()).build();
  }
}
