package io.concordkv.edge.store;

import io.concordkv.edge.memory.AssembledAnswer;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/// Range requests to shards, which are sent in as few calls as possible. All requests in one call
/// see the same revision. A single request is a call of `Range`, which costs less than `Txn`.
final class ShardQueries {
  /// Stands for the only shard of a keyspace.
  static final long ONLY = 0;

  private record Shard(String keyspace, long id) {}

  private record Call(Shard shard, List<Integer> places) {}

  /// The revisions to read.
  interface Revisions {
    /// @return the revision to read, or 0 for the newest
    long of(String keyspace, long shard);
  }

  private final int operations;
  private final Revisions revisions;
  private final List<RangeRequest> requests = new ArrayList<>();
  private final LinkedHashMap<Shard, List<Integer>> places = new LinkedHashMap<>();

  /// @param operations maximum number of requests in one call
  ShardQueries(int operations, Revisions revisions) {
    this.operations = operations;
    this.revisions = revisions;
  }

  void add(String keyspace, long shard, RangeRequest request) {
    places.computeIfAbsent(new Shard(keyspace, shard), _ -> new ArrayList<>()).add(requests.size());
    long revision = revisions.of(keyspace, shard);
    requests.add(revision == 0 ? request : request.toBuilder().setRevision(revision).build());
  }

  /// The responses may miss the latest changes.
  void acceptOlderState() {
    requests.replaceAll(request -> request.toBuilder().setSerializable(true).build());
  }

  boolean isEmpty() {
    return requests.isEmpty();
  }

  /// Sends the requests. `all` gets the responses in the order of the requests.
  void send(KeyspaceCalls calls, AssembledAnswer memory, Consumer<List<RangeResponse>> all) {
    var parts = parts();
    var answers = new RangeResponse[requests.size()];
    var missing = new AtomicInteger(parts.size());
    if (parts.isEmpty()) {
      all.accept(List.of());
    }
    for (var part : parts) {
      if (part.places().size() == 1) {
        int place = part.places().getFirst();
        calls.read(
            part.shard().keyspace(),
            part.shard().id(),
            KVGrpc.getRangeMethod(),
            requests.get(place),
            memory.part(),
            answer -> {
              answers[place] = answer(place, answer);
              received(answers, missing, all);
            });
        continue;
      }
      var txn = TxnRequest.newBuilder();
      for (int place : part.places()) {
        txn.addSuccess(RequestOp.newBuilder().setRequestRange(requests.get(place)));
      }
      calls.read(
          part.shard().keyspace(),
          part.shard().id(),
          KVGrpc.getTxnMethod(),
          txn.build(),
          memory.part(),
          answer -> {
            for (int i = 0; i < part.places().size(); i++) {
              int place = part.places().get(i);
              answers[place] = answer(place, answer.getResponses(i).getResponseRange());
            }
            received(answers, missing, all);
          });
    }
  }

  /// The header of a read at an old revision has the newest one.
  private RangeResponse answer(int place, RangeResponse answer) {
    long revision = requests.get(place).getRevision();
    return revision == 0
        ? answer
        : answer.toBuilder()
            .setHeader(answer.getHeader().toBuilder().setRevision(revision))
            .build();
  }

  private static void received(
      RangeResponse[] answers, AtomicInteger missing, Consumer<List<RangeResponse>> all) {
    if (missing.decrementAndGet() == 0) {
      all.accept(Arrays.stream(answers).map(Objects::requireNonNull).toList());
    }
  }

  /// The number of calls that [#send] makes.
  int calls() {
    return parts().size();
  }

  private List<Call> parts() {
    var parts = new ArrayList<Call>();
    places.forEach((shard, own) -> {
      for (int from = 0; from < own.size(); from += operations) {
        parts.add(new Call(shard, own.subList(from, Math.min(own.size(), from + operations))));
      }
    });
    return parts;
  }
}
