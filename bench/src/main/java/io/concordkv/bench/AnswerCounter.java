package io.concordkv.bench;

import io.grpc.Status;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/// Counts responses during a measurement. Owned by the loop of the [ClientChannels].
public final class AnswerCounter {
  private static final long MAX_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final Histogram nanos = new Histogram(MAX_NANOS, 3);
  private boolean counting;
  private long answers;
  private long errors;
  private String lastError = "";

  void ended(Status status, long sinceNanos) {
    if (status.isOk()) {
      answered(sinceNanos);
    } else {
      failed(status.toString());
    }
  }

  void answered(long sinceNanos) {
    answers++;
    if (counting) {
      nanos.recordValue(Math.min(System.nanoTime() - sinceNanos, MAX_NANOS));
    }
  }

  void failed(String error) {
    errors++;
    lastError = error;
  }

  /// Forgets the latencies and the errors.
  public void reset() {
    nanos.reset();
    errors = 0;
  }

  public void count(boolean on) {
    counting = on;
  }

  public Histogram nanos() {
    return nanos;
  }

  /// All responses, also those of the warm-up.
  public long answers() {
    return answers;
  }

  public long errors() {
    return errors;
  }

  public String lastError() {
    return lastError;
  }
}
