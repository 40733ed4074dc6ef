package io.concordkv.base.env;

/// A task scheduled for a later time.
public interface Timer {
  /// Prevents the task from running. Called on the loop; has no effect after the task ran.
  void cancel();
}
