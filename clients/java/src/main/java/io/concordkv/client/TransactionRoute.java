package io.concordkv.client;

import io.concordkv.client.kv.TransactionLoop;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.etcdserverpb.TxnResponse;
import java.util.Optional;

/// Sends the requests of a transaction that stays in one shard of the client's keyspace.
record TransactionRoute(CallRouter calls) implements TransactionLoop.Route {
  @Override
  public String keyspace() {
    return calls.options().keyspace();
  }

  @Override
  public boolean sharded() {
    return calls.shards().sharded();
  }

  @Override
  public Optional<TxnResponse> send(TxnRequest request) {
    try {
      return calls.shards().spansShards(request)
          ? Optional.empty()
          : Optional.of(
              OverloadRetries.send(
                  calls.options().callTimeout(), () -> new KvClient(calls).txn(request)));
    } catch (ClientException.Rejected refused) {
      // A member counts the operations before it looks for their shards.
      boolean large = refused.errorName().equals("TOO_MANY_OPERATIONS") && calls.shards().sharded();
      if (large || refused.errorName().equals("KEYSPACE_IS_SHARDED")) {
        return Optional.empty();
      }
      throw refused;
    }
  }
}
