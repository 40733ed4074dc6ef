package io.concordkv.base.real;

import java.io.IOException;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.security.Security;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// File locks that last until their owner releases them or the process ends.
///
/// POSIX locks belong to the process. The kernel drops them as soon as the process closes any
/// channel of the file, so a refused attempt to lock a file again would unlock it. Therefore:
///
/// 1. A file that this JVM has locked is never opened. Files are identified by device and inode, so
///    links and relative paths do not matter.
/// 2. The list of locked files is a security property, because all copies of this class in
///    different class loaders share it. Test frameworks do not restore old values of security
///    properties, unlike system properties.
/// 3. If other code of this JVM has locked a file, the channel opened here stays open as long as
///    that lock.
/// 4. A static map refers to each lock, so that it lasts even if its owner is unreachable.
/// 5. The file names the process that has locked it, in case other code of the process opens and
///    closes the file ([RealLockRecord]).
///
/// A lock counts only if its file still has its name: the previous owner may have deleted it.
final class RealFileLocks {
  /// The monitor of all copies of this class: equal literals are one object in a JVM. The copies
  /// can be of different releases, so this text must never change.
  private static final Object MONITOR = "io.concordkv.base.env.RealFileLocks";

  /// The property with the ids of the locked files, one on each line.
  private static final String LOCKED = "io.concordkv.locked-files";

  /// Limit of attempts to lock a file that other processes delete and create again.
  private static final int MAX_ATTEMPTS = 100;

  private static final Map<String, Held> HELD = new HashMap<>();

  /// Channels that must stay open, by the id of their file.
  private static final Map<String, Kept> KEPT_OPEN = new HashMap<>();

  private record Kept(AsynchronousFileChannel channel, boolean shared) {}

  /// The result of an attempt to lock an open file.
  private enum Outcome {
    DONE,
    /// Other code of this JVM has locked it.
    LOCKED_HERE,
    LOCKED_ELSEWHERE,
    /// The file lost its name before it was locked.
    RENAMED,
    FAILED
  }

  /// A lock taken by this copy of the class.
  private static final class Held {
    private final String id;
    private final AsynchronousFileChannel channel;
    private final boolean shared;

    /// The number of open locks on the file. Only a shared lock has more than one.
    private int owners;

    private Held(String id, AsynchronousFileChannel channel, boolean shared) {
      this.id = id;
      this.channel = channel;
      this.shared = shared;
    }
  }

  private RealFileLocks() {}

  /// Locks `file`. An exclusive lock creates the file if it is missing.
  ///
  /// @param shared whether other shared locks are allowed at the same time; needs no write
  ///   permission
  /// @return closes the lock; null if the file is locked already
  static @Nullable AutoCloseable lock(Path file, boolean shared) throws IOException {
    synchronized (MONITOR) {
      for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
        if (!shared) {
          create(file);
        }
        var id = id(file);
        var held = HELD.get(id);
        if (held != null) {
          return held.shared && shared ? own(held) : null;
        }
        if (locked().contains(id) || isLockedByOtherCode(id)) {
          return null;
        }
        var channel = open(file, shared);
        var outcome = Outcome.FAILED;
        try {
          outcome = lock(file, id, channel, shared);
        } finally {
          if (outcome == Outcome.LOCKED_HERE) {
            KEPT_OPEN.put(id, new Kept(channel, shared));
          } else if (outcome != Outcome.DONE) {
            channel.close();
          }
        }
        if (outcome == Outcome.DONE) {
          return own(hold(new Held(id, channel, shared)));
        } else if (outcome != Outcome.RENAMED) {
          return null;
        }
      }
      return null;
    }
  }

  private static void create(Path file) throws IOException {
    if (!Files.exists(file)) {
      try {
        Files.createFile(file);
      } catch (FileAlreadyExistsException _) {
        // Another process created the file first.
      }
    }
  }

  private static String id(Path file) throws IOException {
    var key = Files.readAttributes(file, BasicFileAttributes.class).fileKey();
    return key == null ? file.toRealPath().toString() : key.toString();
  }

  private static boolean stillHas(Path file, String id) throws IOException {
    try {
      return id(file).equals(id);
    } catch (NoSuchFileException _) {
      return false;
    }
  }

  private static AsynchronousFileChannel open(Path file, boolean shared) throws IOException {
    return shared
        ? RealChannels.open(file, Set.of(StandardOpenOption.READ))
        : RealChannels.open(file, Set.of(StandardOpenOption.READ, StandardOpenOption.WRITE));
  }

  private static Outcome lock(Path file, String id, AsynchronousFileChannel channel, boolean shared)
      throws IOException {
    try {
      if (channel.tryLock(0, Long.MAX_VALUE, shared) == null) {
        return Outcome.LOCKED_ELSEWHERE;
      }
    } catch (OverlappingFileLockException _) {
      return Outcome.LOCKED_HERE;
    }
    if (RealLockRecord.namesOtherProcess(channel, id)) {
      return Outcome.LOCKED_ELSEWHERE;
    }
    return stillHas(file, id) ? Outcome.DONE : Outcome.RENAMED;
  }

  /// Whether the file is locked by code of this JVM that does not use the list.
  private static boolean isLockedByOtherCode(String id) throws IOException {
    var kept = KEPT_OPEN.get(id);
    if (kept == null) {
      return false;
    }
    try {
      var _ = kept.channel.tryLock(0, Long.MAX_VALUE, kept.shared);
    } catch (OverlappingFileLockException _) {
      return true;
    }
    KEPT_OPEN.remove(id);
    kept.channel.close();
    return false;
  }

  private static Held hold(Held held) {
    if (!held.shared) {
      RealLockRecord.write(held.channel, held.id);
    }
    HELD.put(held.id, held);
    var locked = locked();
    locked.add(held.id);
    publish(locked);
    return held;
  }

  private static Set<String> locked() {
    var ids = new TreeSet<String>();
    var listed = Security.getProperty(LOCKED);
    if (listed != null) {
      listed.lines().forEach(ids::add);
    }
    return ids;
  }

  private static void publish(Set<String> locked) {
    Security.setProperty(LOCKED, String.join("\n", locked));
  }

  private static AutoCloseable own(Held held) {
    held.owners++;
    var released = new AtomicBoolean();
    return () -> {
      if (released.compareAndSet(false, true)) {
        release(held);
      }
    };
  }

  private static void release(Held held) throws IOException {
    synchronized (MONITOR) {
      held.owners--;
      if (held.owners == 0) {
        HELD.remove(held.id);
        var locked = locked();
        locked.remove(held.id);
        publish(locked);
        try (var channel = held.channel) {
          if (!held.shared) {
            RealLockRecord.clear(channel);
          }
        }
      }
    }
  }
}
