package io.concordkv.edge.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.wire.AddWrites;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.edge.wire.KvRequests;
import io.concordkv.edge.wire.RequestChecks;
import io.concordkv.edge.wire.RequestLimits;
import io.concordkv.mvcc.Addition;
import io.concordkv.mvcc.Span;
import io.concordkv.node.auth.Principal;
import io.concordkv.node.leases.LeaseGrants;
import io.concordkv.node.transaction.CommitOutcome;
import io.concordkv.node.transaction.ExpiringCommit;
import io.concordkv.node.transaction.ReadVersion;
import io.concordkv.node.transaction.Transactions;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.v1.Add;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.Write;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/// The reads, conditions and writes of a commit, by keyspace.
final class CommitParts {
  /// Maximum number of reads, conditions and writes in one keyspace.
  static final int MAX_OPERATIONS = 1024;

  private final Map<String, Part> parts = new LinkedHashMap<>();
  private final int requestBytes;
  private final CommitRequest request;
  private final UnaryOperator<String> names;

  private static final class Part {
    final List<ReadVersion> reads = new ArrayList<>();
    final TxnRequest.Builder operations = TxnRequest.newBuilder();

    /// The places of the reads and conditions in the request.
    final List<Integer> readPlaces = new ArrayList<>();

    final List<Integer> conditionPlaces = new ArrayList<>();
    final List<Addition> adds = new ArrayList<>();

    /// The TTLs of adds in seconds, by key.
    final Map<Bytes, Long> ttls = new LinkedHashMap<>();

    long bytes;

    void add(Add add) {
      if (add.getTtl() < 0 || (add.getTtl() > 0 && add.getLease() != 0)) {
        throw new ConcordException(ErrorCode.BAD_EXPIRY);
      } else if (add.getTtl() > LeaseGrants.MAX_SECONDS) {
        throw new ConcordException(ErrorCode.LEASE_TTL_TOO_LARGE);
      } else if (add.getTtl() > 0) {
        ttls.put(ByteStrings.of(add.getKey()), add.getTtl());
      }
      adds.add(addition(add));
    }

    int size() {
      return reads.size()
          + operations.getCompareCount()
          + operations.getSuccessCount()
          + adds.size();
    }
  }

  /// @param names replaces an empty name by that of the selected keyspace
  /// @param limits those of the part of one keyspace
  /// @throws ConcordException if the request is invalid or exceeds a limit
  CommitParts(CommitRequest request, UnaryOperator<String> names, RequestLimits limits) {
    this.request = request;
    this.names = names;
    requestBytes = limits.requestBytes();
    int place = 0;
    for (var read : request.getValidateList()) {
      var range = read.getRange();
      if (range.getKey().isEmpty()) {
        throw new ConcordException(ErrorCode.KEY_EMPTY);
      }
      var part = part(names.apply(range.getKeyspace()), read.getSerializedSize());
      part.reads.add(
          new ReadVersion(
              new Span(ByteStrings.of(range.getKey()), ByteStrings.of(range.getRangeEnd())),
              read.getRevision(),
              read.getCount(),
              read.getShardsList().stream()
                  .map(each ->
                      new ReadVersion.InShard(each.getShard(), each.getRevision(), each.getCount()))
                  .toList()));
      part.readPlaces.add(place++);
    }
    for (var condition : request.getConditionsList()) {
      var part = part(names.apply(condition.getKeyspace()), condition.getSerializedSize());
      part.operations.addCompare(condition.getCompare());
      part.conditionPlaces.add(place++);
    }
    for (var write : request.getWritesList()) {
      var keyspace = names.apply(write.getKeyspace());
      if (AddWrites.isAdd(write)) {
        var add = AddWrites.add(write);
        if (write.hasExpiringAdd() && add.getTtl() == 0 && add.getLease() == 0) {
          throw new ConcordException(
              ErrorCode.BAD_EXPIRY,
              ErrorCode.BAD_EXPIRY.message()
                  + ": expiring_add has neither. Set ttl or lease, or use add for a permanent key");
        }
        part(keyspace, 0).add(add);
      }
      part(keyspace, write.getSerializedSize()).operations.addSuccess(operation(write));
    }
    parts
        .values()
        .forEach(part ->
            RequestChecks.check(part.operations.build(), MAX_OPERATIONS, limits.keyBytes()));
  }

  private static RequestOp operation(Write write) {
    return switch (write.getChangeCase()) {
      case PUT -> RequestOp.newBuilder().setRequestPut(write.getPut()).build();
      case DELETE_RANGE ->
          RequestOp.newBuilder().setRequestDeleteRange(write.getDeleteRange()).build();
      case ADD, EXPIRING_ADD -> {
        var add = AddWrites.add(write);
        var put = Addition.putWithLease(ByteStrings.of(add.getKey()), add.getLease());
        yield RequestOp.newBuilder()
            .setRequestPut(
                PutRequest.newBuilder()
                    .setKey(ByteStrings.of(put.key()))
                    .setValue(ByteStrings.of(put.value()))
                    .setLease(put.lease()))
            .build();
      }
      case CHANGE_NOT_SET ->
          throw new ConcordException(
              ErrorCode.KEY_NOT_FOUND,
              ErrorCode.KEY_NOT_FOUND.message()
                  + ": a write is empty. Give it a put, a delete_range or an add");
    };
  }

  private static Addition addition(Add add) {
    return new Addition(
        ByteStrings.of(add.getKey()),
        add.getDelta(),
        add.hasMin() ? add.getMin() : Long.MIN_VALUE,
        add.hasMax() ? add.getMax() : Long.MAX_VALUE);
  }

  private Part part(String keyspace, int bytes) {
    var part = parts.computeIfAbsent(keyspace, _ -> new Part());
    part.bytes += bytes;
    if (parts.size() > Transactions.MAX_PARTS) {
      throw limit("at most " + Transactions.MAX_PARTS + " keyspaces");
    }
    if (part.size() >= MAX_OPERATIONS) {
      throw limit(
          "at most "
              + MAX_OPERATIONS
              + " reads, conditions and writes in a keyspace, where an add counts twice. "
              + contents(keyspace));
    }
    if (part.bytes > requestBytes) {
      throw limit(
          "at most "
              + requestBytes
              + " bytes in a keyspace (--max-request-bytes), for all keys and written values. "
              + contents(keyspace));
    }
    return part;
  }

  private String contents(String keyspace) {
    Predicate<String> here = name -> names.apply(name).equals(keyspace);
    return "It has %d reads, %d conditions and %d writes in keyspace %s"
        .formatted(
            request.getValidateList().stream()
                .filter(each -> here.test(each.getRange().getKeyspace()))
                .count(),
            request.getConditionsList().stream()
                .filter(each -> here.test(each.getKeyspace()))
                .count(),
            request.getWritesList().stream().filter(each -> here.test(each.getKeyspace())).count(),
            keyspace);
  }

  private static ConcordException limit(String text) {
    return new ConcordException(
        ErrorCode.TRANSACTION_LIMIT, ErrorCode.TRANSACTION_LIMIT.message() + ": " + text);
  }

  /// Lets a keyspace take part, even without a read or a write.
  void include(String keyspace) {
    if (!parts.containsKey(keyspace)) {
      var _ = part(keyspace, 0);
    }
  }

  List<String> keyspaces() {
    return List.copyOf(parts.keySet());
  }

  /// Returns the parts for the node.
  List<io.concordkv.node.transaction.CommitRequest.Part> toNode(
      ToIntFunction<String> ids, Map<String, Principal> users) {
    var all = new ArrayList<io.concordkv.node.transaction.CommitRequest.Part>(parts.size());
    parts.forEach((keyspace, part) -> {
      var commit = KvRequests.txn(part.operations.build());
      all.add(
          new io.concordkv.node.transaction.CommitRequest.Part(
              ids.applyAsInt(keyspace),
              users.getOrDefault(keyspace, Principal.NOBODY),
              part.reads,
              Stream.concat(commit.compares().stream(), part.adds.stream().map(Addition::condition))
                  .toList(),
              commit.success()));
    });
    return all;
  }

  /// Returns the TTLs of the adds that have one, in seconds.
  Map<ExpiringCommit.AddedKey, Long> ttls(ToIntFunction<String> ids) {
    var all = new LinkedHashMap<ExpiringCommit.AddedKey, Long>();
    parts.forEach((keyspace, part) ->
        part.ttls.forEach((key, seconds) ->
            all.put(new ExpiringCommit.AddedKey(ids.applyAsInt(keyspace), key), seconds)));
    return all;
  }

  List<Addition> adds() {
    return parts.values().stream().flatMap(part -> part.adds.stream()).toList();
  }

  /// Returns the place in the request of the condition that was false; -1: unknown.
  int place(CommitOutcome.Failed failed, ToIntFunction<String> ids) {
    for (var each : parts.entrySet()) {
      if (ids.applyAsInt(each.getKey()) == failed.keyspace()) {
        var places = new ArrayList<>(each.getValue().readPlaces);
        places.addAll(each.getValue().conditionPlaces);
        int condition = failed.condition();
        return condition >= 0 && condition < places.size() ? places.get(condition) : -1;
      }
    }
    return -1;
  }
}
