package io.concordkv.sim.chaos;

import io.concordkv.base.real.RealDirectories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// `make chaos`: runs one cluster after the other, each with another seed. It stops at the first
/// failure and keeps the data and logs of that run.
public final class ChaosSeries {
  private final Path directory;
  private final List<String> command;

  /// @param directory for the data and logs of the runs; created if it does not exist
  /// @param command command that starts a node, without the flags added by the test
  public ChaosSeries(Path directory, List<String> command) {
    this.directory = directory.toAbsolutePath();
    this.command = List.copyOf(command);
  }

  /// @param arguments number of runs, seconds per run, first seed, directory, and the command that
  ///   starts a node
  public static void main(String[] arguments) {
    if (arguments.length < 5) {
      System.err.println("usage: chaos RUNS SECONDS SEED DIRECTORY COMMAND...");
      System.exit(2);
    }
    int runs = Integer.parseInt(arguments[0]);
    var seconds = Duration.ofSeconds(Long.parseLong(arguments[1]));
    long seed =
        arguments[2].isEmpty() ? System.nanoTime() & 0xFFFFFF : Long.parseLong(arguments[2]);
    var command = List.of(arguments).subList(4, arguments.length);
    var chaos = new ChaosSeries(Path.of(arguments[3]), command);
    try {
      for (int i = 0; i < runs; i++) {
        System.out.println(chaos.run(seed + i, seconds));
      }
      System.out.println(runs + " runs of " + seconds.toSeconds() + " s, all clean");
    } catch (ChaosFailure | RuntimeException failure) {
      failure.printStackTrace();
      System.exit(1);
    }
    System.exit(0);
  }

  /// Runs one seed. Its files are deleted unless the run fails.
  public ChaosRun.Report run(long seed, Duration duration) {
    var own = directory.resolve("seed-" + seed);
    try {
      RealDirectories.deleteTree(own);
      Files.createDirectories(own);
      var library = PreloadedFaults.compile(own);
      var report = new ChaosRun(own, command, library, seed, duration).run();
      RealDirectories.deleteTree(own);
      return report;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (ChaosFailure failure) {
      System.err.println("seed " + seed + " FAILED; data and logs are in " + own);
      throw failure;
    }
  }
}
