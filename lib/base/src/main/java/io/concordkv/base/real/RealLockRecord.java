package io.concordkv.base.real;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// The content of a locked file: one line that names the process with the lock.
///
/// A program can lose its lock by mistake, for example when it copies the directory of its open
/// store. The kernel then drops the lock when the copy ends. Other processes find the file
/// unlocked, but with the record of a running process. The line contains
///
/// - the process id and the start time, which together are unique until the next boot,
/// - the ids of the boot and of the process namespace, in which the process id is valid,
/// - the id of the file, which distinguishes the original from a copy.
///
/// Only Linux has this information. On other platforms, and between containers, only the lock
/// counts.
record RealLockRecord(String pid, String start, String boot, String namespace) {
  private static final Path PROCESSES = Path.of("/proc");

  private static final int MAX_BYTES = 1024;

  /// Index of the start time among the fields after the process name in `/proc/PID/stat`.
  private static final int START = 20;

  /// The record of this process; null if the platform lacks the information.
  private static final @Nullable RealLockRecord SELF = self();

  private static @Nullable RealLockRecord self() {
    try {
      var pid = Long.toString(ProcessHandle.current().pid());
      var start = startOf(pid);
      var boot = Files.readString(PROCESSES.resolve("sys/kernel/random/boot_id")).strip();
      var namespace = Files.readSymbolicLink(PROCESSES.resolve("self/ns/pid")).toString();
      return start == null ? null : new RealLockRecord(pid, start, boot, namespace);
    } catch (IOException | UnsupportedOperationException _) {
      return null;
    }
  }

  /// The start time of a process, in ticks since the boot; null if it does not run.
  private static @Nullable String startOf(String pid) {
    try {
      var stat = Files.readString(PROCESSES.resolve(pid).resolve("stat"));
      var fields = stat.substring(stat.lastIndexOf(')') + 1).split(" ", -1);
      boolean ended = fields[1].equals("Z") || fields[1].equals("X");
      return ended ? null : fields[START];
    } catch (IOException _) {
      return null;
    }
  }

  private String line(String file) {
    return String.join(" ", pid, start, boot, namespace, file) + "\n";
  }

  /// Records that this process has locked the file with the id `file`. Without a record, for
  /// example on a full disk, only the lock counts.
  static void write(AsynchronousFileChannel channel, String file) {
    if (SELF != null) {
      try {
        channel.truncate(0);
        var line = ByteBuffer.wrap(SELF.line(file).getBytes(StandardCharsets.UTF_8));
        var _ = RealChannels.bytesOf(channel.write(line, 0));
      } catch (IOException _) {
        // The lock alone counts.
      }
    }
  }

  /// Removes the record, before the lock is released.
  static void clear(AsynchronousFileChannel channel) throws IOException {
    channel.truncate(0);
  }

  /// Whether the file has the record of another process that still runs.
  static boolean namesOtherProcess(AsynchronousFileChannel channel, String file)
      throws IOException {
    var bytes = ByteBuffer.allocate(MAX_BYTES);
    if (SELF == null || RealChannels.bytesOf(channel.read(bytes, 0)) <= 0) {
      return false;
    }
    var line = new String(bytes.array(), 0, bytes.position(), StandardCharsets.UTF_8);
    var parts = line.split(" ", 3);
    if (parts.length < 3 || parts[0].equals(SELF.pid) || !parts[0].matches("[0-9]+")) {
      return false;
    }
    var other = new RealLockRecord(parts[0], parts[1], SELF.boot, SELF.namespace);
    return line.equals(other.line(file)) && other.start.equals(startOf(other.pid));
  }
}
