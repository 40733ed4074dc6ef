package io.concordkv.client.internal.transaction;

import com.google.protobuf.ByteString;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.Write;
import java.util.List;
import java.util.Map;

/// The requests of one [TransactionRun]. A backend remembers the versions that it has returned, and
/// its commit checks them. A missing key has a default instance as its pair.
interface TransactionBackend {
  /// Prepares the run before its block starts.
  ///
  /// @param waited whether the transaction has waited since its last run
  void begin(boolean waited);

  /// Returns the pairs of single keys, in the order of `keys`.
  List<KeyValue> read(List<KeyRange> keys);

  List<KeyValue> scan(KeyRange range);

  /// Reads ranges in few requests. The next scan of each needs none.
  void prefetch(List<KeyRange> ranges);

  /// Whether an earlier read is no longer true, so that this run cannot succeed.
  boolean outdated();

  /// Whether `failure` comes from other transactions, so that the next run may succeed.
  boolean isConflict(RuntimeException failure);

  /// Whether all reads were true at one point in time, so that a read-only run needs no commit.
  boolean readsAreConsistent();

  /// Applies `writes` if the reads still hold, and returns whether they did. Without writes, it
  /// only checks them.
  boolean commit(List<Write> writes);

  /// Returns the backend of the next run.
  ///
  /// @param written the keys that this run has written
  TransactionBackend next(List<KeyRange> written);

  /// A backend for keys in any shards and keyspaces.
  interface Spanning extends TransactionBackend {
    /// Takes over the pairs that the run has read with its first backend. They were all true at one
    /// point in time.
    void adopt(Map<KeyRange, KeyValue> pairs);

    /// Returns the exception that ends this run. The block runs again, also if it catches it.
    RuntimeException abandon();

    /// Locks a key until the transaction ends.
    void lock(KeyRange key);

    /// Sets the bytes that the commit of this run stores with its idempotency key.
    void setResult(ByteString result);

    @Override
    Spanning next(List<KeyRange> written);
  }
}
