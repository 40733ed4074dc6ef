package io.concordkv.sim.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.Node;
import io.concordkv.testkit.Repetitions;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DynamicTest;

/// A crash of one member at one step of a recovery.
///
/// A first run without this crash counts the steps between [#arm] and [#disarm]. Runs are
/// deterministic, so each further run is equal to the first one up to its step.
public final class SecondCrash {
  /// The step of the run that only counts.
  private static final long NEVER = Integer.MAX_VALUE;

  /// Multiples of this fraction are spread evenly over the steps, whatever their number.
  private static final double GOLDEN_RATIO = 0.618;

  private enum Kind {
    /// The power fails at a file operation, and unsynced data is lost at random.
    POWER_CUT_AT_FILE_OPERATION,

    /// The process is killed after an event that synced a file or changed the Raft state of a
    /// replica. The next start reads unsynced data from the page cache.
    KILL_AFTER_STATE_CHANGE
  }

  private final Kind kind;
  private final long step;
  private long operations;
  private long changes;
  private List<Object> state = List.of();
  private @Nullable Runnable disarm;
  private boolean happened;

  private SecondCrash(Kind kind, long step) {
    this.kind = kind;
    this.step = step;
  }

  /// One test for each step of `recovery`, or for a sample as [Repetitions] chooses.
  ///
  /// @param sample the number of steps of each kind in the small amount
  /// @param recovery runs a new simulation with the given crash, and checks its results
  public static Stream<DynamicTest> atEachStep(
      String name, int sample, Consumer<SecondCrash> recovery) {
    var counting = new SecondCrash(Kind.POWER_CUT_AT_FILE_OPERATION, NEVER);
    recovery.accept(counting);
    return Stream.of(Kind.values())
        .flatMap(kind -> {
          long count =
              kind == Kind.KILL_AFTER_STATE_CHANGE ? counting.changes : counting.operations;
          assertThat(count).as("steps of " + name).isPositive();
          return steps(sample, (int) count)
              .map(step ->
                  DynamicTest.dynamicTest(
                      "%s: %s %d of %d".formatted(name, kind, step, count),
                      () -> {
                        var crash = new SecondCrash(kind, step);
                        recovery.accept(crash);
                        assertThat(crash.happened).as("the run reaches its step").isTrue();
                      }));
        });
  }

  /// A stride without a common divisor with `count` visits each step once.
  private static Stream<Long> steps(int sample, int count) {
    long stride =
        Stream.iterate(Math.round(count * GOLDEN_RATIO), each -> each + 1)
            .filter(each -> BigInteger.valueOf(each).gcd(BigInteger.valueOf(count)).intValue() == 1)
            .findFirst()
            .orElseThrow();
    return Repetitions.seeds(Math.min(sample, count), count)
        .mapToObj(number -> number * stride % count + 1)
        .sorted();
  }

  /// Starts to count the steps of the process `env`.
  ///
  /// @param node returns its node; null while it opens its files
  public void arm(Simulation simulation, SimEnv env, Supplier<@Nullable Node> node) {
    var disk = simulation.disk(env.node());
    long first = disk.operations();
    if (kind == Kind.POWER_CUT_AT_FILE_OPERATION) {
      disk.powerCutAtOperation(step);
    }
    disarm = disk::spare;
    state = state(disk.syncs(), node.get());
    simulation.observe(() -> {
      if (disarm == null || happened || !simulation.lastRan().startsWith(env.node())) {
        return;
      }
      operations = disk.operations() - first;
      var now = state(disk.syncs(), node.get());
      if (!now.equals(state)) {
        state = now;
        if (++changes == step && kind == Kind.KILL_AFTER_STATE_CHANGE) {
          env.kill();
        }
      }
      happened = !env.alive();
    });
  }

  private static List<Object> state(long syncs, @Nullable Node node) {
    var state = new ArrayList<Object>(List.of(syncs));
    if (node != null) {
      for (var shard : node.hosted()) {
        var status = shard.replica().status();
        state.add(List.of(status.hardState(), status.first(), status.last(), status.suspect()));
      }
    }
    return state;
  }

  /// Whether the member has crashed.
  public boolean happened() {
    return happened;
  }

  /// Ends the recovery: later steps do not count.
  public void disarm() {
    if (disarm != null) {
      disarm.run();
      disarm = null;
    }
  }
}
