package io.concordkv.sim.engine;

import io.concordkv.sim.violation.Violation;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Runs one seed on a simulated machine, logs its events and reports the result.
public final class MachineRun {
  private final long seed;
  private final Consumer<String> log;
  private final SimMachine machine;
  private int batches;
  private int losses;

  /// @param kind of the tested store, as in the names of checks
  /// @param log receives each event as a line
  public MachineRun(String kind, long seed, boolean faultSites, Consumer<String> log) {
    this.seed = seed;
    this.log = log;
    machine = new SimMachine(kind, seed, faultSites, this::log);
  }

  public SimMachine machine() {
    return machine;
  }

  /// Logs an event with the virtual time in seconds.
  public void log(String event) {
    log.accept("%12.6f %s".formatted(machine.simulation().nanos() / 1e9, event));
  }

  /// Counts written batches.
  public void written(int count) {
    batches += count;
  }

  /// Counts damage after which the run continues with an empty store.
  public void lost() {
    losses++;
  }

  /// Runs `work` and reports the result. An exception from it counts as a violation.
  ///
  /// @param engine the name of the engine
  /// @param end runs after `work`, whatever its result
  public EngineReport run(String engine, Runnable work, Runnable end) {
    var violation = violation(work);
    if (violation != null) {
      log(String.valueOf(violation.getMessage()));
    }
    end.run();
    return new EngineReport(
        seed,
        engine,
        machine.simulation().trace(),
        machine.simulation().nanos(),
        batches,
        machine.crashes(),
        machine.faults(),
        losses,
        machine.simulation().marks(),
        violation);
  }

  private static @Nullable Violation violation(Runnable work) {
    try {
      work.run();
      return null;
    } catch (Violation violation) {
      return violation;
    } catch (RuntimeException | Error failure) {
      return new Violation("simulator", failure.toString(), failure);
    }
  }
}
