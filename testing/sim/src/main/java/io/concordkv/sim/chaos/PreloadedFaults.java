package io.concordkv.sim.chaos;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Injects disk and clock faults into a process that was started with [#environment]. A preloaded
/// library (`spoil.c`) reads the faults from a small shared file.
final class PreloadedFaults {
  private static final int CONTROL_BYTES = 24;
  private static final int SYNC_FAILS = 0;
  private static final int SYNC_DELAY = 4;
  private static final int NO_SPACE = 8;
  private static final int CLOCK_OFFSET = 16;
  private static final long COMPILER_SECONDS = 60;

  private final Path library;
  private final Path file;
  private final ByteBuffer control;

  private PreloadedFaults(Path library, Path file) {
    this.library = library;
    this.file = file;
    try (var channel =
        FileChannel.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      control =
          channel
              .map(FileChannel.MapMode.READ_WRITE, 0, CONTROL_BYTES)
              .order(ByteOrder.nativeOrder());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    calm();
  }

  /// Compiles the library into `directory`. Prints a message and returns null if that is not
  /// possible.
  static @Nullable Path compile(Path directory) {
    var source = directory.resolve("spoil.c");
    var library = directory.resolve("spoil.so");
    try (InputStream text =
        Objects.requireNonNull(PreloadedFaults.class.getResourceAsStream("spoil.c"))) {
      Files.write(source, text.readAllBytes());
      var compiler =
          new ProcessBuilder(
                  "gcc",
                  "-O2",
                  "-shared",
                  "-fPIC",
                  "-o",
                  library.toString(),
                  source.toString(),
                  "-ldl")
              .redirectErrorStream(true)
              .redirectOutput(directory.resolve("spoil.log").toFile())
              .start();
      if (compiler.waitFor(COMPILER_SECONDS, TimeUnit.SECONDS) && compiler.exitValue() == 0) {
        return library;
      }
      System.out.println(
          "skipped: spoiled disks and clocks, since spoil.c does not compile here (see "
              + directory.resolve("spoil.log")
              + ")");
    } catch (IOException noCompiler) {
      System.out.println(
          "skipped: spoiled disks and clocks, since there is no gcc: " + noCompiler.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return null;
  }

  static PreloadedFaults of(Path library, Path file) {
    return new PreloadedFaults(library, file);
  }

  /// Returns the environment variables that connect a process to this object.
  Map<String, String> environment() {
    return Map.of("LD_PRELOAD", library.toString(), "CHAOS_CONTROL", file.toString());
  }

  void syncsFail(boolean fail) {
    control.putInt(SYNC_FAILS, fail ? 1 : 0);
  }

  void syncsTake(int millis) {
    control.putInt(SYNC_DELAY, millis);
  }

  void noSpace(boolean full) {
    control.putInt(NO_SPACE, full ? 1 : 0);
  }

  /// Shifts the time of day by `millis` milliseconds.
  void clockOff(long millis) {
    control.putLong(CLOCK_OFFSET, millis);
  }

  /// Removes all disk faults. The clock keeps its offset.
  void calm() {
    syncsFail(false);
    syncsTake(0);
    noSpace(false);
  }
}
