package io.concordkv.storage.engine;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.real.EncryptedNames;
import io.concordkv.testkit.Repetitions;
import io.concordkv.testkit.SimDisk;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/// Changes each byte of a store's files, one at a time. The test first asks each question of the
/// intact store and records the bytes that it reads. So one question is enough for each changed
/// byte.
///
/// A test changes one byte in [#STEP]; `-Dconcord.damage.step=1` changes all of them.
/// `-Dconcord.damage.seed` starts with another byte and changes other bits.
public final class EveryByte {
  private static final int STEP =
      Integer.getInteger("concord.damage.step", Repetitions.of(1009, 101));
  private static final int SEED = Integer.getInteger("concord.damage.seed", 0);
  private static final int SHARES = 16;
  private static final int SMALL_BYTES = 16 << 10;
  private static final int NOBODY = -1;

  /// The directory of the store.
  public static final String DIRECTORY = "store";

  /// The store under test. A wrong response is an [AssertionError].
  public interface Store {
    /// Creates the store on the node `env` and closes it.
    void write(Simulation simulation, Env env);

    /// The number of questions. Question 0 reads everything; it serves bytes that affect the
    /// opening.
    int questions();

    /// Opens the store, asks and closes it.
    void ask(Env env, int question);

    /// Opens and closes the store.
    void open(Env env);
  }

  /// The number of changed bytes in files of one kind, and of refusals.
  public record Count(int changed, int refused) {
    private Count plus(Count other) {
      return new Count(changed + other.changed, refused + other.refused);
    }
  }

  private final Store store;
  private final TreeMap<String, byte[]> intact = new TreeMap<>();

  /// For each byte of each file, the first question that reads it.
  private final TreeMap<String, int[]> questions = new TreeMap<>();

  private EveryByte(Store store) {
    this.store = store;
    var simulation = new Simulation(1);
    var disk = simulation.disk("n1");
    store.write(simulation, simulation.env("n1"));
    for (var path : disk.paths()) {
      intact.put(path, disk.content(path));
      var nobody = new int[disk.content(path).length];
      Arrays.fill(nobody, NOBODY);
      questions.put(path, nobody);
    }
    var world = new World();
    world.watch(0);
    store.open(world.env());
    world.restoreAll();
    for (int question = 1; question < store.questions(); question++) {
      world.watch(question);
      store.ask(world.env(), question);
      world.restore(SMALL_BYTES);
    }
  }

  /// The counts by the suffix of the file names.
  public static SortedMap<String, Count> change(Store store) {
    var every = new EveryByte(store);
    return IntStream.range(0, SHARES)
        .parallel()
        .mapToObj(every::change)
        .reduce(
            new TreeMap<>(),
            (one, other) -> {
              SortedMap<String, Count> both = new TreeMap<>(one);
              other.forEach((kind, count) -> both.merge(kind, count, Count::plus));
              return both;
            });
  }

  private SortedMap<String, Count> change(int share) {
    var world = new World();
    var counts = new TreeMap<String, Count>();
    questions.forEach((path, asked) -> {
      int changed = 0;
      int refused = 0;
      int first = Math.floorMod(SEED + path.hashCode(), STEP);
      for (int at = first + share * STEP; at < asked.length; at += SHARES * STEP) {
        if (asked[at] != NOBODY) {
          changed++;
          refused += world.refuses(path, at, asked[at]) ? 1 : 0;
        }
      }
      var name = EncryptedNames.plain(path);
      counts.merge(name.replaceAll(".*[./]|-.*", ""), new Count(changed, refused), Count::plus);
    });
    return counts;
  }

  /// A disk with the intact files.
  private final class World {
    private final Simulation simulation = new Simulation(2);
    private final SimDisk disk = simulation.disk("n1");

    World() {
      env().files().createDirectories(DIRECTORY);
      restoreAll();
    }

    SimEnv env() {
      return simulation.env("n1");
    }

    void watch(int question) {
      disk.watch((path, position, bytes) -> {
        var asked = questions.get(path);
        for (int at = (int) position; asked != null && at < position + bytes; at++) {
          asked[at] = asked[at] == NOBODY ? question : asked[at];
        }
      });
    }

    /// Whether a changed byte causes an error. Otherwise the response must be exact.
    boolean refuses(String path, int at, int question) {
      int bits = 1 + Math.floorMod(31 * at + SEED, 255);
      disk.corrupt(path, at, bits);
      try {
        store.ask(env(), question);
        return false;
      } catch (CorruptionError _) {
        return true;
      } catch (Throwable wrong) {
        throw new AssertionError(
            "byte %d of %s with the bits %x turned over".formatted(at, path, bits), wrong);
      } finally {
        if (question == 0) {
          restoreAll();
        } else {
          disk.corrupt(path, at, bits);
          restore(SMALL_BYTES);
        }
      }
    }

    void restoreAll() {
      restore(Integer.MAX_VALUE);
    }

    /// Restores the files, since an opening may write, rename and delete. Large files are restored
    /// only for bytes that affect the opening.
    void restore(int upToBytes) {
      disk.watch((_, _, _) -> {});
      var files = env().storedFiles();
      var there = disk.paths();
      for (var path : there) {
        if (!intact.containsKey(path)) {
          files.delete(path);
        }
      }
      intact.forEach((path, bytes) -> {
        if (bytes.length <= upToBytes
            && !(there.contains(path) && Arrays.equals(disk.content(path), bytes))) {
          try (var file = files.open(path, FileSystem.Mode.WRITE)) {
            file.truncate(0);
            file.write(0, ByteBuffer.wrap(bytes));
            file.sync();
          }
        }
      });
      files.syncDirectory(DIRECTORY);
    }
  }
}
