package io.concordkv.base.real;

import java.io.IOException;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/// File channels that an interrupt does not close.
///
/// An interrupt closes a `FileChannel` for all threads. That releases its locks and hides the
/// result of a sync, which must never be repeated. An `AsynchronousFileChannel` ignores interrupts.
/// On Unix it makes the same system calls, as tasks of its executor. The executor here runs them in
/// the calling thread, so each operation is complete when its method returns.
final class RealChannels {
  private static final ExecutorService CALLER = new CallingThread();

  private RealChannels() {}

  static AsynchronousFileChannel open(Path file, Set<? extends OpenOption> options)
      throws IOException {
    return AsynchronousFileChannel.open(file, options, CALLER);
  }

  /// The number of bytes that a read or a write of such a channel has transferred.
  static int bytesOf(Future<Integer> transfer) throws IOException {
    if (transfer.state() == Future.State.FAILED
        && transfer.exceptionNow() instanceof IOException failed) {
      throw failed;
    }
    return transfer.resultNow();
  }

  private static final class CallingThread extends AbstractExecutorService {
    @Override
    public void execute(Runnable task) {
      task.run();
    }

    @Override
    public void shutdown() {}

    @Override
    public List<Runnable> shutdownNow() {
      return List.of();
    }

    @Override
    public boolean isShutdown() {
      return false;
    }

    @Override
    public boolean isTerminated() {
      return false;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
      return false;
    }
  }
}
