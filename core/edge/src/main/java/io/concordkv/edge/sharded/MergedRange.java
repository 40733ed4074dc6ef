package io.concordkv.edge.sharded;

import com.google.protobuf.ByteString;
import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.edge.wire.KvRequests;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest.SortOrder;
import io.concordkv.proto.etcdserverpb.RangeRequest.SortTarget;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.mvccpb.KeyValue;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/// Responds to a range request over several shards, with the limits and sort orders of etcd. The
/// header has no revision.
///
/// | order | way |
/// |---|---|
/// | by key, ascending | merge the pages of all shards up to the limit |
/// | another order | merge the first pairs of each shard in this order |
/// | a sort target without an order | as etcd: sort only the first keys, one more than the limit |
public final class MergedRange {
  private static final Comparator<ByteString> BY_BYTES =
      ByteString.unsignedLexicographicalComparator();
  private static final Comparator<KeyValue> BY_KEY =
      Comparator.comparing(KeyValue::getKey, BY_BYTES);

  private static final int MAX_ATTEMPTS = 3;

  private final ShardRequests requests;
  private final List<Long> shards;
  private final Map<Long, Long> revisions;
  private final RangeRequest request;
  private final RangeResponse.Builder answer =
      RangeResponse.newBuilder().setHeader(ResponseHeader.getDefaultInstance());
  private final AssembledAnswer memory;

  private MergedRange(
      ShardRequests requests,
      List<Long> shards,
      Map<Long, Long> revisions,
      RangeRequest request,
      AssembledAnswer memory) {
    this.memory = memory;
    this.requests = requests;
    this.shards = shards;
    this.revisions = revisions;
    this.request = request;
  }

  /// Blocks, so use it on a virtual thread.
  ///
  /// @param request has passed [ShardedRules#check(RangeRequest)], unless the keyspace is ordered
  public static RangeResponse read(
      ShardRequests requests, List<Long> shards, RangeRequest request, AssembledAnswer memory)
      throws StatusException {
    return repeat(requests, shards, Map.of(), request, memory);
  }

  /// Reads each shard at a given revision. Blocks.
  static RangeResponse readAt(
      ShardRequests requests,
      Map<Long, Long> revisions,
      RangeRequest request,
      AssembledAnswer memory)
      throws StatusException {
    return repeat(requests, List.copyOf(revisions.keySet()), revisions, request, memory);
  }

  private static RangeResponse repeat(
      ShardRequests requests,
      List<Long> shards,
      Map<Long, Long> revisions,
      RangeRequest request,
      AssembledAnswer memory)
      throws StatusException {
    int attempt = 1;
    while (true) {
      try {
        return new MergedRange(requests, shards, revisions, request, memory).read();
      } catch (StatusException e) {
        // A compaction between two pages of a shard.
        if (e.getStatus().getCode() == Status.Code.OUT_OF_RANGE
            && revisions.isEmpty()
            && request.getRevision() <= 0
            && attempt++ < MAX_ATTEMPTS) {
          memory.clear();
        } else {
          memory.awaitRetry(e.getStatus());
        }
      }
    }
  }

  private RangeResponse read() throws StatusException {
    boolean byKey = request.getSortTarget() == SortTarget.KEY;
    if (request.getCountOnly()) {
      readAll();
    } else if (byKey && request.getSortOrder() != SortOrder.DESCEND) {
      answer.addAllKvs(scan(request.getLimit()));
    } else if (request.getSortOrder() == SortOrder.NONE
        && request.getLimit() > 0
        && !KvRequests.range(request).filters()) {
      add(scan(request.getLimit() + 1));
    } else {
      add(readAll());
    }
    return answer.build();
  }

  /// Whether the shards must send values, because they decide on the order.
  private boolean sortsValues() {
    return request.getSortTarget() == SortTarget.VALUE;
  }

  private RangeRequest.Builder part() {
    return request.toBuilder().setKeysOnly(request.getKeysOnly() && !sortsValues());
  }

  /// The first `limit` pairs in the order of the keys, or all pairs if `limit` is 0.
  private List<KeyValue> scan(long limit) throws StatusException {
    var plain = part().clearSortOrder().clearSortTarget().setLimit(limit).build();
    var pairs = new ArrayList<KeyValue>();
    try (var scan = new MergedScan(requests, shards, plain, memory, true, revisions)) {
      answer.setCount(scan.count());
      while (scan.hasNext() && (limit <= 0 || pairs.size() < limit)) {
        pairs.add(scan.next());
      }
      answer.setMore(scan.hasNext());
    }
    return pairs;
  }

  /// Sends the request to all shards, and returns the pairs of all responses.
  private List<KeyValue> readAll() throws StatusException {
    var pairs = new ArrayList<KeyValue>();
    var reads = new ArrayList<ShardRead>();
    try {
      for (long shard : shards) {
        var read = new ShardRead(requests, shard);
        reads.add(read);
        read.send(
            part().setRevision(revisions.getOrDefault(shard, request.getRevision())).build(),
            memory.part());
      }
      for (var read : reads) {
        var received = read.receive();
        answer.setCount(answer.getCount() + received.getCount());
        answer.setMore(answer.getMore() || received.getMore());
        pairs.addAll(received.getKvsList());
      }
    } finally {
      reads.forEach(ShardRead::close);
    }
    return pairs;
  }

  /// Adds pairs in the requested order, up to the limit.
  private void add(List<KeyValue> pairs) {
    pairs.sort(order().thenComparing(BY_KEY));
    boolean cut = request.getLimit() > 0 && pairs.size() > request.getLimit();
    for (var pair : cut ? pairs.subList(0, (int) request.getLimit()) : pairs) {
      answer.addKvs(
          request.getKeysOnly() && sortsValues() ? pair.toBuilder().clearValue().build() : pair);
    }
    answer.setMore(answer.getMore() || cut);
  }

  private Comparator<KeyValue> order() {
    var ascending =
        switch (request.getSortTarget()) {
          case KEY, UNRECOGNIZED -> BY_KEY;
          case VERSION -> Comparator.comparingLong(KeyValue::getVersion);
          case CREATE -> Comparator.comparingLong(KeyValue::getCreateRevision);
          case MOD -> Comparator.comparingLong(KeyValue::getModRevision);
          case VALUE -> Comparator.comparing(KeyValue::getValue, BY_BYTES);
        };
    return request.getSortOrder() == SortOrder.DESCEND ? ascending.reversed() : ascending;
  }
}
