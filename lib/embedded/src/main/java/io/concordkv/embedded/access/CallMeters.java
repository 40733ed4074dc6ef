package io.concordkv.embedded.access;

import io.concordkv.base.env.Clock;
import io.concordkv.storage.engine.OperationMetrics;
import java.util.List;

/// The meters of the calls of a store.
///
/// @param get reads of one key
/// @param getAll reads of several keys
/// @param scan the creation of cursors, without the reads from them
/// @param write writes without a transaction, up to the reply
/// @param commit commits of transactions, up to the reply
public record CallMeters(
    CallMeter get, CallMeter getAll, CallMeter scan, CallMeter write, CallMeter commit) {
  public static CallMeters of(Clock clock) {
    return new CallMeters(
        new CallMeter("get", clock),
        new CallMeter("getAll", clock),
        new CallMeter("scan", clock),
        new CallMeter("write", clock),
        new CallMeter("commit", clock));
  }

  /// @param stalls the stalls of all writes
  public List<OperationMetrics> metrics(OperationMetrics stalls) {
    return List.of(
        get.metrics(), getAll.metrics(), scan.metrics(), write.metrics(), commit.metrics(), stalls);
  }
}
