package io.concordkv.sim.crash;

import io.concordkv.base.real.RealDirectories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/// `make crash`: runs one seed after the other until the time limit or the first failure. The files
/// of a failed run are kept.
public final class CrashSeries {
  private CrashSeries() {}

  /// @param arguments duration in minutes, the first seed or an empty string, and a directory; with
  ///   0 minutes there is one run
  public static void main(String[] arguments) {
    if (arguments.length != 3) {
      System.err.println("usage: crash MINUTES SEED DIRECTORY");
      System.exit(2);
    }
    long first =
        arguments[1].isEmpty() ? System.nanoTime() & 0xFFFFFF : Long.parseLong(arguments[1]);
    long until = System.nanoTime() + Duration.ofMinutes(Long.parseLong(arguments[0])).toNanos();
    long kills = 0;
    long acknowledged = 0;
    long seed = first;
    try {
      do {
        var report = run(seed, Path.of(arguments[2]));
        System.out.println(report);
        kills += report.kills();
        acknowledged += report.acknowledged();
        seed++;
      } while (System.nanoTime() < until);
    } catch (CrashFailure failure) {
      System.out.println("seed " + seed + " FAILED: " + failure.getMessage());
      System.out.println("  again: make crash MINUTES=0 SEED=" + seed);
      System.exit(1);
    }
    System.out.println(
        "%d stores, %d kills, %d acknowledged writes: nothing was lost"
            .formatted(seed - first, kills, acknowledged));
  }

  /// Runs one seed in its own directory below `directory`. The directory is deleted unless the run
  /// fails.
  static CrashRun.Report run(long seed, Path directory) {
    try {
      var own = directory.resolve("seed-" + seed).toAbsolutePath();
      RealDirectories.deleteTree(own);
      Files.createDirectories(own);
      CrashRun.Report report;
      try {
        report = new CrashRun(seed, own).run();
      } catch (CrashFailure failure) {
        throw new CrashFailure(
            CrashRunOptions.draw(seed)
                + ": "
                + failure.getMessage()
                + "\n  the store is kept in "
                + own);
      }
      RealDirectories.deleteTree(own);
      return report;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
