package io.concordkv.storage.engine;

/// The write volume of an engine since it was opened.
///
/// @param bytes keys and values of all batches
/// @param flushedBytes the size of the files that first received them
/// @param rewrittenBytes the size of the files of later merges
/// @param delays the delays that writers were told to wait ([Engine#writeDelayNanos()]), one for
///   each batch with a delay
public record WriteWork(
    long bytes, long flushedBytes, long rewrittenBytes, OperationMetrics delays) {
  /// The value of an engine without these counters.
  public static final WriteWork UNKNOWN = new WriteWork(0, 0, 0, new Latencies().metrics("delay"));

  /// The number of bytes written to files for each byte in a batch; 0 without batches.
  public double amplification() {
    return bytes == 0 ? 0 : (double) (flushedBytes + rewrittenBytes) / bytes;
  }
}
