package io.concordkv.base.real;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.text.FileText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/// Reads secrets from outside of the process. Messages contain no part of them.
public final class RealSecrets {
  private static final int MAX_BYTES = 1 << 20;
  private static final int COMMAND_SECONDS = 30;

  /// The wait for the end of the error output, which a daemon of the command may keep open.
  private static final Duration LAST_ERRORS = Duration.ofSeconds(1);

  private RealSecrets() {}

  /// The text of the file `path`, at most 1 MiB.
  public static String ofFile(Path path) {
    try (var in = Files.newInputStream(path)) {
      return text(in.readNBytes(MAX_BYTES + 1), path.toString());
    } catch (IOException failed) {
      throw bad("cannot read the encryption keys in " + path + ": " + failed);
    }
  }

  /// The JVM raises its soft limit of open files. The launcher has recorded that of the caller.
  private static String withCallerFileLimit(String command) {
    var limit = Long.getLong("concord.caller.files");
    return limit == null ? command : "ulimit -S -n " + limit + " 2>/dev/null; " + command;
  }

  /// The output of `command`, which the shell `/bin/sh` runs within 30 seconds. Its error output
  /// goes to that of this process. Neither that nor the messages contain the command, which may
  /// have a token in it.
  public static String ofCommand(String command) {
    Process process = null;
    try {
      process =
          new ProcessBuilder("/bin/sh", "-c", withCallerFileLimit(command))
              .redirectInput(ProcessBuilder.Redirect.from(Path.of("/dev/null").toFile()))
              .start();
      var running = process;
      var errors =
          Thread.ofPlatform()
              .name("key-command")
              .daemon()
              .start(() -> showErrors(running, command));
      process
          .onExit()
          .orTimeout(COMMAND_SECONDS, TimeUnit.SECONDS)
          .exceptionally(late -> {
            running.descendants().forEach(ProcessHandle::destroyForcibly);
            return running.destroyForcibly();
          });
      var output = process.getInputStream().readNBytes(MAX_BYTES + 1);
      var text = text(output, "the output of the encryption key command");
      int exit = process.waitFor();
      var _ = errors.join(LAST_ERRORS);
      if (exit != 0) {
        throw bad(
            "the encryption key command failed or took over "
                + COMMAND_SECONDS
                + " s (exit code "
                + exit
                + ")");
      }
      return text;
    } catch (IOException failed) {
      throw bad("cannot run the encryption key command, or read its output: " + failed);
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw bad("the encryption key command was interrupted");
    } finally {
      if (process != null) {
        process.destroyForcibly();
      }
    }
  }

  private static void showErrors(Process process, String command) {
    try (var errors = process.errorReader(StandardCharsets.UTF_8)) {
      new CommandRedaction(command).copy(errors, System.err);
    } catch (IOException _) {
      // The stream is closed when the command is killed, and the caller reports that.
    }
  }

  private static String text(byte[] bytes, String source) throws IOException {
    if (bytes.length > MAX_BYTES) {
      throw bad(source + " has more than " + MAX_BYTES + " bytes");
    }
    return FileText.decode(bytes);
  }

  private static ConcordException bad(String why) {
    return new ConcordException(ErrorCode.BAD_SETTING, why + ". Nothing was changed");
  }
}
