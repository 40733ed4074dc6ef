package io.concordkv.sim.crash;

import io.concordkv.base.Bytes;
import io.concordkv.testkit.Gen;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/// One run: several processes open the same store, one after the other, and are killed. The last
/// ones close the store normally. After each opening, the content is compared with the allowed
/// states.
final class CrashRun {
  private static final int LIVES = 4;
  private static final int LONGEST_MILLIS = 1500;
  private static final int PATIENCE_SECONDS = 120;

  /// Exit status of a process that was ended by SIGKILL.
  private static final int KILLED = 128 + 9;

  /// Result of a run.
  ///
  /// @param kills number of kills while the store was in use
  /// @param killedOpening number of other kills, before the store was open
  /// @param acknowledged number of acknowledged operations
  record Report(CrashRunOptions setup, int kills, int killedOpening, long acknowledged) {
    @Override
    public String toString() {
      return "%s: %d kills at work, %d while it was opened, %d acknowledged"
          .formatted(setup, kills, killedOpening, acknowledged);
    }
  }

  private final CrashRunOptions setup;
  private final Path directory;
  private final List<AllowedKeyStates> expected = new ArrayList<>();
  private final Gen gen;
  private int killedOpening;
  private long acknowledged;

  CrashRun(long seed, Path directory) {
    setup = CrashRunOptions.draw(seed);
    this.directory = directory;
    gen = new Gen(seed).fork();
    for (int thread = 0; thread < setup.threads(); thread++) {
      expected.add(new AllowedKeyStates(setup, thread));
    }
  }

  Report run() {
    try {
      for (int life = 0; life < LIVES; life++) {
        if (gen.oneIn(4)) {
          open(gen.below(LONGEST_MILLIS));
        }
        work(gen.below(LONGEST_MILLIS));
      }
      // The second process checks the content that the first one left after a normal close.
      close();
      close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new Report(setup, LIVES, killedOpening, acknowledged);
  }

  private Process start() throws IOException {
    var command = new ArrayList<String>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx256m", "-Xshare:auto"));
    command.addAll(
        List.of("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"));
    command.addAll(
        List.of("-cp", System.getProperty("java.class.path"), CrashedProcess.class.getName()));
    command.addAll(List.of(directory.resolve("store").toString(), "" + setup.seed()));
    return new ProcessBuilder(command)
        .redirectError(ProcessBuilder.Redirect.appendTo(directory.resolve("errors").toFile()))
        .start();
  }

  /// Starts a process that writes, and kills it `millis` milliseconds after it is ready.
  private void work(int millis) throws IOException {
    var victim = start();
    try (var output = output(victim)) {
      if (!hearReady(output)) {
        throw endedByItself(victim);
      }
      tellBegins(victim);
      killAfter(victim, millis);
      for (var line = output.readLine(); line != null; line = output.readLine()) {
        hear(line);
      }
      if (status(victim) != KILLED) {
        throw endedByItself(victim);
      }
    } finally {
      victim.destroyForcibly();
    }
  }

  /// Starts a process and kills it after `millis` milliseconds, while it opens the store or before
  /// its first write.
  private void open(int millis) throws IOException {
    var victim = start();
    try (var output = output(victim)) {
      killAfter(victim, millis);
      killedOpening += hearReady(output) ? 0 : 1;
      if (status(victim) != KILLED) {
        throw endedByItself(victim);
      }
    } finally {
      victim.destroyForcibly();
    }
  }

  /// Starts a process that only reads the content and closes the store.
  private void close() throws IOException {
    var process = start();
    try (var output = output(process)) {
      process.getOutputStream().close();
      if (!hearReady(output) || status(process) != 0) {
        throw endedByItself(process);
      }
    } finally {
      process.destroyForcibly();
    }
  }

  private static BufferedReader output(Process process) {
    return new BufferedReader(
        new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8));
  }

  private CrashFailure endedByItself(Process process) {
    return new CrashFailure(
        "a process ended by itself with %d: %s"
            .formatted(status(process), directory.resolve("errors")));
  }

  private static int status(Process process) {
    try {
      if (process.waitFor(PATIENCE_SECONDS, TimeUnit.SECONDS)) {
        return process.exitValue();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    throw new CrashFailure("a process does not end");
  }

  /// Reads the output until the process is ready, and compares the content of the store. Returns
  /// false if the process ended before.
  private boolean hearReady(BufferedReader output) throws IOException {
    var there = new TreeMap<Bytes, Bytes>();
    for (var line = output.readLine(); line != null; line = output.readLine()) {
      if (line.equals(CrashedProcess.READY)) {
        compare(there);
        return true;
      }
      var words = line.split(" ", -1);
      if (words.length == 3 && words[0].equals(CrashedProcess.PAIR)) {
        there.put(bytes(words[1]), bytes(words[2]));
      }
    }
    return false;
  }

  private void tellBegins(Process victim) throws IOException {
    var order = new StringBuilder();
    for (var each : expected) {
      each.begins();
      order.append(each.deeds()).append(' ');
    }
    try (var input = victim.getOutputStream()) {
      input.write((order + "\n").getBytes(StandardCharsets.UTF_8));
    }
  }

  private void hear(String line) {
    var words = line.split(" ", -1);
    // The last line may be incomplete.
    if (words.length == 4 && isKind(words[3])) {
      acknowledged++;
      expected
          .get(Integer.parseInt(words[1]))
          .done(Long.parseLong(words[2]), WriterOperation.Kind.valueOf(words[3]));
    }
  }

  private static void killAfter(Process victim, int millis) {
    var killer =
        new Thread(
            () -> {
              try {
                Thread.sleep(millis);
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
              // Kill through the handle, because [Process#destroyForcibly] also closes the output
              // of the process.
              victim.toHandle().destroyForcibly();
            },
            "killer");
    killer.setDaemon(true);
    killer.start();
  }

  private static boolean isKind(String word) {
    for (var kind : WriterOperation.Kind.values()) {
      if (kind.name().equals(word)) {
        return true;
      }
    }
    return false;
  }

  private void compare(SortedMap<Bytes, Bytes> there) {
    long transactions = 0;
    for (int thread = 0; thread < expected.size(); thread++) {
      var prefix = WriterOperation.prefix(thread);
      var own = new TreeMap<>(there.subMap(prefix, prefix.prefixEnd()));
      there.keySet().removeAll(own.keySet());
      expected.get(thread).found(own);
      transactions += WriterOperation.number(own.get(WriterOperation.count(thread)));
    }
    long total = WriterOperation.number(there.remove(WriterOperation.TOTAL));
    if (total != transactions) {
      throw new CrashFailure(
          "the threads have %d transactions, and the total says %d: one is there in part"
              .formatted(transactions, total));
    }
    if (!there.isEmpty()) {
      throw new CrashFailure("there are keys that were never written: " + there.keySet());
    }
  }

  private static Bytes bytes(String hex) {
    return Bytes.wrap(HexFormat.of().parseHex(hex));
  }
}
