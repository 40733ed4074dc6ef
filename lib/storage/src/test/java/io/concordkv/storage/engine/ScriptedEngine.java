package io.concordkv.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.PowerCut;
import io.concordkv.testkit.SimDisk;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// One run of an engine on a disk that stops or fails, with all acceptable results: the content
/// after each batch.
public abstract class ScriptedEngine {
  protected static final String DIRECTORY = "engine";

  /// Plans the end of a run on a disk.
  public interface Death {
    void plan(SimDisk disk, long operation);
  }

  protected final Gen gen = new Gen(7);
  private final int batches;
  private final Simulation simulation;
  private final SimDisk disk;
  private final List<Throwable> failures = new ArrayList<>();
  private final TreeMap<Long, Map<Bytes, Bytes>> contents = new TreeMap<>();
  private SimEnv env;
  private long mark;
  private long reported;

  protected ScriptedEngine(long seed, int batches) {
    this.batches = batches;
    simulation = new Simulation(seed);
    env = simulation.env("n1", failures::add);
    disk = simulation.disk("n1");
    contents.put(0L, new TreeMap<>());
  }

  /// Opens the engine on the disk.
  ///
  /// @param again whether it is the last opening, which may use other settings
  protected abstract Engine open(Env env, boolean again);

  /// Writes batch `i` in one of several ways.
  protected abstract void write(Engine engine, int i);

  /// Runs further operations after batch `i`.
  protected abstract void afterBatch(Engine engine, int i);

  /// Checks the structure of an opened engine.
  protected abstract void validate(Engine engine);

  public final SimDisk disk() {
    return disk;
  }

  /// The errors that ended the run, except a power cut or a kill.
  public final List<Throwable> failures() {
    return failures;
  }

  public final void powerCut() {
    simulation.powerCut("n1");
  }

  /// Runs the script. Returns whether the engine died as planned by `plan`.
  public final boolean script(Runnable plan) {
    plan.run();
    try {
      var engine = open(env, false);
      for (int i = 1; i <= batches && env.alive(); i++) {
        write(engine, i);
        if (env.alive()) {
          afterBatch(engine, i);
          simulation.runFor(Duration.ofMillis(2));
          report(engine);
        }
      }
      if (env.alive()) {
        simulation.runFor(Duration.ofMinutes(1));
        report(engine);
      }
    } catch (PowerCut _) {
      return true;
    } catch (FileException failure) {
      failures.add(failure);
      return true;
    }
    return !env.alive();
  }

  private void report(Engine engine) {
    if (env.alive()) {
      reported = engine.durableMark();
    }
  }

  protected final Env env() {
    return env;
  }

  /// The environment after a power cut.
  protected final Env restartAfterPowerCut() {
    simulation.powerCut("n1");
    env = simulation.env("n1");
    return env;
  }

  /// The number of the newest batch.
  protected final long mark() {
    return mark;
  }

  /// The expected content after batch `at`.
  protected final Map<Bytes, Bytes> contentAt(long at) {
    return new TreeMap<>(Objects.requireNonNull(contents.get(at)));
  }

  /// Sets the expected content after the next batch and returns its number.
  protected final long next(Map<Bytes, Bytes> content) {
    contents.put(++mark, content);
    return mark;
  }

  /// Starts an asynchronous call and waits for its result or the end of the run.
  protected final void await(Waiting call) {
    var done = new boolean[1];
    call.start(() -> done[0] = true);
    boolean ended = simulation.runUntil(() -> done[0] || !env.alive(), Duration.ofSeconds(10));
    assertThat(ended).as("it is done, or there was an end").isTrue();
  }

  /// An asynchronous call with a callback.
  protected interface Waiting {
    void start(Runnable done);
  }

  protected final void replace(Engine engine) {
    var content = new TreeMap<Bytes, Bytes>();
    var replacement = engine.replacement();
    for (int i = 10; i < 60; i++) {
      var key = Bytes.of("key-" + i);
      var value = Bytes.of("replaced-" + mark);
      replacement.add(key, value);
      content.put(key, value);
    }
    replacement.seal();
    long number = next(content);
    await(done -> engine.replaceWith(replacement, number, done));
  }

  /// Opens the remaining files, writes more and opens them once more. With a `death`, the first
  /// opening is also stopped at each of its operations.
  public final void checkWhatIsLeft(@Nullable Death death) {
    simulation.kill("n1");
    Engine engine = null;
    for (long at = 1; engine == null; at++) {
      engine = openOrDie(death, at);
    }
    check(engine);
    assertThat(engine.mark()).isGreaterThanOrEqualTo(reported);
    contents.tailMap(engine.mark(), false).clear();
    mark = engine.mark();
    for (int i = 1; i <= 8; i++) {
      write(engine, i);
      engine.flush();
    }
    simulation.runFor(Duration.ofMinutes(1));
    assertThat(engine.durableMark()).isEqualTo(mark);
    assertThat(engine.sizes().disk()).as("nothing is left behind").isEqualTo(bytesOnDisk());
    engine.close();
    simulation.powerCut("n1");
    env = simulation.env("n1");
    var again = open(env, true);
    assertThat(again.mark()).isEqualTo(mark);
    check(again);
  }

  private void check(Engine engine) {
    assertThat(engine.mark()).isEqualTo(engine.durableMark());
    assertThat(content(engine)).isEqualTo(contents.get(engine.mark()));
    validate(engine);
  }

  private @Nullable Engine openOrDie(@Nullable Death death, long at) {
    env = simulation.env("n1");
    if (death != null) {
      death.plan(disk, at);
    }
    try {
      var engine = open(env, false);
      disk.spare();
      return engine;
    } catch (PowerCut _) {
      return null;
    }
  }

  private long bytesOnDisk() {
    return env.files().list(DIRECTORY).stream()
        .filter(name -> !name.equals("CURRENT"))
        .mapToLong(name -> env.files().size(DIRECTORY + "/" + name))
        .sum();
  }

  protected static Map<Bytes, Bytes> content(View view) {
    var content = new TreeMap<Bytes, Bytes>();
    try (var cursor = view.scan(KeyRange.ALL, Order.ASCENDING)) {
      while (cursor.next()) {
        content.put(cursor.key(), cursor.value());
      }
    }
    return content;
  }
}
