package io.concordkv.base.real;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Detects a disk that has free bytes, but room for too few files. Java does not report inodes, so
/// this class calls `statvfs`. It does so only on 64-bit Linux, and if the program has enabled
/// native access; otherwise the JVM would print a warning.
final class FreeInodes {
  /// The inodes that are kept for the log, flushes and compactions.
  private static final long RESERVE = 64;

  /// Larger than `struct statvfs`, whose first fields are the same in glibc and musl.
  private static final int RESULT_BYTES = 256;

  private static final int TOTAL_OFFSET = 40;
  private static final int AVAILABLE_OFFSET = 56;
  private static final @Nullable MethodHandle STATVFS = link();

  private FreeInodes() {}

  @SuppressWarnings("restricted")
  private static @Nullable MethodHandle link() {
    if (!FreeInodes.class.getModule().isNativeAccessEnabled()
        || !"Linux".equals(System.getProperty("os.name"))
        || ADDRESS.byteSize() != Long.BYTES) {
      return null;
    }
    try {
      var linker = Linker.nativeLinker();
      var signature = FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS);
      return linker
          .defaultLookup()
          .find("statvfs")
          .map(address -> linker.downcallHandle(address, signature))
          .orElse(null);
    } catch (UnsupportedOperationException _) {
      return null;
    }
  }

  /// Whether the disk of `directory` has fewer free inodes than the reserve; false if unknown.
  static boolean areScarce(Path directory) {
    if (STATVFS == null) {
      return false;
    }
    long total;
    long available;
    try (var arena = Arena.ofConfined()) {
      var result = arena.allocate(RESULT_BYTES, Long.BYTES);
      if ((int) STATVFS.invokeExact(arena.allocateFrom(directory.toString()), result) != 0) {
        return false;
      }
      total = result.get(JAVA_LONG, TOTAL_OFFSET);
      available = result.get(JAVA_LONG, AVAILABLE_OFFSET);
    } catch (Error fatal) {
      throw fatal;
    } catch (Throwable unexpected) {
      throw new IllegalStateException(unexpected);
    }
    return areScarce(directory, total, available);
  }

  /// A file system without a limit may report a total of 0, a negative count, or no free inode. So
  /// a count of 0 is verified with a file.
  static boolean areScarce(Path directory, long total, long available) {
    if (total == 0 || available != 0) {
      return total != 0 && available > 0 && available < RESERVE;
    }
    try {
      Files.delete(Files.createTempFile(directory, ".inode", ".tmp"));
      return false;
    } catch (IOException failed) {
      return FullDisk.isNamedBy(failed);
    }
  }
}
