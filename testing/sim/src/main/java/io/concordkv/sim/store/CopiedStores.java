package io.concordkv.sim.store;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.FileSystem;
import io.concordkv.embedded.BackupOptions;
import io.concordkv.embedded.HostedStore;
import io.concordkv.embedded.Options;
import io.concordkv.embedded.Restored;
import io.concordkv.embedded.Until;
import io.concordkv.sim.violation.Violation;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// An operator who clones and reverts the directory of a store and its archive. The copies run one
/// at a time on one machine, and share the archive and the backups.
///
/// Each commit adds a key of its own, so a content identifies its history. Each restore must give a
/// content that one copy had, or be refused. Until the first revert, nothing may be refused.
final class CopiedStores {
  private static final Duration LONG = Duration.ofMinutes(5);
  private static final int LIVES = 10;
  private static final String NODE = "n";
  private static final String ARCHIVES = "archives/";
  private static final String BACKUPS = "backups/";

  private final StoreSetup setup;
  private final Consumer<String> story;
  private final Consumer<String> marks;
  private final Simulation simulation;
  private final Gen gen;
  private final Set<Set<Bytes>> states = new HashSet<>(Set.of(Set.of()));
  private final List<String> backups = new ArrayList<>();
  private final List<Map<String, byte[]>> directoryCopies = new ArrayList<>();
  private final List<Map<String, byte[]>> archiveCopies = new ArrayList<>();
  private int archive;
  private int keys;
  private boolean reverted;

  CopiedStores(StoreSetup setup, Consumer<String> story, Consumer<String> marks) {
    this.setup = setup;
    this.story = story;
    this.marks = marks;
    simulation = new Simulation(setup.seed());
    simulation.withoutFaultSites();
    gen = new Gen(simulation.random("copies").nextLong());
  }

  void run() {
    try {
      for (int life = 0; life < LIVES; life++) {
        live();
        simulation.kill(NODE);
        simulation.threads().bury();
        var env = simulation.env(NODE);
        for (var backup : backups.subList(Math.max(0, backups.size() - 3), backups.size())) {
          restore(env, backup, gen.oneIn(4) ? null : archivePath());
        }
        copyOrRevert(env.files(), directoryCopies, "", 2);
        copyOrRevert(env.files(), archiveCopies, archivePath(), 6);
        simulation.kill(NODE);
      }
    } finally {
      simulation.kill(NODE);
      simulation.threads().bury();
    }
  }

  private String archivePath() {
    return ARCHIVES + archive;
  }

  private Options options(BackupOptions backup) {
    return setup.options().withBackup(backup.withSegmentAge(Duration.ofMillis(100)));
  }

  private void live() {
    var env = simulation.env(NODE);
    var backup = BackupOptions.DEFAULT;
    HostedStore store;
    try {
      store =
          HostedStore.open(
              env, options(gen.oneIn(5) ? backup : backup.withArchive(Path.of(archivePath()))));
    } catch (ConcordException refusal) {
      Violation.unless(reverted, "store.fence", () -> "the only writer is refused: " + refusal);
      marks.accept("store/copy-refused");
      if (gen.flag()) {
        archive++;
        archiveCopies.clear();
      }
      return;
    }
    var ended = new ArrayList<Boolean>();
    simulation.threads().start(env, () -> ended.add(work(store, env)));
    boolean done = simulation.runUntil(() -> !ended.isEmpty(), LONG);
    Violation.unless(done, "store.stands-still", () -> "a copy of the store does not answer");
  }

  private boolean work(HostedStore store, SimEnv env) {
    for (int step = gen.between(1, 8); step > 0; step--) {
      store.db().put(Bytes.of("key-" + keys++), Bytes.EMPTY);
      states.add(Set.copyOf(ConcurrentClient.content(store.db()).keySet()));
      if (backups.isEmpty() || gen.oneIn(5)) {
        backUp(store);
      }
      simulation.threads().pause(env, Duration.ofMillis(gen.oneOf(0, 0, 300)));
    }
    return true;
  }

  private void backUp(HostedStore store) {
    var name = "backup-" + keys;
    try {
      var info = store.backup(name, backups.isEmpty() || gen.flag() ? null : gen.oneOf(backups));
      story.accept("copies: " + info);
      backups.add(name);
    } catch (ConcordException refusal) {
      requireGap(refusal, "the archive lacks the commits");
    }
  }

  /// A life without an archive may leave a gap in it, as may a reverted archive.
  private static void requireGap(Throwable refusal, String text) {
    Violation.unless(
        String.valueOf(refusal.getMessage()).contains(text), "store.fence", refusal::toString);
  }

  private void restore(SimEnv env, String backup, @Nullable String log) {
    if (log != null && !env.files().exists(log)) {
      return;
    }
    var other = new Simulation(setup.seed());
    var done = new ArrayList<Restored>();
    try {
      HostedStore.restore(env, backup, log, Until.NEWEST, other.env(NODE), done::add);
    } catch (ConcordException | CorruptionError refusal) {
      Violation.unless(log != null, "store.fence", () -> backup + " alone is refused: " + refusal);
      if (reverted && refusal instanceof ConcordException) {
        marks.accept("store/join-refused");
      } else {
        requireGap(refusal, "are missing in");
      }
      return;
    }
    boolean _ = other.runUntil(() -> !done.isEmpty(), LONG);
    other.kill(NODE);
    var opened = HostedStore.open(other.env(NODE), options(BackupOptions.DEFAULT));
    var content = ConcurrentClient.content(opened.db()).keySet();
    other.kill(NODE);
    Violation.unless(
        states.contains(content),
        "store.joined",
        () -> backup + " with " + log + " is restored to a state that never existed: " + content);
  }

  /// Copies the files below `directory`, and replaces them by an earlier copy once in `period`
  /// calls. The replaced files remain as a clone that may return.
  private void copyOrRevert(
      FileSystem files, List<Map<String, byte[]>> copies, String directory, int period) {
    var disk = simulation.disk(NODE);
    var current = new TreeMap<String, byte[]>();
    for (var path : disk.paths()) {
      if (directory.isEmpty()
          ? !path.startsWith(ARCHIVES) && !path.startsWith(BACKUPS)
          : path.startsWith(directory + "/")) {
        current.put(path, disk.content(path));
      }
    }
    if (!copies.isEmpty() && gen.oneIn(period)) {
      story.accept("copies: " + (directory.isEmpty() ? "the store" : directory) + " is reverted");
      reverted |= directory.isEmpty();
      current.keySet().forEach(files::delete);
      gen.oneOf(copies).forEach((path, content) -> write(files, path, content));
    }
    if (!current.isEmpty()) {
      copies.add(current);
    }
  }

  private static void write(FileSystem files, String path, byte[] content) {
    files.createDirectories(path.substring(0, Math.max(0, path.lastIndexOf('/'))));
    try (var file = files.open(path, FileSystem.Mode.WRITE)) {
      file.write(0, ByteBuffer.wrap(content));
      file.sync();
    }
  }
}
