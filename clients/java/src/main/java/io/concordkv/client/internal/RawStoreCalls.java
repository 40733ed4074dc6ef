package io.concordkv.client.internal;

import io.concordkv.client.internal.transaction.StoreCalls;
import io.concordkv.proto.v1.OpenTransaction;
import java.util.List;

/// The raw calls of the service `Store`: reads and atomic commits over several keyspaces.
public interface RawStoreCalls extends StoreCalls {
  /// Returns a view for one commit with this idempotency key, under the rules of
  /// [io.concordkv.client.KvClient#withIdempotencyKey]. The key belongs to the client's keyspace
  /// and user. A commit with a false condition does not use it up.
  ///
  /// @throws IllegalArgumentException unless the key has 1 to 255 bytes in UTF-8
  RawStoreCalls withIdempotencyKey(String key);

  /// Lists the transactions that hold locks in the shards that the member at `endpoint` leads.
  List<OpenTransaction> transactions(String endpoint);
}
