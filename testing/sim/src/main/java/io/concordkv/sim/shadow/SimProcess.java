package io.concordkv.sim.shadow;

import io.concordkv.base.ConcordException;
import io.concordkv.shadow.ShadowHost;
import io.concordkv.shadow.ShadowObstacle;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/// A replicator or a command, with simulated threads and an unreliable network.
final class SimProcess implements ShadowHost {
  final SimEnv env;
  private final Simulation simulation;
  private final RandomGenerator random;
  private final Consumer<String> story;
  private SimTask current = new SimTask();

  /// The machines that it cannot reach.
  final Set<String> cut = new TreeSet<>();

  /// A call has failed, and may still take effect.
  static final class NoResponse extends RuntimeException {
    NoResponse(String from) {
      super("no response from " + from, null, false, false);
    }
  }

  private final class SimTask implements Task {
    private boolean interrupted;
    private boolean ended;

    @Override
    public boolean join(Duration timeout) throws InterruptedException {
      return await(() -> ended, timeout);
    }

    @Override
    public void interrupt() {
      env.loop().post(() -> interrupted = true);
    }
  }

  SimProcess(Simulation simulation, String name, Consumer<String> story) {
    this.simulation = simulation;
    this.story = story;
    env = simulation.env(name);
    random = env.random("process");
  }

  boolean await(BooleanSupplier done, Duration timeout) throws InterruptedException {
    var task = current;
    var over = new AtomicBoolean();
    var timer = env.loop().after(timeout, () -> over.set(true));
    // A frozen or dead process has no events of its own, so its threads do not continue.
    env.loop()
        .postAndHelp(
            () -> {},
            () ->
                env.alive()
                    && simulation.lastRan().equals(env.node())
                    && (over.get() || task.interrupted || done.getAsBoolean()));
    timer.cancel();
    current = task;
    if (takeInterrupt()) {
      throw new InterruptedException();
    }
    return done.getAsBoolean();
  }

  /// Sends a request to `machine`, where `serve` may complete it. A few messages are lost or late.
  <T> T call(String machine, Duration timeout, Consumer<CompletableFuture<T>> serve) {
    var response = new CompletableFuture<T>();
    var arrived = new AtomicBoolean();
    var back = delay();
    var _ = response.whenComplete((_, _) -> env.loop().after(back, () -> arrived.set(true)));
    if (env.alive() && !cut.contains(machine)) {
      simulation.world().after(delay(), () -> serve.accept(response));
    }
    try {
      if (!await(arrived::get, timeout)) {
        throw new NoResponse(machine);
      }
    } catch (InterruptedException stopped) {
      current.interrupted = true;
      throw new CancellationException();
    }
    if (response.isCompletedExceptionally()) {
      throw (RuntimeException) response.exceptionNow();
    }
    return response.resultNow();
  }

  private Duration delay() {
    return Duration.ofMillis(1 + random.nextInt(random.nextInt(2000) == 0 ? 4000 : 15));
  }

  @Override
  public long nanos() {
    return env.clock().nanos();
  }

  @Override
  public Instant wall() {
    return env.clock().wall();
  }

  @Override
  public String name() {
    return env.node();
  }

  @Override
  public RandomGenerator random() {
    return random;
  }

  @Override
  public void log(String line) {
    story.accept(name() + ": " + line);
  }

  @Override
  public String describe(RuntimeException failure) {
    return switch (failure) {
      case NoResponse _, ShadowObstacle _, ConcordException _, CancellationException _ ->
          String.valueOf(failure.getMessage());
      default -> throw new Violation("shadow.crash", failure.toString(), failure);
    };
  }

  @Override
  public void sleep(Duration duration) throws InterruptedException {
    var _ = await(() -> false, duration);
  }

  @Override
  public Task start(String name, Runnable body) {
    var task = new SimTask();
    simulation
        .threads()
        .start(
            env,
            () -> {
              current = task;
              body.run();
              env.loop().post(() -> task.ended = true);
            });
    return task;
  }

  @Override
  public Task currentTask() {
    return current;
  }

  @Override
  public boolean takeInterrupt() {
    boolean interrupted = current.interrupted;
    current.interrupted = false;
    return interrupted;
  }

  @Override
  public Mutex newMutex() {
    return new Mutex() {
      private boolean held;

      @Override
      public void lock() throws InterruptedException {
        var _ = await(() -> !held, Duration.ofDays(1));
        held = true;
      }

      @Override
      public void unlock() {
        env.loop().post(() -> held = false);
      }
    };
  }

  @Override
  public <T, R> List<R> map(List<T> items, Function<T, R> call) throws InterruptedException {
    var results = new HashMap<T, R>();
    for (var task :
        items.stream()
            .map(item -> start("call", () -> results.put(item, call.apply(item))))
            .toList()) {
      var _ = task.join(Duration.ofDays(1));
    }
    return items.stream().map(results::get).toList();
  }
}
