package io.concordkv.edge.sharded;

import com.google.protobuf.ByteString;
import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.wire.KvRequests;
import io.concordkv.edge.wire.WatchMessages;
import io.concordkv.mvcc.Span;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.node.cluster.ShardedLeaseIds;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Finds the shards of requests, and refuses requests that a sharded keyspace cannot serve. Each
/// refusal names the reason and another way.
public final class ShardedRules {
  private static final String NO_REVISION =
      "each shard has revisions of its own, so a range over several shards has none. ";

  private final Supplier<ShardRouter> router;

  public ShardedRules(ShardRouter router) {
    this(() -> router);
  }

  /// @param router returns the present shards, which splits change
  public ShardedRules(Supplier<ShardRouter> router) {
    this.router = router;
  }

  /// The shard that grants, renews and ends a lease.
  long home(long lease) {
    return router.get().home(lease).id();
  }

  long homeOfKey(Bytes idempotencyKey) {
    return router.get().homeOfKey(idempotencyKey).id();
  }

  /// Returns the id for a new lease whose home is the shard of `key`, so that it needs no copy.
  long leaseBeside(Bytes key, long random) {
    return ShardedLeaseIds.in(router.get().shard(key), random);
  }

  /// An error with a reason.
  public static ConcordException refusal(String reason) {
    var code = ErrorCode.KEYSPACE_IS_SHARDED;
    return new ConcordException(code, code.message() + ": " + reason);
  }

  /// All shards, in the order of their buckets.
  public List<Long> all() {
    return router.get().all().stream().map(ShardDescriptor::id).toList();
  }

  /// The shard of a single key.
  public long shard(ByteString key) {
    return router.get().shard(KvRequests.span(key, ByteString.EMPTY).key()).id();
  }

  /// The shards that may have keys of a range, at least one.
  public List<Long> shards(ByteString key, ByteString end) {
    return shards(KvRequests.span(key, end));
  }

  List<Long> shards(Span span) {
    var found = router.get().shards(span);
    return found.isEmpty()
        ? List.of(router.get().all().getFirst().id())
        : found.stream().map(ShardDescriptor::id).toList();
  }

  /// The shards that may have keys of a watched range, at least one.
  public List<Long> shards(WatchCreateRequest watch) {
    return shards(WatchMessages.create(watch).span());
  }

  /// Fails if a range over several shards asks for revisions, or for their order.
  public static void check(RangeRequest request) {
    if (request.getRevision() > 0) {
      throw refusal(NO_REVISION + "Read the latest state, or use a snapshot for one point in time");
    }
    if (request.getMinModRevision() != 0
        || request.getMaxModRevision() != 0
        || request.getMinCreateRevision() != 0
        || request.getMaxCreateRevision() != 0
        || request.getSortTarget() == RangeRequest.SortTarget.CREATE
        || request.getSortTarget() == RangeRequest.SortTarget.MOD) {
      throw refusal(
          NO_REVISION
              + "Filter and sort by revision only keys with one tag or path."
              + " For a lock or election, use a name such as {jobs} in a keyspace with --by=hash:tag");
    }
  }

  /// Fails for a lease that was not granted in the whole keyspace.
  public static void check(PutRequest request) {
    if (request.getLease() != 0 && !ShardedLeaseIds.isSharded(request.getLease())) {
      throw new ConcordException(ErrorCode.LEASE_NOT_FOUND);
    }
  }

  /// Returns the reason why a range over several shards cannot be watched, or null if it can.
  public static @Nullable String refusal(WatchCreateRequest request) {
    if (request.getStartRevision() != 0) {
      return refusal(
              NO_REVISION
                  + "To miss no event, read a snapshot and watch from its cursor, with a ConcordKV"
                  + " client or concordkv.v1.Store/Watch")
          .getMessage();
    }
    return request.getProgressNotify() ? noProgress().getMessage() : null;
  }

  /// The error for a watch that is to report its progress.
  public static ConcordException noProgress() {
    return refusal(NO_REVISION + "So its watches report no progress");
  }

  /// Returns the shard of all keys in a transaction, and fails if there are several.
  public long shard(TxnRequest request) {
    // One router for all keys: a split may complete meanwhile.
    var now = new ShardedRules(router.get());
    var shards =
        RequestSpans.of(request).stream().map(now::shards).flatMap(List::stream).distinct();
    var first = shards.limit(2).toList();
    if (first.size() > 1) {
      throw refusal(
          "the keys of this transaction or lock are in several shards. Give them the same {tag} in"
              + " a keyspace with --by=hash:tag, or use a ConcordKV transaction, such as"
              + " client.transact of a current client");
    }
    return first.isEmpty() ? router.get().all().getFirst().id() : first.getFirst();
  }
}
