package io.concordkv.server.plugin;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.sharded.SplitRetries;
import io.concordkv.edge.store.KeyspaceCalls;
import io.concordkv.edge.wire.AddWrites;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.cluster.ShardRouter;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.CheckValuesRequest;
import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.IdentifyRequest;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.proto.v1.ValidatorsGrpc;
import io.grpc.Context;
import io.grpc.Status;
import io.grpc.StatusException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;

/// Validates the puts of a commit over several keyspaces. A replica of each keyspace does it,
/// because only it knows the permissions of the user.
public record CommitValidation(KnownValidators known) {
  /// Runs `commit` if all values are valid, otherwise fails `call`.
  ///
  /// @param callsOf creates the calls of the client, with a receiver of their failure
  public void admit(
      CommitRequest request,
      Function<Consumer<Status>, KeyspaceCalls> callsOf,
      UnaryCall<?> call,
      Runnable commit) {
    if (known.isUnused()) {
      commit.run();
    } else {
      attempt(request, callsOf, new SplitRetries(call), call, Context.current().wrap(commit));
    }
  }

  private void attempt(
      CommitRequest request,
      Function<Consumer<Status>, KeyspaceCalls> callsOf,
      SplitRetries retries,
      UnaryCall<?> call,
      Runnable commit) {
    var again = Context.current().wrap(() -> attempt(request, callsOf, retries, call, commit));
    var calls =
        callsOf.apply(failure ->
            call.attemptAside(() -> {
              try {
                retries.await(failure);
                again.run();
              } catch (StatusException last) {
                call.fail(last.getStatus());
              }
            }));
    var puts = new TreeMap<String, List<PutRequest>>();
    for (var write : request.getWritesList()) {
      if (write.hasPut()) {
        puts.computeIfAbsent(calls.keyspace(write.getKeyspace()), _ -> new ArrayList<>())
            .add(write.getPut());
      }
    }
    var adds = request.getWritesList().stream().filter(AddWrites::isAdd).toList();
    var keyspaces = new TreeSet<>(puts.keySet());
    adds.forEach(add -> keyspaces.add(calls.keyspace(add.getKeyspace())));
    known.whenKnown(
        keyspaces,
        call,
        () ->
            adds.stream()
                .filter(add ->
                    known.of(calls.keyspace(add.getKeyspace())).stream()
                        .anyMatch(each -> each.covers(AddWrites.add(add).getKey())))
                .findFirst()
                .ifPresentOrElse(
                    add -> refuse(calls.keyspace(add.getKeyspace()), calls, call),
                    () -> next(puts, calls, call, commit)));
  }

  /// Validators run before the log, where a sum is not known. Only a user of the keyspace may learn
  /// that it has one.
  private static void refuse(String keyspace, KeyspaceCalls calls, UnaryCall<?> call) {
    calls.call(
        keyspace,
        0,
        StoreGrpc.getIdentifyMethod(),
        IdentifyRequest.getDefaultInstance(),
        _ -> call.fail(ErrorStatuses.of(ErrorCode.ADD_TO_VALIDATED_KEY)));
  }

  private void next(
      NavigableMap<String, List<PutRequest>> rest,
      KeyspaceCalls calls,
      UnaryCall<?> call,
      Runnable commit) {
    while (!rest.isEmpty()) {
      var part = rest.pollFirstEntry();
      var validators = known.of(part.getKey());
      var pairs =
          WriteValidation.pairs(
              part.getValue().stream()
                  .filter(put -> validators.stream().anyMatch(each -> each.covers(put.getKey()))));
      if (!pairs.isEmpty()) {
        calls.call(
            part.getKey(),
            shard(part.getKey(), pairs.getFirst()),
            ValidatorsGrpc.getAdmitMethod(),
            CheckValuesRequest.newBuilder().addAllPairs(pairs).build(),
            _ -> call.attempt(() -> next(rest, calls, call, commit)));
        return;
      }
    }
    commit.run();
  }

  /// A shard that the commit needs anyway, or 0 for the only one.
  private long shard(String name, KeyValue pair) {
    var map = known.map();
    var keyspace = map.keyspace(name);
    return keyspace == null || keyspace.closing() || !keyspace.isSharded()
        ? 0
        : new ShardRouter(keyspace, map.shardsOf(keyspace.id()))
            .shard(ByteStrings.of(pair.getKey()))
            .id();
  }
}
