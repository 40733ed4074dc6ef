package io.concordkv.client.internal.transaction;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.concordkv.client.transaction.Transaction;
import io.concordkv.client.transaction.TransactionPriority;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.CommitResponse;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.LockRequest;
import io.concordkv.proto.v1.LockResponse;
import io.concordkv.proto.v1.RangeResult;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.ReadResponse;
import io.concordkv.proto.v1.ReadVersion;
import io.concordkv.proto.v1.TransactionRank;
import io.concordkv.proto.v1.Write;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Keyspaces in the memory of this process, for both backends. All calls take effect one after the
/// other. A sharded keyspace has one shard for each first letter from `a` to `c`.
final class MemoryStore implements TransactionRoute {
  static final String SHARDED = "sharded";

  private static final ByteString ENDLESS = ByteString.copyFrom(new byte[1]);

  private static final class Shard {
    /// 0: the only one.
    final int id;

    /// The versions of each key by revision. A deletion is a default instance.
    final NavigableMap<ByteString, NavigableMap<Long, KeyValue>> versions =
        new TreeMap<>(ByteString.unsignedLexicographicalComparator());

    long revision = 1;

    Shard(int id) {
      this.id = id;
    }

    List<KeyValue> pairs(ByteString key, ByteString end, long at) {
      var from = versions.tailMap(key, true);
      var found =
          end.isEmpty()
              ? from.headMap(key, true)
              : end.equals(ENDLESS) ? from : from.headMap(end, false);
      return found.values().stream()
          .flatMap(each -> Stream.ofNullable(each.floorEntry(at == 0 ? revision : at)))
          .map(Map.Entry::getValue)
          .filter(pair -> pair.getModRevision() > 0)
          .toList();
    }

    KeyValue pair(ByteString key) {
      return pairs(key, ByteString.EMPTY, 0).stream()
          .findAny()
          .orElse(KeyValue.getDefaultInstance());
    }

    void apply(Write write) {
      var key = key(write);
      var old = pair(key);
      var put = write.getPut();
      var pair =
          KeyValue.newBuilder()
              .setKey(key)
              .setValue(put.getValue())
              .setLease(put.getIgnoreLease() ? old.getLease() : put.getLease())
              .setCreateRevision(old.getModRevision() > 0 ? old.getCreateRevision() : revision)
              .setModRevision(revision);
      versions
          .computeIfAbsent(key, _ -> new TreeMap<>())
          .put(revision, write.hasPut() ? pair.build() : KeyValue.getDefaultInstance());
    }
  }

  /// The requests of all kinds, in their order.
  final List<Message> requests = new ArrayList<>();

  final List<ReadRequest> reads = new ArrayList<>();
  final List<CommitRequest> commits = new ArrayList<>();
  final List<CommitRequest> unpinnedCommits = new ArrayList<>();
  final List<LockRequest> locks = new ArrayList<>();
  final List<TransactionRank> released = new ArrayList<>();

  /// The names of the sharded keyspaces. The empty one is that of the client.
  final Set<String> sharded = new HashSet<>(Set.of(SHARDED));

  @Nullable RuntimeException lockedReadFailure;

  /// The failure of each read of a range, also with a lock.
  @Nullable RuntimeException failure;

  private final Map<String, List<Shard>> keyspaces = new HashMap<>();

  /// The transactions of a new client.
  static StoreTransactions newClient() {
    return new StoreTransactions(Duration.ofSeconds(5), IllegalStateException::new);
  }

  /// Runs a block as the first transaction of a new client.
  <T extends @Nullable Object> T transact(Function<Transaction, T> block) {
    return newClient().run(this, TransactionPriority.NORMAL, block);
  }

  private List<Shard> shards(String keyspace, ByteString key, ByteString end) {
    if (!sharded.contains(keyspace)) {
      return keyspaces.computeIfAbsent(keyspace, _ -> List.of(new Shard(0)));
    }
    int first = key.byteAt(0);
    int last = end.isEmpty() ? first : end.equals(ENDLESS) ? 'c' : end.byteAt(0) - 1;
    return keyspaces
        .computeIfAbsent(keyspace, _ -> Stream.of('a', 'b', 'c').map(Shard::new).toList())
        .stream()
        .filter(shard -> shard.id >= first && shard.id <= Math.max(first, last))
        .toList();
  }

  private Shard shard(Write write) {
    return shards(write.getKeyspace(), key(write), ByteString.EMPTY).get(0);
  }

  private static ByteString key(Write write) {
    return write.hasPut()
        ? write.getPut().getKey()
        : write.hasAdd() ? write.getAdd().getKey() : write.getDeleteRange().getKey();
  }

  /// Writes as another client.
  synchronized void put(String keyspace, String key, String value) {
    var put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value));
    apply(List.of(Write.newBuilder().setKeyspace(keyspace).setPut(put).build()));
  }

  synchronized void delete(String keyspace, String key) {
    var write = Write.newBuilder().setKeyspace(keyspace);
    write.getDeleteRangeBuilder().setKey(ByteString.copyFromUtf8(key));
    apply(List.of(write.build()));
  }

  synchronized KeyValue pair(String keyspace, String key) {
    var bytes = ByteString.copyFromUtf8(key);
    return shards(keyspace, bytes, ByteString.EMPTY).get(0).pair(bytes);
  }

  String get(String keyspace, String key) {
    return pair(keyspace, key).getValue().toStringUtf8();
  }

  /// Applies all writes, or none if an add fails.
  private void apply(List<Write> writes) {
    var computed = writes.stream().map(this::compute).toList();
    computed.stream().map(this::shard).distinct().forEach(shard -> shard.revision++);
    computed.forEach(write -> shard(write).apply(write));
  }

  private Write compute(Write write) {
    if (!write.hasAdd()) {
      return write;
    }
    try {
      var put = AtomicAdds.apply(write.getAdd(), shard(write).pair(key(write)));
      return write.toBuilder().setPut(put).build();
    } catch (AtomicAdds.Failure failed) {
      throw failed.getStatus().asRuntimeException(failed.getTrailers());
    }
  }

  private RangeResult read(KeyRange range) {
    if (failure != null) {
      throw failure;
    }
    var result = RangeResult.newBuilder();
    for (var shard : shards(range.getKeyspace(), range.getKey(), range.getRangeEnd())) {
      var found = shard.pairs(range.getKey(), range.getRangeEnd(), 0);
      result.addAllPairs(found);
      if (shard.id == 0) {
        result.setRevision(shard.revision);
      } else {
        result
            .addShardsBuilder()
            .setShard(shard.id)
            .setRevision(shard.revision)
            .setCount(found.size());
      }
    }
    return result.setCount(result.getPairsCount()).build();
  }

  private boolean unchanged(ReadVersion version) {
    var range = version.getRange();
    var shards = shards(range.getKeyspace(), range.getKey(), range.getRangeEnd());
    if (range.getRangeEnd().isEmpty()) {
      return shards.get(0).pair(range.getKey()).getModRevision() == version.getRevision();
    }
    for (int i = 0; i < shards.size(); i++) {
      var shard = shards.get(i);
      long at = shard.id == 0 ? version.getRevision() : version.getShards(i).getRevision();
      var then = shard.pairs(range.getKey(), range.getRangeEnd(), at);
      if (!then.equals(shard.pairs(range.getKey(), range.getRangeEnd(), 0))) {
        return false;
      }
    }
    return true;
  }

  private boolean holds(String keyspace, Compare compare) {
    var shard = shards(keyspace, compare.getKey(), compare.getRangeEnd()).get(0);
    if (compare.getResult() == Compare.CompareResult.LESS) {
      return shard.pairs(compare.getKey(), compare.getRangeEnd(), 0).stream()
          .allMatch(pair -> pair.getModRevision() < compare.getModRevision());
    }
    var pair = shard.pair(compare.getKey());
    return compare.getTarget() == Compare.CompareTarget.CREATE
        ? pair.getCreateRevision() == compare.getCreateRevision()
        : pair.getModRevision() == compare.getModRevision();
  }

  /// As a real client, it knows this only after its first response.
  @Override
  public boolean sharded() {
    return sharded.contains("") && !requests.isEmpty();
  }

  @Override
  public synchronized Optional<TxnResponse> send(TxnRequest request) {
    var shards = new HashSet<Shard>();
    request
        .getCompareList()
        .forEach(each -> shards.addAll(shards("", each.getKey(), each.getRangeEnd())));
    Stream.concat(request.getSuccessList().stream(), request.getFailureList().stream())
        .forEach(each -> {
          var range = each.getRequestRange();
          shards.addAll(
              each.hasRequestRange()
                  ? shards("", range.getKey(), range.getRangeEnd())
                  : List.of(shard(write(each))));
        });
    if (shards.size() > 1) {
      return Optional.empty();
    }
    requests.add(request);
    var shard = shards.iterator().next();
    boolean holds = request.getCompareList().stream().allMatch(each -> holds("", each));
    var response = TxnResponse.newBuilder().setSucceeded(holds);
    var writes = new ArrayList<Write>();
    for (var operation : holds ? request.getSuccessList() : request.getFailureList()) {
      var range = operation.getRequestRange();
      if (!operation.hasRequestRange()) {
        writes.add(write(operation));
      } else if (failure != null) {
        throw failure;
      } else {
        response
            .addResponsesBuilder()
            .getResponseRangeBuilder()
            .addAllKvs(shard.pairs(range.getKey(), range.getRangeEnd(), range.getRevision()));
      }
    }
    apply(writes);
    response.getHeaderBuilder().setRevision(shard.revision);
    return Optional.of(response.build());
  }

  static Write write(RequestOp operation) {
    return operation.hasRequestPut()
        ? Write.newBuilder().setPut(operation.getRequestPut()).build()
        : Write.newBuilder().setDeleteRange(operation.getRequestDeleteRange()).build();
  }

  @Override
  public synchronized ReadResponse read(ReadRequest request) {
    requests.add(request);
    reads.add(request);
    if (request.getLock() && lockedReadFailure != null) {
      throw lockedReadFailure;
    }
    return ReadResponse.newBuilder()
        .addAllResults(request.getRangesList().stream().map(this::read).toList())
        .setLocked(request.getLock())
        .setUnchanged(request.getValidateList().stream().allMatch(this::unchanged))
        .build();
  }

  @Override
  public synchronized CommitResponse commit(CommitRequest request) {
    requests.add(request);
    commits.add(request);
    var rank =
        request.hasRank()
            ? request.getRank()
            : TransactionRank.newBuilder().setNumber(commits.size()).build();
    boolean holds =
        request.getValidateList().stream().allMatch(this::unchanged)
            && request.getConditionsList().stream()
                .allMatch(each -> holds(each.getKeyspace(), each.getCompare()));
    if (holds) {
      apply(request.getWritesList());
    }
    return CommitResponse.newBuilder().setRank(rank).setCommitted(holds).build();
  }

  @Override
  public synchronized CommitResponse commitWithoutLocks(CommitRequest request) {
    unpinnedCommits.add(request);
    return commit(request);
  }

  @Override
  public long grant(String keyspace, long ttlSeconds) {
    throw new AssertionError("this store has no leases");
  }

  /// Notes the request, and reads. No other client locks keys.
  @Override
  public synchronized LockResponse lock(LockRequest request) {
    requests.add(request);
    locks.add(request);
    var rank =
        request.hasRank() ? request.getRank() : TransactionRank.newBuilder().setNumber(99).build();
    return LockResponse.newBuilder()
        .setRank(rank)
        .addAllResults(request.getReadsList().stream().map(this::read).toList())
        .build();
  }

  @Override
  public synchronized void release(TransactionRank rank) {
    requests.add(rank);
    released.add(rank);
  }

  @Override
  public boolean isConflict(RuntimeException failure) {
    return false;
  }
}
