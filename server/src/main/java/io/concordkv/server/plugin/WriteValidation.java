package io.concordkv.server.plugin;

import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.wire.KvRequests;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.HostedShard;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.mvccpb.KeyValue;
import io.grpc.Status;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/// Validates the writes to one replica before their proposal. Any thread may call it.
///
/// The permission is checked first. So a stranger neither learns a rule nor occupies a plugin.
public record WriteValidation(KnownValidators known, String keyspace, HostedShard shard) {
  /// Runs `write` if the value is valid, otherwise fails `call`.
  public void admit(PutRequest put, UnaryCall<?> call, Runnable write) {
    if (known.isUnused()) {
      write.run();
    } else {
      admit(pairs(Stream.of(put)), call, write);
    }
  }

  /// As for a put, for all branches.
  public void admit(TxnRequest txn, UnaryCall<?> call, Runnable write) {
    if (known.isUnused()) {
      write.run();
    } else {
      admit(pairs(puts(txn)), call, write);
    }
  }

  void admit(List<KeyValue> pairs, UnaryCall<?> call, Runnable write) {
    if (pairs.isEmpty()) {
      write.run();
      return;
    }
    known.whenKnown(
        List.of(keyspace),
        call,
        () -> {
          var concerned =
              known.of(keyspace).stream()
                  .filter(each -> pairs.stream().anyMatch(pair -> each.covers(pair.getKey())))
                  .toList();
          if (concerned.isEmpty()) {
            write.run();
          } else {
            shard.checkPermission(
                writing(pairs), call.handle(_ -> check(concerned.iterator(), pairs, call, write)));
          }
        });
  }

  private static Stream<PutRequest> puts(TxnRequest txn) {
    return Stream.concat(txn.getSuccessList().stream(), txn.getFailureList().stream())
        .flatMap(each ->
            each.hasRequestPut() ? Stream.of(each.getRequestPut()) : puts(each.getRequestTxn()));
  }

  /// Leaves out the puts that keep the stored value.
  static List<KeyValue> pairs(Stream<PutRequest> puts) {
    return puts.filter(put -> !put.getIgnoreValue())
        .map(put -> KeyValue.newBuilder().setKey(put.getKey()).setValue(put.getValue()).build())
        .toList();
  }

  private static Operation.GuardedCommit writing(List<KeyValue> pairs) {
    var txn = TxnRequest.newBuilder();
    pairs.forEach(pair ->
        txn.addSuccess(
            RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(pair.getKey()))));
    return KvRequests.txn(txn.build());
  }

  private static void check(
      Iterator<DeclaredValidator> rest, List<KeyValue> pairs, UnaryCall<?> call, Runnable write) {
    if (!rest.hasNext()) {
      write.run();
      return;
    }
    var validator = rest.next();
    after(
        validator.check(pairs, 1),
        call,
        validator::statusOf,
        invalid -> {
          if (invalid.isEmpty()) {
            check(rest, pairs, call, write);
          } else {
            var first = invalid.getFirst();
            call.fail(
                Status.INVALID_ARGUMENT.withDescription(
                    "concordkv: validator %s refuses the value of \"%s\" (%s)"
                        .formatted(
                            validator.definition().getName(),
                            PluginText.line(first.getKey().toStringUtf8()),
                            first.getReason())));
          }
        });
  }

  /// Continues `call` with the result of a plugin. The end of the call stops the plugin's work.
  static <T> void after(
      CompletableFuture<T> work,
      UnaryCall<?> call,
      Function<Throwable, Status> status,
      Consumer<T> next) {
    call.whenSent(() -> work.cancel(true));
    var _ =
        work.whenComplete((result, failure) ->
            call.attempt(() -> {
              if (failure == null) {
                next.accept(result);
              } else {
                call.fail(status.apply(failure));
              }
            }));
  }
}
