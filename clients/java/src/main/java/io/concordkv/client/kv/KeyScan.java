package io.concordkv.client.kv;

import io.concordkv.client.internal.scan.CursorText;
import io.concordkv.client.internal.scan.ScannedShard;
import io.concordkv.client.internal.text.Utf8Text;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.WatchPosition;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/// The pairs of a range in the order of their keys, all as of one revision. In a sharded keyspace,
/// the pairs of each shard are as of one revision of this shard. Only `scanSnapshot` selects
/// revisions of one point in time.
///
/// The client holds one page of at most [#PAGE] pairs and fetches the next one when it is needed.
/// That fails with [io.concordkv.client.ClientException.Rejected] if the cluster has compacted the
/// revision in the meantime: then scan again. In a sharded keyspace it merges one smaller page of
/// each shard. Pages of large values have fewer pairs.
public final class KeyScan implements Iterable<KeyValue> {
  /// Maximum number of pairs in a page.
  public static final int PAGE = 1_000;

  private final PrefixRange range;

  /// One for each shard.
  private final List<ScanPages> shards;

  private final List<WatchPosition> cursor;

  /// As `cursor`, but also for a snapshot of an etcd keyspace.
  private final List<WatchPosition> positions;

  /// The header `concord-history` of the first page, or empty if it is unknown.
  private String history = "";

  /// Internal: reads the first page.
  ///
  /// @param history tells the header `concord-history` after that page
  public KeyScan(
      Function<RangeRequest, RangeResponse> calls, Supplier<String> history, PrefixRange range) {
    this(calls, range);
    this.history = history.get();
  }

  /// Reads the first page.
  ///
  /// @param calls sends a read
  public KeyScan(Function<RangeRequest, RangeResponse> calls, PrefixRange range) {
    this(calls, range, List.of());
  }

  /// Reads the first page of a snapshot. Internal.
  ///
  /// @param calls sends a read of the snapshot
  public KeyScan(
      Function<RangeRequest, RangeResponse> calls, PrefixRange range, List<WatchPosition> cursor) {
    this(calls, range, cursor, () -> true);
  }

  /// Reads the first page of a snapshot. Internal.
  ///
  /// @param sharded tells after that page whether the keyspace is sharded
  public KeyScan(
      Function<RangeRequest, RangeResponse> calls,
      PrefixRange range,
      List<WatchPosition> cursor,
      BooleanSupplier sharded) {
    this.range = range;
    var first = ScanPages.read(calls, ScanPages.firstRequest(range, 1));
    shards = List.of(new ScanPages(calls, range, 1, first));
    positions = List.copyOf(cursor);
    this.cursor = sharded.getAsBoolean() || revision() == 0 ? positions : List.of();
  }

  /// Internal: reads the first page of all shards concurrently.
  ///
  /// @param shards the shards of a sharded keyspace that can have keys of the range
  /// @param await waits for a response
  @SuppressWarnings("exports")
  public KeyScan(
      List<ScannedShard> shards,
      Function<CompletableFuture<RangeResponse>, RangeResponse> await,
      PrefixRange range) {
    this.range = range;
    var request = ScanPages.firstRequest(range, shards.size());
    var first = shards.stream().map(shard -> shard.reads().apply(request)).toList();
    this.shards =
        IntStream.range(0, shards.size())
            .mapToObj(i -> {
              var calls = shards.get(i).reads().andThen(await);
              var page = ScanPages.read(calls, request, () -> await.apply(first.get(i)));
              return new ScanPages(calls, range, shards.size(), page);
            })
            .toList();
    cursor =
        IntStream.range(0, shards.size())
            .mapToObj(i ->
                shards.get(i).position().toBuilder()
                    .setRevision(this.shards.get(i).revision())
                    .build())
            .toList();
    positions = cursor;
  }

  /// The revision of all pairs. A watch that starts with the next one misses no change. 0 if the
  /// pairs come from several shards: each has its own revision.
  public long revision() {
    return shards.size() == 1 ? shards.getFirst().revision() : 0;
  }

  /// The scanned range.
  public PrefixRange range() {
    return range;
  }

  /// The state of each shard of a sharded keyspace that the pairs show. Empty in other keyspaces.
  public List<WatchPosition> cursor() {
    return cursor;
  }

  /// The scanned state as text, for storing it. Any client can start a watch after it, and scan a
  /// snapshot again from its text.
  public String cursorText() {
    return CursorText.of(positions, new CursorText.Revision(revision(), history));
  }

  /// Reads all pages, and returns the keys and values as text, in key order.
  public Map<String, String> texts() {
    return Utf8Text.decode(this);
  }

  @Override
  public Iterator<KeyValue> iterator() {
    return shards.size() == 1
        ? shards.getFirst().pairs()
        : new MergedPairs(shards.stream().map(ScanPages::pairs));
  }

  /// Returns the key-value pairs in key order. Pages are fetched as the stream is consumed, so its
  /// operations can throw a [io.concordkv.client.ClientException].
  public Stream<KeyValue> stream() {
    return StreamSupport.stream(spliterator(), false);
  }
}
