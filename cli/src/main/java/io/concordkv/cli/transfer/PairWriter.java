package io.concordkv.cli.transfer;

import io.concordkv.client.ClientException;
import io.concordkv.client.KvClient;
import io.concordkv.member.outcome.ServerErrors;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Writes puts in one transaction, and counts their effects. Any thread may use it.
///
/// Each put is a nested transaction, so its condition is atomic and independent of the others.
final class PairWriter {
  /// The default of `--max-txn-ops`, less the operations of a nested transaction.
  static final int MAX_PUTS = 126;

  enum Effect {
    CREATED,
    REPLACED,
    SKIPPED,

    /// The key was created or replaced.
    STORED
  }

  private final KvClient kv;
  private final boolean ifAbsent;
  private final Map<Effect, Long> counts = new ConcurrentHashMap<>();

  PairWriter(KvClient kv, boolean ifAbsent) {
    this.kv = kv;
    this.ifAbsent = ifAbsent;
  }

  /// Returns the effect of each put.
  ///
  /// @throws ClientException.Rejected if the cluster has applied none of them
  List<Effect> write(List<PutRequest> puts) {
    var effects = send(puts);
    effects.forEach(effect -> counts.merge(effect, 1L, Long::sum));
    return effects;
  }

  private List<Effect> send(List<PutRequest> puts) {
    try {
      return commit(puts.stream().map(this::counted).toList()).getResponsesList().stream()
          .map(each -> effect(each.getResponseTxn()))
          .toList();
    } catch (ClientException.Rejected e) {
      // A plain put needs no read permission, and its request is a few bytes smaller.
      if (!ifAbsent && puts.size() == 1 && ServerErrors.isTooLarge(e)) {
        var _ = RepeatedWrites.run(() -> kv.put(puts.getFirst()));
      } else if (!ifAbsent && e.errorName().equals("PERMISSION_DENIED")) {
        var _ = commit(puts.stream().map(PairWriter::operation).toList());
      } else {
        throw e;
      }
      return Collections.nCopies(puts.size(), Effect.STORED);
    }
  }

  private TxnResponse commit(List<RequestOp> operations) {
    var request = TxnRequest.newBuilder().addAllSuccess(operations).build();
    return RepeatedWrites.run(() -> kv.txn(request));
  }

  private static RequestOp operation(PutRequest put) {
    return RequestOp.newBuilder().setRequestPut(put).build();
  }

  private RequestOp counted(PutRequest put) {
    var nested = TxnRequest.newBuilder();
    if (ifAbsent) {
      nested.addCompare(
          Compare.newBuilder()
              .setKey(put.getKey())
              .setTarget(Compare.CompareTarget.CREATE)
              .setCreateRevision(0));
    } else {
      nested.addSuccess(
          RequestOp.newBuilder()
              .setRequestRange(RangeRequest.newBuilder().setKey(put.getKey()).setCountOnly(true)));
    }
    return RequestOp.newBuilder().setRequestTxn(nested.addSuccess(operation(put))).build();
  }

  private Effect effect(TxnResponse nested) {
    if (ifAbsent) {
      return nested.getSucceeded() ? Effect.CREATED : Effect.SKIPPED;
    }
    return nested.getResponses(0).getResponseRange().getCount() == 0
        ? Effect.CREATED
        : Effect.REPLACED;
  }

  /// Counts a key that was left out without a write.
  void skip() {
    counts.merge(Effect.SKIPPED, 1L, Long::sum);
  }

  /// The result of the import.
  ///
  /// @param skipped the number of further keys that the import has left out
  String report(long skipped) {
    long created = counts.getOrDefault(Effect.CREATED, 0L);
    long replaced = counts.getOrDefault(Effect.REPLACED, 0L);
    long stored = counts.getOrDefault(Effect.STORED, 0L);
    return "Rows imported: %s\nKeys created: %s, replaced: %s, skipped: %s%s"
        .formatted(
            created + replaced + stored,
            created,
            replaced,
            counts.getOrDefault(Effect.SKIPPED, 0L) + skipped,
            stored == 0 ? "" : ", created or replaced: " + stored);
  }
}
