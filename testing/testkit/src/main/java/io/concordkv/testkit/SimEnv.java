package io.concordkv.testkit;

import io.concordkv.base.budget.FileBudget;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.env.Clock;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.env.Scheduler;
import io.concordkv.base.env.Timer;
import io.concordkv.base.env.Workers;
import io.concordkv.base.metrics.Measure;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/// The environment of a simulated node during one life, from its start to its crash.
///
/// For each seed, a quarter of all fault sites is active. An active site fires every fourth time on
/// average (the numbers of FoundationDB). Half of all [limits][Env#limit] are small.
public final class SimEnv implements Env {
  private static final long MAX_START_NANOS = Duration.ofHours(1).toNanos();

  private FileBudget fileBudget = FileBudget.unlimited();
  private MemoryBudget memory = MemoryBudget.unlimited();
  private final Simulation simulation;
  private final String node;
  private final String life;
  private final Consumer<Throwable> fatal;
  private final FileSystem stored;
  private final FileSystem files;
  private final SimLoop loop;
  private final SimWorkers workers;
  private final long startNanos;
  private final SimClock machineClock;
  private final TreeMap<String, SplittableRandom> streams = new TreeMap<>();
  private final HashMap<String, RandomGenerator> sites = new HashMap<>();
  private boolean alive = true;
  private String awaited = "";
  private Runnable atMark = () -> {};

  private final Scheduler guarded =
      new Scheduler() {
        @Override
        public void post(Runnable task) {
          loop.post(() -> guard(task));
        }

        @Override
        public void postAndHelp(Runnable task, BooleanSupplier done) {
          post(task);
          simulation.await(SimEnv.this, done);
        }

        @Override
        public Timer after(Duration delay, Runnable task) {
          long due = simulation.nanos() + machineClock.worldNanos(delay);
          return loop.at(due, SimLoop.Kind.TIMER, () -> guard(task));
        }
      };

  private final Clock clock =
      new Clock() {
        @Override
        public long nanos() {
          return startNanos + machineClock.nanos();
        }

        @Override
        public Instant wall() {
          return machineClock.wall();
        }
      };

  SimEnv(
      Simulation simulation,
      String node,
      int incarnation,
      SimDisk disk,
      Consumer<Throwable> fatal) {
    this.simulation = simulation;
    this.node = node;
    this.life = node + "#" + incarnation;
    this.fatal = fatal;
    startNanos = Long.remainderUnsigned(simulation.derive(life + "/clock"), MAX_START_NANOS);
    machineClock = simulation.clock(node);
    loop = simulation.newLoop(node);
    workers = new SimWorkers(simulation, this, simulation.random(life + "/workers"));
    var encryption = simulation.random(life + "/random/encryption");
    stored = new SimFileSystem(disk, this);
    files = simulation.readable(stored, encryption);
    disk.startLife();
  }

  public String node() {
    return node;
  }

  @Override
  public Clock clock() {
    return clock;
  }

  @Override
  public Scheduler loop() {
    return guarded;
  }

  @Override
  public Workers workers() {
    return workers;
  }

  @Override
  public FileSystem files() {
    return files;
  }

  /// Gives this environment the budget of a heap of `heapBytes`. Without it, memory is unlimited.
  public void limitMemory(long heapBytes) {
    memory = MemoryBudget.ofHeap(heapBytes);
  }

  /// Gives this environment the budget of a process with `processFiles` open files.
  public void limitFiles(int processFiles) {
    fileBudget = FileBudget.of(processFiles);
  }

  @Override
  public FileBudget fileBudget() {
    return fileBudget;
  }

  @Override
  public MemoryBudget memory() {
    return memory;
  }

  @Override
  public RandomGenerator random(String name) {
    return stream(name);
  }

  /// The files as they are on the disk, encrypted or not.
  public FileSystem storedFiles() {
    return stored;
  }

  private SplittableRandom stream(String name) {
    return streams.computeIfAbsent(name, key -> simulation.random(life + "/random/" + key));
  }

  @Override
  public byte[] entropy(int bytes) {
    var drawn = new byte[bytes];
    stream("entropy").nextBytes(drawn);
    return drawn;
  }

  @Override
  public boolean fault(String site) {
    if (!simulation.faultSites()) {
      return false;
    }
    boolean fires = sites.computeIfAbsent(site, this::site).nextInt(4) == 0;
    if (fires) {
      simulation.reached("fault/" + site);
    }
    return fires;
  }

  /// The random numbers of a fault site. A site that is inactive under this seed never fires.
  private RandomGenerator site(String name) {
    boolean live = (simulation.derive("fault/" + name) & 3) == 0;
    return live ? simulation.random(life + "/random/fault/" + name) : () -> -1L;
  }

  @Override
  public int limit(String name, int normal, int small) {
    long drawn = simulation.derive("limit/" + name);
    return simulation.faultSites() && drawn < 0 ? 1 + Math.floorMod(drawn, small) : normal;
  }

  @Override
  public void measure(Measure measure, String label, long value) {}

  @Override
  public void reached(String mark) {
    simulation.reached(mark);
    if (mark.equals(awaited)) {
      forgetMark();
      atMark.run();
    }
  }

  /// Runs `task` when the node next reports `mark`, in the middle of its current task. Only one
  /// mark is observed at a time.
  public void atMark(String mark, Runnable task) {
    awaited = mark;
    atMark = task;
  }

  /// Cancels [#atMark].
  public void forgetMark() {
    awaited = "";
  }

  /// Whether the node still runs.
  public boolean alive() {
    return alive;
  }

  /// Ends the process at once. Its writes remain in the page cache.
  public void kill() {
    if (alive) {
      alive = false;
      simulation.remove(loop);
      workers.kill();
    }
  }

  /// Pauses the process for `duration`, as SIGSTOP or a long garbage collection would. Its clock
  /// continues.
  public void pause(Duration duration) {
    long until = simulation.nanos() + duration.toNanos();
    loop.pauseUntil(until);
    workers.pauseUntil(until);
  }

  /// Ends a [#pause] early.
  public void resume() {
    loop.resume();
    workers.resume();
  }

  /// Pauses the node for `duration`, starting at the `count`-th event of the node's loop from here.
  /// So a pause can happen between any two steps, even at the same instant.
  public void pauseAtEvent(int count, Duration duration) {
    loop.atEvent(count, () -> pause(duration));
  }

  /// Makes every later task and work of this life take `nanos` longer.
  public void slow(long nanos) {
    loop.slow(nanos);
    workers.slow(nanos);
  }

  /// Makes every later work take up to `nanos` longer, as with a slow disk.
  public void slowWork(long nanos) {
    workers.slow(nanos);
  }

  /// Pauses the log lane of the workers for `duration`, as a slow sync would. The node continues.
  public void stallLog(Duration duration) {
    workers.stallLog(simulation.nanos() + duration.toNanos());
  }

  /// Pauses all lanes of the workers for `duration`, as a disk that hangs would. The node
  /// continues.
  public void stallDisk(Duration duration) {
    workers.pauseUntil(simulation.nanos() + duration.toNanos());
  }

  /// Pauses flushes and compactions for `duration`.
  public void stallBackground(Duration duration) {
    workers.stallBackground(simulation.nanos() + duration.toNanos());
  }

  /// Makes each later write of the log take `duration` longer.
  public void slowLog(Duration duration) {
    workers.slowLog(duration.toNanos());
  }

  /// Runs a task of the node. A throwable ends the node.
  void guard(Runnable task) {
    try {
      task.run();
    } catch (PowerCut _) {
      kill();
    } catch (Throwable escaped) {
      kill();
      fatal.accept(escaped);
    }
  }

  /// Delivers the result of a worker on the loop at the time `nanos`.
  void result(long nanos, Runnable task) {
    loop.at(nanos, SimLoop.Kind.RESULT, () -> guard(task));
  }

  boolean isHome(Scheduler scheduler) {
    return scheduler.equals(guarded);
  }
}
