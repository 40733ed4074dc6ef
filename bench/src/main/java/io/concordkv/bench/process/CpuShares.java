package io.concordkv.bench.process;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/// Limits each of some child processes to a share of a core, so that a small machine can show how a
/// cluster grows. It reads their CPU clocks, and stops and continues them. It needs Linux, but no
/// privileges. This class is internal.
public final class CpuShares implements AutoCloseable {
  private static final long PERIOD_NANOS = 4_000_000;

  /// The CPU time that an idle process can save up.
  private static final long MAX_CREDIT_NANOS = 10_000_000;

  private static final int SIGCONT = 18;
  private static final int SIGSTOP = 19;

  /// The signature of both `kill` and `clock_gettime`.
  @SuppressWarnings("restricted")
  private static final MethodHandle FUNCTION =
      Linker.nativeLinker().downcallHandle(FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG));

  private static final MemorySegment KILL = function("kill");
  private static final MemorySegment CLOCK = function("clock_gettime");

  private final List<Limited> processes;
  private final Thread limiter;
  private final Thread atExit = new Thread(this::end);
  private volatile boolean closed;

  private static final class Limited {
    final ProcessHandle process;
    final MemorySegment time = Arena.ofAuto().allocate(JAVA_LONG, 2);
    long usedNanos;
    long creditNanos;
    boolean stopped;

    Limited(long id) {
      process =
          ProcessHandle.current()
              .children()
              .filter(child -> child.pid() == id)
              .findFirst()
              .orElseThrow(() -> new IllegalArgumentException(id + " is no child of this process"));
      usedNanos = cpuNanos();
    }

    /// The id of the clock is that of `clock_getcpuclockid`.
    long cpuNanos() {
      call(CLOCK, (~(int) process.pid() << 3) | 2, time.address());
      return time.getAtIndex(JAVA_LONG, 0) * 1_000_000_000 + time.getAtIndex(JAVA_LONG, 1);
    }

    void grant(long nanos) {
      long before = usedNanos;
      usedNanos = cpuNanos();
      creditNanos = Math.min(MAX_CREDIT_NANOS, creditNanos + nanos - (usedNanos - before));
      setStopped(creditNanos < 0);
    }

    /// The id of an ended process may belong to another one by now.
    void setStopped(boolean stop) {
      if (stop != stopped && process.isAlive()) {
        stopped = stop;
        call(KILL, (int) process.pid(), stop ? SIGSTOP : SIGCONT);
      }
    }
  }

  /// @param share the part of a core for each process
  public CpuShares(List<Long> children, double share) {
    processes = children.stream().map(Limited::new).toList();
    limiter = Thread.ofPlatform().name("CPU shares").start(() -> limit(share));
    Runtime.getRuntime().addShutdownHook(atExit);
  }

  private void limit(double share) {
    for (long last = System.nanoTime(); !closed; ) {
      LockSupport.parkNanos(PERIOD_NANOS);
      long now = System.nanoTime();
      long granted = (long) (share * (now - last));
      processes.forEach(each -> each.grant(granted));
      last = now;
    }
    processes.forEach(each -> each.setStopped(false));
  }

  private static MemorySegment function(String name) {
    return Linker.nativeLinker().defaultLookup().findOrThrow(name);
  }

  /// A call fails only for a process that has ended, which its load then reports.
  private static void call(MemorySegment function, int first, long second) {
    try {
      int _ = (int) FUNCTION.invokeExact(function, first, second);
    } catch (Throwable failure) {
      throw new AssertionError("a C function does not throw", failure);
    }
  }

  private void end() {
    closed = true;
    try {
      limiter.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /// Lets all processes run without a limit.
  @Override
  public void close() {
    end();
    Runtime.getRuntime().removeShutdownHook(atExit);
  }
}
