package io.concordkv.cli.transfer;

import com.google.protobuf.ByteString;
import io.concordkv.cli.outcome.ServerErrors;
import io.concordkv.cli.rows.RowFile;
import io.concordkv.client.ClientException;
import io.concordkv.client.KvClient;
import io.concordkv.client.kv.KvBatch;
import io.concordkv.proto.etcdserverpb.PutRequest;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/// Writes the pairs of an import in transactions. If the cluster refuses one, its pairs go as
/// single puts at the same time: that finds the wrong rows, and serves sharded keyspaces.
final class PairBatches {
  /// The default of `--max-txn-ops`.
  private static final int MAX_PAIRS = 128;

  private static final int MAX_BYTES = 512 << 10;
  private static final int MAX_REFUSED_KEYS = 10_000;

  private record Row(long line, PutRequest put, boolean replaces) {}

  private final KvClient kv;
  private final RowFile report;
  private final Map<ByteString, Row> batch = new LinkedHashMap<>();

  /// The keys that have only refused rows.
  private final Set<ByteString> refusedKeys = new HashSet<>();

  private long bytes;
  private long written;
  private boolean sharded;

  PairBatches(KvClient kv, RowFile report) {
    this.kv = kv;
    this.report = report;
  }

  /// @param repeated whether an earlier row had this key
  void add(long line, ByteString key, ByteString value, boolean repeated) {
    if (batch.size() == MAX_PAIRS
        || bytes + key.size() + value.size() > MAX_BYTES
        || batch.containsKey(key)) {
      flush();
    }
    var put = PutRequest.newBuilder().setKey(key).setValue(value).build();
    boolean neverStored = refusedKeys.remove(key);
    batch.put(key, new Row(line, put, repeated && !neverStored));
    bytes += key.size() + value.size();
  }

  /// The number of stored keys.
  long written() {
    return written;
  }

  void flush() {
    if (sharded || (!batch.isEmpty() && !commit())) {
      var sent =
          batch.values().stream()
              .map(row -> kv.putAsync(row.put).handle((_, failure) -> failure == null))
              .toList()
              .iterator();
      for (var row : batch.values()) {
        if (sent.next().join() || put(row)) {
          written += row.replaces ? 0 : 1;
        } else if (!row.replaces && refusedKeys.size() < MAX_REFUSED_KEYS) {
          refusedKeys.add(row.put.getKey());
        }
      }
    }
    batch.clear();
    bytes = 0;
  }

  private boolean commit() {
    var all = new KvBatch();
    batch.forEach((key, row) -> all.put(key, row.put.getValue()));
    try {
      var _ = RepeatedWrites.run(() -> kv.txn(all));
      written += batch.values().stream().filter(row -> !row.replaces).count();
      return true;
    } catch (ClientException.Rejected e) {
      sharded = e.errorName().equals("KEYSPACE_IS_SHARDED");
      if (!sharded && !isOfRow(e)) {
        throw e;
      }
      return false;
    }
  }

  private boolean put(Row row) {
    try {
      var _ = RepeatedWrites.run(() -> kv.put(row.put));
      return true;
    } catch (ClientException.Rejected e) {
      if (!isOfRow(e)) {
        throw e;
      }
      report.refuse(
          row.line, "%s (key %.100s)".formatted(e.getMessage(), row.put.getKey().toStringUtf8()));
      return false;
    }
  }

  /// Whether the size or the content of a pair is the cause, so that other rows can pass.
  private static boolean isOfRow(ClientException.Rejected refused) {
    return refused.isInvalidArgument()
        ? !refused.errorName().equals("USER_EMPTY") && !refused.errorName().equals("LOGIN_FAILED")
        : ServerErrors.isTooLarge(refused);
  }
}
