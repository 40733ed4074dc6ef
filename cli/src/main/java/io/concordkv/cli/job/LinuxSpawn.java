package io.concordkv.cli.job;

import static io.concordkv.cli.job.LinuxCalls.call;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.concordkv.member.text.ByteText;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/// Starts a program with `posix_spawn`. A `ProcessBuilder` would close the caller's descriptors,
/// and replace the bytes of arguments and variables that are not UTF-8.
final class LinuxSpawn {
  private static final int ENOEXEC = 8;
  private static final int SIGCHLD = 17;
  private static final int POSIX_SPAWN_SETSIGMASK = 8;

  /// More than the size of `posix_spawnattr_t` and `posix_spawn_file_actions_t`.
  private static final int STRUCT_BYTES = 1024;

  private LinuxSpawn() {}

  /// Starts a program with an empty input. The caller must [#await] it.
  ///
  /// @throws IOException with the reason of the system
  static ProcessHandle start(List<String> words, Map<String, String> environment)
      throws IOException {
    int bound = JobFileLimit.ownDescriptorBound();
    return JobFileLimit.during(bound, () -> spawn(words, environment, bound));
  }

  private static ProcessHandle spawn(
      List<String> words, Map<String, String> environment, int descriptorBound) throws IOException {
    // If the caller ignores this signal, the system would discard the exit status.
    call("signal", SIGCHLD, 0);
    try (var arena = Arena.ofConfined()) {
      var pid = arena.allocate(JAVA_INT);
      long actions = arena.allocate(STRUCT_BYTES, Long.BYTES).address();
      long attributes = arena.allocate(STRUCT_BYTES, Long.BYTES).address();
      long variables =
          texts(arena, environment.entrySet().stream().map(e -> e.getKey() + "=" + e.getValue()));
      call("posix_spawn_file_actions_init", actions);
      call("posix_spawnattr_init", attributes);
      try {
        // The initial mask is empty. Threads of the JVM block SIGQUIT.
        call("posix_spawnattr_setflags", attributes, POSIX_SPAWN_SETSIGMASK);
        call("posix_spawn_file_actions_addopen", actions, 0, text(arena, "/dev/null"));
        closeOwnDescriptors(actions, descriptorBound);
        long file = text(arena, words.getFirst());
        long arguments = texts(arena, words.stream());
        int error =
            call("posix_spawnp", pid.address(), file, actions, attributes, arguments, variables);
        if (error == ENOEXEC) {
          // A script without `#!` needs a shell.
          file = text(arena, "/bin/sh");
          arguments =
              texts(arena, Stream.concat(Stream.of("sh", "-c", "\"$0\" \"$@\""), words.stream()));
          error =
              call("posix_spawn", pid.address(), file, actions, attributes, arguments, variables);
        }
        if (error != 0) {
          throw new IOException(reason(error));
        }
        return ProcessHandle.of(pid.get(JAVA_INT, 0))
            .orElseThrow(() -> new IOException("/proc does not show its process"));
      } finally {
        call("posix_spawn_file_actions_destroy", actions);
        call("posix_spawnattr_destroy", attributes);
      }
    }
  }

  /// The C library ignores the actions for descriptors that are not open.
  private static void closeOwnDescriptors(long actions, int bound) {
    var kept = CallerState.descriptors();
    for (int each = 3; each < bound; each++) {
      if (!kept.contains(each)) {
        call("posix_spawn_file_actions_addclose", actions, each);
      }
    }
  }

  /// Blocks until the program ends. Returns its exit code, or 128 plus the signal that killed it.
  static int await(ProcessHandle program) {
    try (var arena = Arena.ofConfined()) {
      var result = arena.allocate(JAVA_INT);
      while (call("waitpid", program.pid(), result.address()) < 0) {
        if (!program.isAlive()) {
          throw new IllegalStateException("the exit status of the program is lost");
        }
      }
      int status = result.get(JAVA_INT, 0);
      int signal = status & 0x7f;
      return signal == 0 ? (status >> 8) & 0xff : 128 + signal;
    }
  }

  private static String reason(int error) {
    return switch (error) {
      case 2 -> "No such file or directory";
      case 7 -> "Argument list too long";
      case 11 -> "Resource temporarily unavailable";
      case 12 -> "Cannot allocate memory";
      case 13 -> "Permission denied";
      case 20 -> "Not a directory";
      case 26 -> "Text file busy";
      default -> "error " + error + " of the system";
    };
  }

  private static long text(Arena arena, String text) {
    var bytes = ByteText.encode(text).toByteArray();
    return arena.allocateFrom(JAVA_BYTE, Arrays.copyOf(bytes, bytes.length + 1)).address();
  }

  /// Returns the address of an array of C strings that ends with a null pointer.
  private static long texts(Arena arena, Stream<String> texts) {
    var pointers = LongStream.concat(texts.mapToLong(each -> text(arena, each)), LongStream.of(0));
    return arena.allocateFrom(JAVA_LONG, pointers.toArray()).address();
  }
}
