package io.concordkv.edge.arrival;

/// Lets one thread at a time decode large HTTP/2 headers.
///
/// Netty decodes a header block in one step, and cannot wait for a reservation. The budget has room
/// for one such block, however many threads serve connections.
public final class LargeHeaders {
  /// A byte of HPACK can repeat a field of 4 KiB. So more fields are large, even in one frame.
  public static final int MANY_FIELDS = 64;

  private static final Object LOCK = new Object();

  private LargeHeaders() {}

  /// Runs `task`, which must not wait for another thread.
  public static void decode(Runnable task) {
    synchronized (LOCK) {
      task.run();
    }
  }

  static boolean isDecoding() {
    return Thread.holdsLock(LOCK);
  }
}
