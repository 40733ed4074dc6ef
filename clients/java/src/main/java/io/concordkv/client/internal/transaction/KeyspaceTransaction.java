package io.concordkv.client.internal.transaction;

import com.google.protobuf.ByteString;
import io.concordkv.client.kv.AddOptions;
import io.concordkv.client.kv.Guarded;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.client.transaction.Transaction;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.KeyRange;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// The part of a [TransactionRun] in one keyspace.
///
/// @param keyspace its name, or empty for the keyspace of the client
record KeyspaceTransaction(TransactionRun run, String keyspace) implements Transaction {
  private KeyRange key(ByteString key) {
    return TransactionRun.key(keyspace, key);
  }

  @Override
  public Transaction in(String other) {
    return new KeyspaceTransaction(run, run.enter(other));
  }

  @Override
  public void guard(Guarded holder) {
    run.guard(keyspace, holder.guard());
  }

  @Override
  public Optional<ByteString> getForUpdate(ByteString key) {
    run.lock(key(key));
    return get(key);
  }

  @Override
  public Optional<ByteString> get(ByteString key) {
    return run.get(key(key));
  }

  @Override
  public Map<ByteString, KeyValue> getAll(Collection<ByteString> keys) {
    var pairs = new LinkedHashMap<ByteString, KeyValue>();
    run.getAll(keys.stream().map(this::key).toList())
        .forEach(pair -> pairs.put(pair.getKey(), pair));
    return pairs;
  }

  @Override
  public long modRevision(ByteString key) {
    return run.read(key(key)).getModRevision();
  }

  @Override
  public void fetch(Collection<ByteString> keys) {
    run.fetch(keys.stream().map(this::key).toList());
  }

  @Override
  public List<KeyValue> scan(ByteString key, ByteString end) {
    return run.scan(TransactionRun.range(keyspace, key, end));
  }

  @Override
  public void fetchPrefixes(String... prefixes) {
    run.prefetch(
        Stream.of(prefixes)
            .distinct()
            .map(PrefixRange::of)
            .map(range -> TransactionRun.range(keyspace, range.key(), range.end()))
            .toList());
  }

  @Override
  public void put(ByteString key, ByteString value, long lease) {
    run.put(key(key), value, lease);
  }

  @Override
  public void delete(ByteString key) {
    run.delete(key(key));
  }

  @Override
  public void add(ByteString key, long delta, AddOptions options) {
    run.noting(() -> run.add(keyspace, AtomicAdds.of(key, delta, options)));
  }

  @Override
  public void setResult(ByteString result) {
    run.setResult(result);
  }
}
