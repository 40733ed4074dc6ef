package io.concordkv.tls.context;

import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// The threads for the expensive steps of handshakes: signatures, checks of chains, name lookups. A
/// connection has at most one step here at a time.
///
/// They have at most half of the processors, so that a flood of handshakes leaves room for
/// requests.
final class HandshakeThreads {
  private static final int THREADS = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
  private static final int IDLE_SECONDS = 10;

  static final Executor THREAD_POOL = pool();

  private HandshakeThreads() {}

  private static Executor pool() {
    var pool =
        new ThreadPoolExecutor(
            THREADS,
            THREADS,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            new DefaultThreadFactory("concord-tls", true));
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }
}
