package io.concordkv.client.transaction;

import static io.concordkv.client.kv.TransactionRun.key;
import static io.concordkv.client.kv.TransactionRun.range;

import com.google.protobuf.ByteString;
import io.concordkv.client.kv.AtomicAdds;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.client.kv.TransactionRun;
import io.concordkv.client.text.Utf8Text;
import io.concordkv.proto.v1.KeyRange;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/// One run of the block of [io.concordkv.client.ConcordClient#transact(TransactionIsolation,
/// java.util.function.Function)].
///
/// Reads go to the cluster once for each key. Writes stay in memory until the block ends; reads see
/// them. The commit is one request. An object is valid in its block only, and for one thread. A
/// failed read or add prevents the commit, also if the block catches the exception.
public final class ClientTransaction {
  /// Maximum number of keys that [#scan] returns.
  public static final int MAX_SCANNED_KEYS = 10_000;

  private final TransactionRun run;

  ClientTransaction(TransactionRun run) {
    this.run = run;
  }

  /// Returns the value of a key, or nothing if the key does not exist.
  ///
  /// @param keyspace its name; empty: the keyspace of the client
  public Optional<ByteString> get(String keyspace, ByteString key) {
    return run.get(key(keyspace, key));
  }

  /// Returns the value of a key as text.
  public Optional<String> get(String keyspace, String key) {
    return get(keyspace, Utf8Text.encode(key)).map(ByteString::toStringUtf8);
  }

  /// As [#get(String, ByteString)], and locks the key until the transaction ends. Other
  /// transactions that lock the key wait, so the commit meets fewer conflicts. The lock has no
  /// effect on reads and on writes without a transaction.
  ///
  /// If transactions wait for each other's locks, one of them runs again.
  ///
  /// @throws io.concordkv.client.ClientException.Rejected with the code `ABORTED` if another
  ///   transaction has the lock for more than 1 s. The message names it
  public Optional<ByteString> getForUpdate(String keyspace, ByteString key) {
    run.lock(key(keyspace, key));
    return get(keyspace, key);
  }

  /// As [#getForUpdate(String, ByteString)], for text.
  public Optional<String> getForUpdate(String keyspace, String key) {
    return getForUpdate(keyspace, Utf8Text.encode(key)).map(ByteString::toStringUtf8);
  }

  /// Reads several keys in one request. Later calls of [#get] return them without a request.
  public void fetch(String keyspace, Collection<ByteString> keys) {
    fetch(Map.of(keyspace, keys));
  }

  /// As [#fetch(String, Collection)], with strings encoded as UTF-8.
  public void fetch(String keyspace, String... keys) {
    fetch(keyspace, Stream.of(keys).map(Utf8Text::encode).toList());
  }

  /// As [#fetch(String, Collection)], for keys of several keyspaces.
  public void fetch(Map<String, ? extends Collection<ByteString>> keys) {
    var all = new ArrayList<KeyRange>();
    keys.forEach((keyspace, some) -> some.forEach(key -> all.add(key(keyspace, key))));
    run.fetch(all);
  }

  /// Returns the keys from `key` to before `end` with their values, in order.
  ///
  /// @param end a zero byte: the range has no end
  /// @throws IllegalArgumentException if there are more than [#MAX_SCANNED_KEYS] keys
  public NavigableMap<ByteString, ByteString> scan(
      String keyspace, ByteString key, ByteString end) {
    var found = new TreeMap<ByteString, ByteString>(ByteString.unsignedLexicographicalComparator());
    run.scan(range(keyspace, key, end)).forEach(pair -> found.put(pair.getKey(), pair.getValue()));
    return found;
  }

  /// As [#scan], for the keys that begin with `prefix`.
  public NavigableMap<ByteString, ByteString> scanPrefix(String keyspace, String prefix) {
    var range = PrefixRange.of(prefix);
    return scan(keyspace, range.key(), range.end());
  }

  /// Reads the keys with several prefixes in one request. The next call of [#scanPrefix] for each
  /// of them needs no request.
  ///
  /// @param prefixes by keyspace
  public void fetchPrefixes(Map<String, ? extends Collection<String>> prefixes) {
    var missing = new LinkedHashSet<KeyRange>();
    prefixes.forEach((keyspace, some) ->
        some.stream()
            .map(PrefixRange::of)
            .forEach(each -> missing.add(range(keyspace, each.key(), each.end()))));
    run.prefetch(missing);
  }

  /// Buffers a write without a lease until the commit. It replaces an earlier write of the key in
  /// this transaction.
  ///
  /// @param keyspace the keyspace's name, or empty for the client's keyspace
  public void put(String keyspace, ByteString key, ByteString value) {
    put(keyspace, key, value, 0);
  }

  /// As [#put(String, ByteString, ByteString)], with a lease.
  ///
  /// @param lease the ID of a lease in that keyspace, whose end deletes the key, or 0 for none
  public void put(String keyspace, ByteString key, ByteString value, long lease) {
    run.put(key(keyspace, key), value, lease);
  }

  /// As [#put(String, ByteString, ByteString)], with strings encoded as UTF-8.
  public void put(String keyspace, String key, String value) {
    put(keyspace, Utf8Text.encode(key), Utf8Text.encode(value));
  }

  /// Buffers a deletion until the commit. A missing key is not an error.
  public void delete(String keyspace, ByteString key) {
    run.delete(key(keyspace, key));
  }

  /// As [#delete(String, ByteString)], with strings encoded as UTF-8.
  public void delete(String keyspace, String key) {
    delete(keyspace, Utf8Text.encode(key));
  }

  /// Deletes the keys that [#scanPrefix] returns.
  public void deletePrefix(String keyspace, String prefix) {
    scanPrefix(keyspace, prefix).keySet().forEach(key -> delete(keyspace, key));
  }

  /// Adds `delta` to the integer in a key, as [io.concordkv.client.KvClient#add(ByteString, long)]
  /// does. An add to a key that the block does not otherwise use needs no read and causes no
  /// conflict, and neither do several adds. Any other add reads and puts the key. It is atomic at
  /// every isolation level.
  ///
  /// An error of the add ends the transaction without a write, also if the block catches it.
  public void add(String keyspace, ByteString key, long delta) {
    add(keyspace, key, delta, Long.MIN_VALUE, Long.MAX_VALUE);
  }

  /// As [#add(String, ByteString, long)]. The transaction fails with `OUT_OF_BOUNDS` unless the sum
  /// is from `min` to `max`, inclusive.
  public void add(String keyspace, ByteString key, long delta, long min, long max) {
    run.add(keyspace, AtomicAdds.of(key, delta, min, max));
  }

  /// As [#add(String, ByteString, long)], with the key encoded as UTF-8.
  public void add(String keyspace, String key, long delta) {
    add(keyspace, Utf8Text.encode(key), delta);
  }

  /// As [#add(String, ByteString, long, long, long)], with the key encoded as UTF-8.
  public void add(String keyspace, String key, long delta, long min, long max) {
    add(keyspace, Utf8Text.encode(key), delta, min, max);
  }
}
