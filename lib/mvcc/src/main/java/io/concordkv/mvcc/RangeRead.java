package io.concordkv.mvcc;

/// A range read at a fixed revision. Unless it is [#resident()], it holds a view of the engine, so
/// run or close it soon.
public interface RangeRead extends AutoCloseable {
  /// Whether the whole response is in memory. If not, [#run()] may wait for the disk: call it on a
  /// worker and pass the result to [MvccStore#remember].
  boolean resident();

  /// Whether it may take long, so that it should not delay reads of single keys.
  default boolean scans() {
    return false;
  }

  /// Does a part of the work of [#run()] in advance, and returns whether more is left. After a
  /// failure, close the reading.
  default boolean step() {
    return false;
  }

  /// Reads the pairs and closes the reading.
  Result.Ranged run();

  @Override
  void close();
}
