package io.concordkv.cli.shadow;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.testkit.Gen;
import java.util.List;

/// Sends random transactions, range deletions and lease revocations to a store.
record GeneratedWrites(ConcordClient store, Gen gen) {
  private static final int KEYS = 40;
  private static final int LEASES = 3;

  static RequestOp put(String key, int valueBytes, long lease) {
    var operation = RequestOp.newBuilder();
    operation
        .getRequestPutBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFrom(new byte[valueBytes]))
        .setLease(lease);
    return operation.build();
  }

  static RequestOp delete(String key, String end) {
    var operation = RequestOp.newBuilder();
    operation
        .getRequestDeleteRangeBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setRangeEnd(ByteString.copyFromUtf8(end));
    return operation.build();
  }

  static RequestOp nested(List<RequestOp> operations) {
    return RequestOp.newBuilder()
        .setRequestTxn(TxnRequest.newBuilder().addAllSuccess(operations))
        .build();
  }

  /// Returns the revision after the transaction.
  static long commit(ConcordClient store, List<RequestOp> operations) {
    return store.kv().txn(nested(operations).getRequestTxn()).getHeader().getRevision();
  }

  void send(int requests) {
    for (int i = 0; i < requests; i++) {
      try {
        var _ =
            switch (gen.weighted(1, 3, 20, 6, 10, 1)) {
              case 0 -> store.lease().revoke(1 + gen.below(LEASES));
              case 1 -> store.lease().grant(600, 1 + gen.below(LEASES));
              case 2 -> commit(store, List.of(anyPut()));
              case 3 -> commit(store, List.of(delete(key(), "")));
              case 4 -> commit(store, gen.list(4, _ -> operation(2)));
              // The value makes the replicator compute ranges.
              default ->
                  commit(
                      store,
                      List.of(operation(2), put("large", 600_000, 0), operation(2), operation(2)));
            };
      } catch (ClientException.Rejected invalid) {
        assertThat(invalid)
            .hasMessageFindingMatch("duplicate key|lease not found|lease already exists");
      }
    }
  }

  private RequestOp operation(int depth) {
    return switch (gen.weighted(3, 2, 3 * depth)) {
      case 0 -> anyPut();
      case 1 -> delete(key(), gen.oneOf("", "\0", key(), key()));
      default -> nested(gen.list(3, _ -> operation(depth - 1)));
    };
  }

  private RequestOp anyPut() {
    return put(
        key(), gen.below(gen.oneIn(5) ? 20_000 : 100), gen.oneIn(4) ? 1 + gen.below(LEASES) : 0);
  }

  private String key() {
    return "k" + gen.below(KEYS);
  }
}
