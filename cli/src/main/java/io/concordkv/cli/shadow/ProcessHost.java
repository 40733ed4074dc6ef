package io.concordkv.cli.shadow;

import io.concordkv.base.ErrorCode;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.source.ConcurrentCalls;
import io.concordkv.cli.source.MigrationLog;
import io.concordkv.client.ClientException;
import io.concordkv.member.outcome.ServerErrors;
import io.concordkv.member.print.ShownText;
import io.concordkv.shadow.ShadowHost;
import io.concordkv.shadow.ShadowObstacle;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/// The clocks and threads of this process.
record ProcessHost(MigrationLog lines) implements ShadowHost {
  private record ThreadTask(Thread thread) implements Task {
    @Override
    public boolean join(Duration timeout) throws InterruptedException {
      return thread.join(timeout);
    }

    @Override
    public void interrupt() {
      thread.interrupt();
    }
  }

  private record Permit(Semaphore free) implements Mutex {
    @Override
    public void lock() throws InterruptedException {
      free.acquire();
    }

    @Override
    public void unlock() {
      free.release();
    }
  }

  @Override
  public long nanos() {
    return System.nanoTime();
  }

  @Override
  public Instant wall() {
    return Instant.now();
  }

  @Override
  public String name() {
    var pid = " (process " + ProcessHandle.current().pid() + ")";
    try {
      return InetAddress.getLocalHost().getHostName() + pid;
    } catch (UnknownHostException unnamed) {
      return "a machine without a name" + pid;
    }
  }

  @Override
  public RandomGenerator random() {
    return new SecureRandom();
  }

  @Override
  public void log(String line) {
    lines.line(ShownText.of(line));
  }

  @Override
  public String describe(RuntimeException failure) {
    return explain(failure);
  }

  static String explain(Throwable failure) {
    if (failure instanceof ClientException.Rejected rejected) {
      var text = rejected.endpoint() + ": " + rejected.getLocalizedMessage();
      if (ShadowKeyspace.isAboutLogin(rejected)) {
        return text + ". Start the replicator with the current credentials of root in both stores";
      } else if (ServerErrors.is(rejected, ErrorCode.NO_SPACE)) {
        return text
            + ". The keyspace is full: raise its quota, and run `concord alarm disarm` there";
      }
      return ServerErrors.isTooLarge(rejected)
          ? text + ". Give ConcordKV the --max-request-bytes of etcd"
          : text;
    }
    if (failure instanceof UncheckedIOException) {
      return failure.getMessage() + ". Choose another --work-dir";
    }
    return failure instanceof ClientException
            || failure instanceof ShadowObstacle
            || failure instanceof CommandFailure
        ? String.valueOf(failure.getMessage())
        : failure.toString();
  }

  @Override
  public void sleep(Duration duration) throws InterruptedException {
    Thread.sleep(duration);
  }

  @Override
  public Task start(String name, Runnable body) {
    return new ThreadTask(Thread.ofPlatform().daemon().name(name).start(body));
  }

  @Override
  public Task currentTask() {
    return new ThreadTask(Thread.currentThread());
  }

  @Override
  public boolean takeInterrupt() {
    return Thread.interrupted();
  }

  @Override
  public Mutex newMutex() {
    return new Permit(new Semaphore(1, true));
  }

  @Override
  public <T, R> List<R> map(List<T> items, Function<T, R> call) throws InterruptedException {
    var results = new ConcurrentHashMap<T, R>();
    ConcurrentCalls.forEach(items, item -> results.put(item, call.apply(item)));
    return items.stream().map(results::get).toList();
  }
}
