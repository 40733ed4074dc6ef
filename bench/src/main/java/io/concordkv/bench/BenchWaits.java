package io.concordkv.bench;

/// Waits in a benchmark, whose threads are never interrupted.
public final class BenchWaits {
  /// A call that blocks.
  public interface Wait {
    void run() throws InterruptedException;
  }

  private BenchWaits() {}

  public static void await(Wait wait) {
    try {
      wait.run();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
