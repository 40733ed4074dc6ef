package io.concordkv.bench;

import org.HdrHistogram.Histogram;

/// Counts answers during a measurement. Owned by the loop of the [ClientChannels].
final class AnswerCounter {
  private static final long MAX_NANOS = 60_000_000_000L;

  private final Histogram nanos = new Histogram(MAX_NANOS, 3);
  private boolean counting;
  private long answers;
  private long errors;
  private String lastError = "";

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

  void count(boolean on) {
    counting = on;
  }

  Histogram nanos() {
    return nanos;
  }

  /// All answers, also those of the warm-up.
  long answers() {
    return answers;
  }

  long errors() {
    return errors;
  }

  String lastError() {
    return lastError;
  }
}
