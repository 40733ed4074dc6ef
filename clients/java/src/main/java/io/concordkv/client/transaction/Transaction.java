package io.concordkv.client.transaction;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.text.Utf8Text;
import io.concordkv.client.kv.AddOptions;
import io.concordkv.client.kv.Guarded;
import io.concordkv.client.kv.LockLostException;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.mvccpb.KeyValue;
import java.time.Duration;
import java.util.Collection;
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
///
/// Only the client implements this interface, so a release can add methods.
public interface Transaction {
  /// Returns the part of this transaction in another keyspace. All parts commit together.
  ///
  /// @param keyspace its name, or an empty string for the keyspace of the client
  Transaction in(String keyspace);

  /// Makes the transaction conditional on a lock or a leadership in this keyspace. It protects the
  /// keys of all shards and keyspaces.
  ///
  /// @throws LockLostException if the holder has lost it
  void guard(Guarded holder);

  /// Returns the value of a key, and locks the key until the transaction ends. Other transactions
  /// that lock the key wait, which saves retries. It needs the setting `transactions`.
  ///
  /// @throws io.concordkv.client.ClientException.Rejected with the code `ABORTED` if another
  ///   transaction has the lock for more than 1 s
  Optional<ByteString> getForUpdate(ByteString key);

  /// Returns the value of a key as text, and [locks the key][#getForUpdate(ByteString)] until the
  /// transaction ends.
  default Optional<String> getForUpdate(String key) {
    return getForUpdate(Utf8Text.encode(key)).map(ByteString::toStringUtf8);
  }

  /// Returns the value of a key, or nothing if the key does not exist.
  Optional<ByteString> get(ByteString key);

  /// Returns the value of a key as text.
  default Optional<String> get(String key) {
    return get(Utf8Text.encode(key)).map(ByteString::toStringUtf8);
  }

  /// Returns the pairs of several keys, in the order of `keys`. Missing keys are omitted. One
  /// request reads the keys that the block has neither read nor written.
  Map<ByteString, KeyValue> getAll(Collection<ByteString> keys);

  /// Returns the values of [several keys][#getAll] as text. Missing keys are omitted.
  default Map<String, String> getTexts(Collection<String> keys) {
    return Utf8Text.decode(getAll(keys.stream().map(Utf8Text::encode).toList()).values());
  }

  /// Returns the revision of the last change of a key before this transaction, or 0 if the key does
  /// not exist.
  long modRevision(ByteString key);

  /// Reads several keys in few requests. Later calls of [#get] return them without a request.
  void fetch(Collection<ByteString> keys);

  /// Reads several UTF-8 keys in few requests. Later calls of [#get] return them without a request.
  default void fetch(String... keys) {
    fetch(Stream.of(keys).map(Utf8Text::encode).toList());
  }

  /// Returns the pairs from `key` to before `end` in the order of their keys. The block runs again
  /// if another client adds, changes or removes one of them. With etcd, each pair counts as a key
  /// of the commit.
  ///
  /// @param end a zero byte: the range has no end
  List<KeyValue> scan(ByteString key, ByteString end);

  /// [Scans][#scan] all keys that begin with `prefix`, and returns their pairs in order.
  default List<KeyValue> scanPrefix(String prefix) {
    var range = PrefixRange.of(prefix);
    return scan(range.key(), range.end());
  }

  /// [Scans][#scan] all keys that begin with `prefix`, and returns them with their values as text.
  default Map<String, String> scanTexts(String prefix) {
    return Utf8Text.decode(scanPrefix(prefix));
  }

  /// Reads the keys with several prefixes in one request. A later scan of each prefix needs none.
  void fetchPrefixes(String... prefixes);

  /// Buffers a write without a lease until the commit. It replaces an earlier write of the key in
  /// this transaction.
  default void put(ByteString key, ByteString value) {
    put(key, value, 0);
  }

  /// Buffers a write with a lease until the commit. It replaces an earlier write of the key in this
  /// transaction.
  ///
  /// @param lease the ID of the lease whose end deletes the key, or 0 for none
  void put(ByteString key, ByteString value, long lease);

  /// Buffers a write without a lease until the commit. The strings are encoded as UTF-8.
  default void put(String key, String value) {
    put(Utf8Text.encode(key), Utf8Text.encode(value));
  }

  /// Buffers a deletion until the commit. A missing key is not an error.
  void delete(ByteString key);

  /// Buffers the deletion of a UTF-8 key until the commit. A missing key is not an error.
  default void delete(String key) {
    delete(Utf8Text.encode(key));
  }

  /// Deletes the keys that [#scanPrefix] returns. As with a scan, the block runs again if another
  /// client adds a key with this prefix.
  default void deletePrefix(String prefix) {
    scanPrefix(prefix).forEach(pair -> delete(pair.getKey()));
  }

  /// Adds `delta` to the integer in a key, as [io.concordkv.client.KvClient#add(ByteString, long,
  /// AddOptions)] does. Except with etcd, an add to a key that the block does not otherwise use
  /// needs no read and causes no conflict, and neither do several adds. Any other add reads and
  /// puts the key.
  ///
  /// An error of the add ends the transaction without a write, also if the block catches it.
  void add(ByteString key, long delta, AddOptions options);

  /// Adds `delta` to the integer in a key, without bounds and expiry.
  default void add(ByteString key, long delta) {
    add(key, delta, AddOptions.DEFAULT);
  }

  /// [Adds][#add(ByteString, long, AddOptions)] `delta` to the integer in a UTF-8 key.
  default void add(String key, long delta, AddOptions options) {
    add(Utf8Text.encode(key), delta, options);
  }

  /// Adds `delta` to the integer in a UTF-8 key, without bounds and expiry.
  default void add(String key, long delta) {
    add(key, delta, AddOptions.DEFAULT);
  }

  /// Short for an add whose only options are inclusive bounds for the sum.
  default void add(String key, long delta, long min, long max) {
    add(key, delta, AddOptions.DEFAULT.withMin(min).withMax(max));
  }

  /// Short for an add whose only option is [a time to live][AddOptions#withTimeToLive].
  default void add(String key, long delta, Duration timeToLive) {
    add(key, delta, AddOptions.DEFAULT.withTimeToLive(timeToLive));
  }

  /// Attaches a result, such as a generated ID, to the commit. If this run writes, a repetition of
  /// the transaction gets it from [io.concordkv.client.ClientException.Rejected#earlierResult()].
  /// Each run starts without a result, and the last call in any keyspace counts.
  ///
  /// @throws IllegalArgumentException if the transaction has no idempotency key, or if `result` has
  ///   more than 1,024 bytes
  void setResult(ByteString result);

  /// Attaches a text to the commit as its [result][#setResult(ByteString)], encoded as UTF-8.
  default void setResult(String result) {
    setResult(Utf8Text.encode(result));
  }
}
