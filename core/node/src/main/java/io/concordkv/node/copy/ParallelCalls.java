package io.concordkv.node.copy;

import io.concordkv.backup.journal.Completion;
import io.concordkv.node.api.FanOut;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/// Makes one call per item in parallel.
///
/// @deprecated use [FanOut]
@Deprecated
@SuppressWarnings("UnusedTypeParameter") // they are released
public final class ParallelCalls<T, R> {
  private ParallelCalls() {}

  /// As [FanOut#all].
  public static <T, R> void all(
      List<T> items, BiConsumer<T, Completion<R>> call, Completion<Map<T, R>> reply) {
    FanOut.all(items, call, reply);
  }

  /// As [FanOut#some].
  public static <T, R> void some(
      List<T> items, BiConsumer<T, Completion<R>> call, Completion<Map<T, R>> reply) {
    FanOut.some(items, call, reply);
  }
}
