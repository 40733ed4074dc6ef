package io.concordkv.client.kv;

import com.google.protobuf.ByteString;
import io.concordkv.client.text.Utf8Text;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.KeyRange;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// One run of the block of [io.concordkv.client.ConcordClient#transact].
///
/// Reads go to the cluster once for each key. Writes stay in memory until the block ends; reads see
/// them. The commit is one request: it compares the keys that were read and writes all changes if
/// none of them was changed by another client. An object is valid in its block only, and for one
/// thread. A failed read, guard, add or result prevents the commit, also if the block catches the
/// exception.
///
/// The keys may be in any shards, and with [#in] in other keyspaces. Such a transaction needs the
/// setting `transactions` in its keyspaces, and may have 1,024 reads and writes in each. Within one
/// etcd keyspace, it needs no setting. etcd itself accepts 128 keys by default.
public final class OptimisticTransaction {
  private final TransactionRun run;

  /// Empty: the keyspace of the client.
  private final String keyspace;

  OptimisticTransaction(TransactionRun run, String keyspace) {
    this.run = run;
    this.keyspace = keyspace;
  }

  private KeyRange key(ByteString key) {
    return TransactionRun.key(keyspace, key);
  }

  /// Returns the part of this transaction in another keyspace. All parts commit together.
  ///
  /// @param keyspace its name; empty: the keyspace of the client
  public OptimisticTransaction in(String keyspace) {
    return new OptimisticTransaction(run, run.enter(keyspace));
  }

  /// Makes the transaction conditional on a lock or a leadership in this keyspace. It protects the
  /// keys of all shards and keyspaces.
  ///
  /// @throws LockLostException if the holder has lost it
  public void guard(Guarded holder) {
    run.guard(keyspace, holder.guard());
  }

  /// As [#get(ByteString)], and locks the key until the transaction ends. Other transactions that
  /// lock the key wait, which saves retries. It needs the setting `transactions`.
  ///
  /// @throws io.concordkv.client.ClientException.Rejected with the code `ABORTED` if another
  ///   transaction has the lock for more than 1 s
  public Optional<ByteString> getForUpdate(ByteString key) {
    run.lock(key(key));
    return get(key);
  }

  /// As [#getForUpdate(ByteString)], for text.
  public Optional<String> getForUpdate(String key) {
    return getForUpdate(Utf8Text.encode(key)).map(ByteString::toStringUtf8);
  }

  /// Returns the value of a key, or nothing if the key does not exist.
  public Optional<ByteString> get(ByteString key) {
    return run.get(key(key));
  }

  /// Returns the value of a key as text.
  public Optional<String> get(String key) {
    return get(Utf8Text.encode(key)).map(ByteString::toStringUtf8);
  }

  /// Returns the pairs of several keys, in the order of `keys`. Missing keys are omitted. One
  /// request reads the keys that the block has neither read nor written.
  public Map<ByteString, KeyValue> getAll(Collection<ByteString> keys) {
    var pairs = new LinkedHashMap<ByteString, KeyValue>();
    run.getAll(keys.stream().map(this::key).toList())
        .forEach(pair -> pairs.put(pair.getKey(), pair));
    return pairs;
  }

  /// As [#getAll], with the keys and values as text.
  public Map<String, String> getTexts(Collection<String> keys) {
    return KeyScan.texts(getAll(keys.stream().map(Utf8Text::encode).toList()).values());
  }

  /// Returns the revision of the last change of a key before this transaction; 0: the key does not
  /// exist.
  public long modRevision(ByteString key) {
    return run.read(key(key)).getModRevision();
  }

  /// Reads several keys in few requests. Later calls of [#get] return them without a request.
  public void fetch(Collection<ByteString> keys) {
    run.fetch(keys.stream().map(this::key).toList());
  }

  /// As [#fetch(Collection)], with strings encoded as UTF-8.
  public void fetch(String... keys) {
    fetch(Stream.of(keys).map(Utf8Text::encode).toList());
  }

  /// Returns the pairs from `key` to before `end` in the order of their keys. The block runs again
  /// if another client adds, changes or removes one of them. With etcd, each pair counts as a key
  /// of the commit.
  ///
  /// @param end a zero byte: the range has no end
  public List<KeyValue> scan(ByteString key, ByteString end) {
    return run.scan(TransactionRun.range(keyspace, key, end));
  }

  /// As [#scan], for all keys that begin with `prefix`.
  public List<KeyValue> scanPrefix(String prefix) {
    var range = PrefixRange.of(prefix);
    return scan(range.key(), range.end());
  }

  /// As [#scanPrefix], with the keys and values as text.
  public Map<String, String> scanTexts(String prefix) {
    return KeyScan.texts(scanPrefix(prefix));
  }

  /// Buffers a write without a lease until the commit. It replaces an earlier write of the key in
  /// this transaction.
  public void put(ByteString key, ByteString value) {
    put(key, value, 0);
  }

  /// As [#put(ByteString, ByteString)], with a lease.
  ///
  /// @param lease the ID of the lease whose end deletes the key, or 0 for none
  public void put(ByteString key, ByteString value, long lease) {
    run.put(key(key), value, lease);
  }

  /// As [#put(ByteString, ByteString)], with strings encoded as UTF-8.
  public void put(String key, String value) {
    put(Utf8Text.encode(key), Utf8Text.encode(value));
  }

  /// Buffers a deletion until the commit. A missing key is not an error.
  public void delete(ByteString key) {
    run.delete(key(key));
  }

  /// As [#delete(ByteString)], with strings encoded as UTF-8.
  public void delete(String key) {
    delete(Utf8Text.encode(key));
  }

  /// Adds `delta` to the integer in a key, as [io.concordkv.client.KvClient#add(ByteString, long)]
  /// does. Except with etcd, an add to a key that the block does not otherwise use needs no read
  /// and causes no conflict, and neither do several adds. Any other add reads and puts the key. It
  /// is atomic at every isolation level.
  ///
  /// An error of the add ends the transaction without a write, also if the block catches it.
  public void add(ByteString key, long delta) {
    add(key, delta, Long.MIN_VALUE, Long.MAX_VALUE);
  }

  /// As [#add(ByteString, long)]. The transaction fails with `OUT_OF_BOUNDS` unless the sum is from
  /// `min` to `max`, inclusive.
  public void add(ByteString key, long delta, long min, long max) {
    run.add(keyspace, AtomicAdds.of(key, delta, min, max));
  }

  /// As [#add(ByteString, long)], with the key encoded as UTF-8.
  public void add(String key, long delta) {
    add(Utf8Text.encode(key), delta);
  }

  /// As [#add(ByteString, long, long, long)], with the key encoded as UTF-8.
  public void add(String key, long delta, long min, long max) {
    add(Utf8Text.encode(key), delta, min, max);
  }

  /// As [#add(ByteString, long, long, long)]. If the add creates the key, the cluster deletes it
  /// after `timeToLive`. An existing key keeps its lease and its expiry.
  ///
  /// @param timeToLive rounded up to seconds; the cluster may grant more
  /// @throws IllegalArgumentException if `timeToLive` is not positive
  public void add(ByteString key, long delta, long min, long max, Duration timeToLive) {
    run.noting(() -> run.add(keyspace, AtomicAdds.of(key, delta, min, max, timeToLive)));
  }

  /// As [#add(ByteString, long, long, long, Duration)], with a lease in place of a time to live. If
  /// the add would create the key and the lease has ended, it fails with `LEASE_NOT_FOUND`.
  ///
  /// @param lease the ID of the lease, or 0 for none
  public void add(ByteString key, long delta, long min, long max, long lease) {
    run.add(keyspace, AtomicAdds.of(key, delta, min, max, lease));
  }

  /// As [#add(ByteString, long, long, long, Duration)], with the key encoded as UTF-8.
  public void add(String key, long delta, long min, long max, Duration timeToLive) {
    add(Utf8Text.encode(key), delta, min, max, timeToLive);
  }

  /// As [#add(String, long, long, long, Duration)], without bounds.
  public void add(String key, long delta, Duration timeToLive) {
    add(key, delta, Long.MIN_VALUE, Long.MAX_VALUE, timeToLive);
  }

  /// Attaches a result, such as a generated ID, to the commit. If this run writes, a repetition of
  /// the transaction gets it from [io.concordkv.client.ClientException.Rejected#earlierResult()].
  /// Each run starts without a result, and the last call in any keyspace counts.
  ///
  /// @throws IllegalArgumentException if the transaction has no idempotency key, or if `result` has
  ///   more than 1,024 bytes
  public void setResult(ByteString result) {
    run.setResult(result);
  }

  /// As [#setResult(ByteString)], with the text encoded as UTF-8.
  public void setResult(String result) {
    setResult(Utf8Text.encode(result));
  }
}
