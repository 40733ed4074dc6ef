package io.concordkv.sim.chaos;

import java.io.IOException;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/// Simulated network link from one node to another, with delay, limited bandwidth and
/// interruptions. All connections that the first node opens to the second share one link. A closed
/// link holds data back, as TCP holds unacknowledged packets. No data is lost within a connection,
/// because TCP would not lose it either.
///
/// Thread-safe.
final class PeerLink {
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private boolean closed;
  private long delayMillis;
  private long bytesPerSecond = Long.MAX_VALUE;
  private long resets;

  void close(boolean isClosed) {
    change(() -> closed = isClosed);
  }

  /// Breaks all open connections.
  void reset() {
    change(() -> resets++);
    for (var socket : List.copyOf(sockets)) {
      try {
        socket.close();
      } catch (IOException gone) {
        // The socket is already closed.
      }
    }
  }

  void opened(Socket socket) {
    sockets.add(socket);
  }

  void closed(Socket socket) {
    sockets.remove(socket);
  }

  void slow(long millis) {
    change(() -> delayMillis = millis);
  }

  void narrow(long bytes) {
    change(() -> bytesPerSecond = bytes);
  }

  void heal() {
    change(() -> {
      closed = false;
      delayMillis = 0;
      bytesPerSecond = Long.MAX_VALUE;
    });
  }

  long resets() {
    lock.lock();
    try {
      return resets;
    } finally {
      lock.unlock();
    }
  }

  /// Waits until the link lets `bytes` bytes pass. `resetsThen` is the number of resets at the time
  /// of the connection.
  ///
  /// @return false if the connection must be broken
  boolean pass(int bytes, long resetsThen) throws InterruptedException {
    lock.lock();
    try {
      long nanos = delayMillis * 1_000_000;
      if (bytesPerSecond != Long.MAX_VALUE) {
        nanos += bytes * 1_000_000_000L / bytesPerSecond;
      }
      while (resets == resetsThen && (closed || nanos > 0)) {
        if (closed) {
          changed.await();
        } else {
          nanos = changed.awaitNanos(nanos);
        }
      }
      return resets == resetsThen;
    } finally {
      lock.unlock();
    }
  }

  private void change(Runnable change) {
    lock.lock();
    try {
      change.run();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }
}
