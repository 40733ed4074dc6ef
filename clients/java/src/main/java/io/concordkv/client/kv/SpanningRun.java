package io.concordkv.client.kv;

import com.google.protobuf.ByteString;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.Add;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/// One run of a transaction that can span shards and keyspaces. An empty name is the client's
/// keyspace. A missing key has a default instance as its pair. This interface is internal.
public interface SpanningRun {
  /// Takes pairs of the client's keyspace that the block has read before. Later reads and the
  /// commit check them.
  void adopt(Map<ByteString, KeyValue> pairs);

  /// Returns the pairs in the order of the keys.
  List<KeyValue> read(String keyspace, List<ByteString> keys);

  List<KeyValue> scan(String keyspace, PrefixRange range);

  /// Locks a key until the transaction ends.
  void lock(String keyspace, ByteString key);

  /// Passes conditions, writes and adds to the commit. An add follows the write of its key.
  void commit(
      String keyspace,
      Collection<Compare> conditions,
      Collection<RequestOp> writes,
      Collection<Add> adds);

  /// The transaction's turn at hot keys. It also serves the runs that do not span.
  TransactionTurn turn();

  /// Returns the exception that ends this run. The block runs again, also if it catches it.
  RuntimeException abandon();
}
