package io.concordkv.stress;

import static org.jetbrains.lincheck.datastructures.ManagedStrategyGuaranteeKt.forClasses;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jetbrains.kotlinx.lincheck.Actor;
import org.jetbrains.kotlinx.lincheck.execution.ExecutionScenario;
import org.jetbrains.lincheck.datastructures.ModelCheckingOptions;
import org.jetbrains.lincheck.datastructures.Operation;
import org.jetbrains.lincheck.datastructures.StressOptions;
import org.jspecify.annotations.Nullable;

/// Runs concurrent scenarios with Lincheck: a few in every build, more with `make stress`.
///
/// Lincheck (Koval et al., CAV 2023) runs a few calls on a few threads with many interleavings. It
/// fails if no sequential order of the calls explains their results. It has two modes. Model
/// checking chooses the running thread at each access to shared memory: it finds errors that depend
/// on a single thread switch, and reproduces them. Stress testing leaves the scheduling to the
/// machine: it finds errors that the processor and the compiler cause.
public final class Stress {
  /// A run that takes longer counts as hanging. The first one instruments all classes that it
  /// loads, which took more than Lincheck's 30 seconds on a busy machine.
  private static final long HANGING_MILLIS = 300_000;

  private static final int TIMES = Math.max(1, Integer.getInteger("stress.times", 1));
  private static final int STRESSED_RUNS = 100;
  private static final int CHECKED_RUNS = 10;
  private static final int SCENARIO_RUNS = 20;

  /// Loop iterations after which Lincheck assumes that a thread waits for others. Its default is
  /// 10. With that value, a scenario with a longer loop before it starts its threads would end
  /// there and pass.
  private static final int WAITING_TURNS = 100;

  private static final int ENDLESS_TURNS = 100_000;

  /// Classes with methods that count as one step, because Lincheck cannot follow their memory
  /// accesses.
  private static final String[] WHOLE = {
    "io.concordkv.storage.engine.memtable.Arena", "io.concordkv.storage.engine.skiplist.OffHeap"
  };

  /// Immutable classes, in which a thread switch has no effect.
  private static final String[] UNSHARED = {
    "io.concordkv.base.Bytes",
    "io.concordkv.base.codec.ByteReader",
    "io.concordkv.base.codec.ByteWriter",
    "io.concordkv.storage.engine.memory.KeyPrefix",
    "io.concordkv.storage.engine.lsm.table.BloomFilter"
  };

  /// See [#shared].
  @SuppressWarnings("unused")
  private static volatile @Nullable Object shared;

  private Stress() {}

  /// Marks `object` as shared between threads. Lincheck does not inspect the variables that a
  /// lambda captures, and never switches threads at accesses to apparently unshared objects.
  public static <T> T shared(T object) {
    shared = object;
    return object;
  }

  /// Stress tests `type` with `scenarios`. A scenario has the initial calls and then the calls of
  /// each thread: `put 1, put 2 | delete 1 | get 1, get 2`. Fails if the results differ from those
  /// of `model` in every order.
  public static void stressTest(Class<?> type, Class<?> model, String... scenarios) {
    var options =
        new StressOptions()
            .iterations(4 * (TIMES - 1))
            .invocationsPerIteration(STRESSED_RUNS)
            .threads(3)
            .actorsPerThread(3)
            .actorsBefore(3)
            .actorsAfter(1)
            .sequentialSpecification(model);
    for (int i = 0; i < TIMES; i++) {
      for (var calls : scenarios) {
        options.addCustomScenario(scenario(type, calls));
      }
    }
    options.check(type);
  }

  /// Model checks `type` with `scenarios`. Runs only with `make stress`, because it is slow.
  public static void modelCheck(Class<?> type, Class<?> model, String... scenarios) {
    if (TIMES == 1) {
      return;
    }
    var options =
        modelChecking()
            .iterations(TIMES - 1)
            .invocationsPerIteration(CHECKED_RUNS * TIMES)
            .threads(2)
            .actorsPerThread(2)
            .actorsBefore(2)
            .actorsAfter(1)
            .sequentialSpecification(model);
    for (var calls : scenarios) {
      options.addCustomScenario(scenario(type, calls));
    }
    options.check(type);
  }

  /// Model checks `scenario`, which starts threads and waits for them. Fails if it throws or
  /// deadlocks.
  ///
  /// @param whole classes outside of the test: each of their calls is one step. Include classes
  ///   that read bytes as numbers or access files, which Lincheck cannot follow
  public static void modelCheck(Runnable scenario, Class<?>... whole) {
    Scenario.body = scenario;
    var names = Arrays.stream(whole).map(Class::getName).toArray(String[]::new);
    modelChecking()
        .addGuarantee(forClasses(names).allMethods().treatAsAtomic())
        .iterations(0)
        .invocationsPerIteration(SCENARIO_RUNS * TIMES)
        .sequentialSpecification(Success.class)
        .addCustomScenario(scenario(Scenario.class, "| run"))
        .check(Scenario.class);
  }

  /// Wraps a scenario as a method, because Lincheck accepts options only for such tests.
  public static final class Scenario {
    private static volatile Runnable body = () -> {};

    @Operation
    public void run() {
      body.run();
    }
  }

  /// The expected result of a scenario.
  public static final class Success {
    public void run() {}
  }

  private static ModelCheckingOptions modelChecking() {
    return new ModelCheckingOptions()
        .invocationTimeout$lincheck(HANGING_MILLIS)
        .loopIterationsBeforeThreadSwitch(WAITING_TURNS)
        .loopBound(ENDLESS_TURNS)
        .addGuarantee(forClasses(WHOLE).allMethods().treatAsAtomic())
        .addGuarantee(forClasses(UNSHARED).allMethods().ignore());
  }

  /// Runs `parts` concurrently, the first one on this thread, and waits for all. Rethrows a
  /// failure.
  public static void together(Runnable... parts) {
    var failed = new AtomicReference<@Nullable Throwable>();
    var threads = new ArrayList<Thread>();
    for (int i = 1; i < parts.length; i++) {
      var part = parts[i];
      threads.add(new Thread(() -> run(part, failed)));
    }
    threads.forEach(Thread::start);
    run(parts[0], failed);
    for (var thread : threads) {
      try {
        thread.join();
      } catch (InterruptedException unasked) {
        throw new AssertionError(unasked);
      }
    }
    var why = failed.get();
    if (why != null) {
      throw new AssertionError(why);
    }
  }

  private static void run(Runnable part, AtomicReference<@Nullable Throwable> failed) {
    try {
      part.run();
    } catch (Throwable why) {
      failed.set(why);
    }
  }

  private static ExecutionScenario scenario(Class<?> type, String text) {
    var parts = Arrays.stream(text.split("\\|")).map(part -> calls(type, part)).toList();
    return new ExecutionScenario(
        parts.getFirst(), parts.subList(1, parts.size()), new ArrayList<>(), null);
  }

  private static List<Actor> calls(Class<?> type, String part) {
    var calls = new ArrayList<Actor>();
    for (var call : part.strip().split(",\\s*")) {
      if (!call.isEmpty()) {
        var words = call.strip().split(" ");
        var name = words[0];
        var method =
            Arrays.stream(type.getMethods())
                .filter(each -> each.getName().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("no call " + name));
        var arguments = Arrays.stream(words).skip(1).map(Integer::valueOf).toList();
        calls.add(new Actor(method, new ArrayList<Object>(arguments)));
      }
    }
    return calls;
  }
}
