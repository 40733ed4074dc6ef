package io.concordkv.sim.transaction;

import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// A transaction as its client saw it. A single read or write is a transaction, too.
///
/// @param number identifies the transaction; positive
/// @param calledNanos time of the first request
/// @param answeredNanos time of the last response; [#NEVER] without one
/// @param reads the transaction that wrote the returned value of each key, or 0 if the key had no
///   value. The map is empty if the transaction did not commit: its reads may then be of different
///   times
/// @param writes the keys to write
public record ObservedTransaction(
    long number,
    long calledNanos,
    long answeredNanos,
    Outcome outcome,
    SortedMap<ShardKey, Long> reads,
    SortedSet<ShardKey> writes) {
  public static final long NEVER = Long.MAX_VALUE;

  /// What the client knows of the outcome.
  public enum Outcome {
    COMMITTED,
    /// Nothing was written, and nothing ever will be.
    FAILED,
    UNKNOWN
  }

  public ObservedTransaction {
    reads = Collections.unmodifiableSortedMap(new TreeMap<>(reads));
    writes = Collections.unmodifiableSortedSet(new TreeSet<>(writes));
  }

  public static ObservedTransaction of(
      long number,
      long calledNanos,
      long answeredNanos,
      Outcome outcome,
      Map<ShardKey, Long> reads,
      Set<ShardKey> writes) {
    return new ObservedTransaction(
        number, calledNanos, answeredNanos, outcome, new TreeMap<>(reads), new TreeSet<>(writes));
  }
}
