package io.concordkv.sim.engine;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileException;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.SimDisk;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Simulated machine for an engine or a store, with fault injection.
public final class SimMachine {
  private static final int BEGINNING_BYTES = 16 << 10;
  private static final int END_BYTES = 200;

  /// Limit of attempts to find a byte that is not zero.
  private static final int TRIES = 100;

  private final Simulation simulation;
  private final String kind;
  private final Gen gen;
  private final SplittableRandom chance;
  private final Consumer<String> story;
  private String node = "n";
  private SimDisk disk;
  private SimEnv env;
  private @Nullable Throwable escaped;
  private boolean troubled;
  private boolean enduresFullDisks;
  private int harms;
  private boolean power;
  private int faults;
  private int crashes;

  /// @param kind kind of the tested store, as in the names of checks
  /// @param story receives each event as a line
  public SimMachine(String kind, long seed, boolean faultSites, Consumer<String> story) {
    this.kind = kind;
    simulation = new Simulation(seed);
    if (!faultSites) {
      simulation.withoutFaultSites();
    }
    this.story = story;
    disk = simulation.disk(node);
    gen = new Gen(simulation.random("faults").nextLong());
    chance = simulation.random("harm");
    env = simulation.env(node, this::escaped);
  }

  public Simulation simulation() {
    return simulation;
  }

  public SimEnv env() {
    return env;
  }

  public int faults() {
    return faults;
  }

  public int crashes() {
    return crashes;
  }

  private void escaped(Throwable failure) {
    escaped = failure;
  }

  public void runFor(Duration duration) {
    simulation.runFor(duration);
  }

  /// Whether the process still runs. Throws a [Violation] if it ended without a planned crash or a
  /// disk fault.
  public boolean alive() {
    var failure = escaped;
    if (failure != null) {
      escaped = null;
      excuse(failure);
    }
    return env.alive();
  }

  /// Sets whether the process must survive a full disk from this call on.
  public void enduresFullDisks(boolean endures) {
    enduresFullDisks = endures;
  }

  /// Ends the process if a disk fault explains `failure`. Otherwise throws a [Violation]. A file
  /// operation that failed because of damage counts as damage.
  public void excuse(Throwable failure) {
    var cause = failure.getCause();
    switch (cause instanceof CorruptionError ? cause : failure) {
      case Violation violation -> throw violation;
      case FileException failed
          when enduresFullDisks && failed.kind() == FileException.Kind.NO_SPACE ->
          throw new Violation(kind + ".full-disk", failed.toString(), failed);
      case FileException failed when troubled -> story.accept("the process ends: " + failed);
      case CorruptionError damage when damaged() -> story.accept("the process ends: " + damage);
      case CorruptionError damage ->
          throw new Violation(kind + ".damage", damage.toString(), damage);
      default -> throw new Violation(kind + ".died", failure.toString(), failure);
    }
    simulation.kill(node);
  }

  /// Whether a power cut happened or was planned since the last call of [#began()].
  public boolean lostPower() {
    return power;
  }

  /// Stalls the log for `duration`.
  public void stallLog(Duration duration) {
    story.accept("the log stalls for " + duration);
    env.stallLog(duration);
  }

  /// Whether data on the disk may be corrupted.
  public boolean damaged() {
    return harms > 0;
  }

  /// Number of corruptions injected on this disk.
  public int harms() {
    return harms;
  }

  /// Kills the process or cuts the power, either at once or at one of the next 200 file operations.
  public void strike() {
    crashes++;
    boolean power = gen.flag();
    if (gen.flag()) {
      int at = gen.flag() ? gen.between(1, 12) : gen.between(1, 200);
      story.accept((power ? "the power goes" : "a kill") + " in " + at + " file operations");
      planDeath(power, at);
    } else {
      end(power);
    }
  }

  private void planDeath(boolean power, int at) {
    this.power |= power;
    if (power) {
      disk.powerCutAtOperation(at);
    } else {
      disk.killAtOperation(at);
    }
  }

  /// Ends the process at once, by a power cut if `power` is true, otherwise by a kill.
  public void end(boolean power) {
    story.accept(power ? "the power goes" : "a kill");
    this.power |= power;
    if (power) {
      simulation.powerCut(node);
    } else {
      simulation.kill(node);
    }
  }

  /// Makes one of the next disk operations fail.
  public void spoil() {
    faults++;
    troubled = true;
    switch (gen.below(4)) {
      case 0 -> disk.failReads("", 1);
      case 1 -> disk.failWrites("", 1);
      default -> disk.failSyncs("", 1);
    }
    story.accept("the disk will fail");
  }

  public void fill() {
    faults++;
    troubled = true;
    int room = gen.below(20_000);
    story.accept("the disk has room for " + room + " bytes");
    disk.limitSpace(room);
  }

  /// Corrupts data on the disk.
  ///
  /// @param path part of the path of the affected files
  public void rot(String path) {
    faults++;
    harms++;
    switch (gen.below(4)) {
      case 0 -> disk.writeAstray(path, chance, gen.flag());
      case 1 -> {
        boolean _ = disk.rot(path, chance, gen.flag());
      }
      default -> flip(path);
    }
    story.accept("the disk rots");
  }

  /// Flips a bit of a byte that is not zero. Bytes near the beginning of a file are chosen more
  /// often, because more data depends on them.
  private void flip(String part) {
    var files = disk.paths().stream().filter(path -> path.contains(part)).toList();
    if (files.isEmpty()) {
      return;
    }
    var path = gen.oneOf(files);
    var content = disk.content(path);
    int end = gen.flag() ? Math.min(content.length, BEGINNING_BYTES) : content.length;
    for (int tries = 0; tries < TRIES && end > 0; tries++) {
      int at = gen.below(end);
      if (content[at] != 0) {
        disk.flipBit(path, at, gen.below(8));
        return;
      }
    }
  }

  /// Flips a bit near the end of the data in a file, and kills the process. `part` is a part of the
  /// file's path.
  public void rotEnd(String part) {
    var files = disk.paths().stream().filter(path -> path.contains(part)).toList();
    if (files.isEmpty()) {
      return;
    }
    var path = gen.oneOf(files);
    var content = disk.content(path);
    int end = content.length;
    while (end > 0 && content[end - 1] == 0) {
      end--;
    }
    if (end > 0) {
      faults++;
      harms++;
      disk.flipBit(path, end - 1 - gen.below(Math.min(end, END_BYTES)), gen.below(8));
      story.accept("the end of " + path + " rots");
      end(false);
    }
  }

  /// Cancels all pending disk faults and planned crashes.
  public void heal() {
    disk.spare();
    disk.failReads("", 0);
    disk.failWrites("", 0);
    disk.failSyncs("", 0);
    disk.limitSpace(Long.MAX_VALUE);
    troubled = false;
  }

  /// Repairs all corrupted data, so that a new engine can start on this disk.
  void cure() {
    disk.cure();
  }

  /// Replaces the machine by a new one with an empty disk.
  public void replace() {
    heal();
    simulation.kill(node);
    node += "n";
    disk = simulation.disk(node);
    harms = 0;
    restart(false);
  }

  /// Whether the file `path` exists.
  public boolean has(String path) {
    return disk.paths().contains(path);
  }

  /// Whether a disk operation may have failed or may fail soon.
  public boolean troubled() {
    return troubled;
  }

  /// Records that a new process has recovered the data of the previous one.
  public void began() {
    power = false;
  }

  /// Starts a new process on the same disk. With `mortal`, it may die while it opens the store.
  public void restart(boolean mortal) {
    if (gen.oneIn(3)) {
      heal();
    }
    boolean power = gen.flag();
    if (gen.flag() && power) {
      this.power = true;
      simulation.powerCut(node);
    }
    env = simulation.env(node, this::escaped);
    escaped = null;
    if (mortal && gen.oneIn(3)) {
      planDeath(power, gen.between(1, 30));
    }
  }
}
