package io.concordkv.client.transaction;

import com.google.protobuf.ByteString;
import io.concordkv.client.kv.IsolationLevel;
import io.concordkv.client.kv.OptimisticTransaction;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.client.kv.SpanningRun;
import io.concordkv.client.kv.TransactionLoop;
import io.concordkv.client.kv.TransactionTurn;
import io.concordkv.proto.etcdserverpb.Compare;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.Add;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs the blocks of [io.concordkv.client.ConcordClient#transact(Function)]. [TransactionLoop]
/// repeats and commits a block as long as it stays in one shard, and [StoreTransactions] from then
/// on. The latter sends no request for a block that never leaves its shard. This class is internal.
public record SpanningTransactions(
    TransactionLoop.Route route,
    StoreTransactions store,
    Function<String, RuntimeException> conflict) {

  /// Returns the result of the run that was committed.
  public <T extends @Nullable Object> T run(
      IsolationLevel level,
      TransactionPriority priority,
      Function<OptimisticTransaction, T> block) {
    var loop = new TransactionLoop(route, priority != TransactionPriority.NORMAL);
    var isolation =
        level == IsolationLevel.READ_COMMITTED
            ? TransactionIsolation.READ_COMMITTED
            : TransactionIsolation.SERIALIZABLE;
    Function<ClientTransaction, Supplier<T>> attempt =
        transaction -> {
          try {
            var result = loop.run(level, new Run(transaction), block, conflict);
            return () -> result;
          } catch (RuntimeException failure) {
            if (loop.spans()) {
              throw failure;
            }
            // The loop has already repeated the block as often as it may.
            return () -> {
              throw failure;
            };
          }
        };
    return store.run(isolation, priority, attempt, conflict).get();
  }

  private record Run(ClientTransaction transaction) implements SpanningRun {
    @Override
    public void adopt(Map<ByteString, KeyValue> pairs) {
      pairs.forEach(transaction.reads()::adopt);
    }

    @Override
    public List<KeyValue> read(String keyspace, List<ByteString> keys) {
      transaction.fetch(keyspace, keys);
      return keys.stream().map(key -> transaction.reads().stored(keyspace, key)).toList();
    }

    @Override
    public List<KeyValue> scan(String keyspace, PrefixRange range) {
      return transaction.reads().stored(keyspace, range.key(), range.end());
    }

    @Override
    public void lock(String keyspace, ByteString key) {
      transaction.reads().lock(keyspace, key);
    }

    @Override
    public void commit(
        String keyspace,
        Collection<Compare> conditions,
        Collection<RequestOp> writes,
        Collection<Add> adds) {
      conditions.forEach(condition -> transaction.require(keyspace, condition));
      for (var write : writes) {
        if (write.hasRequestPut()) {
          transaction.put(keyspace, write.getRequestPut());
        } else {
          transaction.delete(keyspace, write.getRequestDeleteRange().getKey());
        }
      }
      adds.forEach(add -> transaction.add(keyspace, add));
    }

    @Override
    public TransactionTurn turn() {
      return transaction.turn();
    }

    @Override
    public RuntimeException abandon() {
      return transaction.reads().abandon();
    }
  }
}
