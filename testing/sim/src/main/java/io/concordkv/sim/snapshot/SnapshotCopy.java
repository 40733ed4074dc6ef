package io.concordkv.sim.snapshot;

import io.concordkv.base.env.FileSystem;
import io.concordkv.testkit.SimDisk;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;

/// A copy of the files of a snapshot and of its base snapshots, separate from the member's disk.
final class SnapshotCopy {
  private static final String DIRECTORY = "snapshots/";

  /// File contents by path, relative to the directory of all snapshots.
  private final TreeMap<String, byte[]> files = new TreeMap<>();

  /// Copies the durable files of the snapshots `names`, as a power cut would leave them.
  static SnapshotCopy durable(SimDisk disk, List<String> names) {
    var copy = new SnapshotCopy();
    var medium = disk.medium();
    for (var name : names) {
      for (var file : medium.list(DIRECTORY + name)) {
        copy.files.put(name + "/" + file, read(medium, DIRECTORY + name + "/" + file));
      }
    }
    return copy;
  }

  /// Copies the files of the snapshots `names` as a process reads them, including the page cache.
  static SnapshotCopy cached(SimDisk disk, List<String> names) {
    var copy = new SnapshotCopy();
    for (var path : disk.paths()) {
      if (names.stream().anyMatch(name -> path.startsWith(DIRECTORY + name + "/"))) {
        copy.files.put(path.substring(DIRECTORY.length()), disk.content(path));
      }
    }
    return copy;
  }

  private static byte[] read(FileSystem files, String path) {
    try (var file = files.open(path, FileSystem.Mode.READ)) {
      var bytes = ByteBuffer.allocate((int) file.size());
      file.read(0, bytes);
      return bytes.array();
    }
  }

  /// Whether all files of `directory` have the same content in both file systems.
  static boolean equal(FileSystem one, FileSystem other, String directory) {
    return one.list(directory).equals(other.list(directory))
        && one.list(directory).stream()
            .map(name -> directory + "/" + name)
            .allMatch(path -> Arrays.equals(read(one, path), read(other, path)));
  }

  SnapshotCopy copy() {
    var copy = new SnapshotCopy();
    copy.files.putAll(files);
    return copy;
  }

  boolean isEmpty() {
    return files.isEmpty();
  }

  /// Damage to a copy.
  ///
  /// @param file the first damaged file
  record Damage(String file, String what) {}

  /// Flips a bit, truncates a file, removes a file, or exchanges two files.
  Damage damage(SplittableRandom chance) {
    var paths = new ArrayList<String>();
    files.forEach((path, bytes) -> {
      if (bytes.length > 0) {
        paths.add(path);
      }
    });
    var path = paths.get(chance.nextInt(paths.size()));
    var bytes = Objects.requireNonNull(files.get(path));
    var other = paths.get(chance.nextInt(paths.size()));
    switch (chance.nextInt(6)) {
      case 0 -> {
        files.remove(path);
        return new Damage(path, "it is lost");
      }
      case 1 -> {
        int length = chance.nextInt(bytes.length);
        files.put(path, Arrays.copyOf(bytes, length));
        return new Damage(path, "it ends after " + length + " bytes");
      }
      case 2 -> {
        if (!Arrays.equals(bytes, files.get(other))) {
          files.put(path, files.put(other, bytes));
          return new Damage(path, "it is exchanged with " + other);
        }
      }
      default -> {
        // Most damage is a flipped bit.
      }
    }
    int at = chance.nextInt(bytes.length);
    var damaged = bytes.clone();
    damaged[at] ^= (byte) (1 << chance.nextInt(8));
    files.put(path, damaged);
    return new Damage(path, "it has another bit at " + at);
  }

  /// Writes and syncs all files of the copy below `directory`.
  void write(FileSystem target, String directory) {
    target.createDirectories(directory);
    files.forEach((path, bytes) -> {
      var parent = directory + "/" + path.substring(0, path.indexOf('/'));
      target.createDirectories(parent);
      try (var file = target.open(directory + "/" + path, FileSystem.Mode.CREATE)) {
        file.write(0, ByteBuffer.wrap(bytes));
        file.sync();
      }
      target.syncDirectory(parent);
    });
  }

  /// Whether the files below `directory` of `disk` still equal this copy.
  boolean unchanged(SimDisk disk, String directory) {
    var prefix = directory + "/";
    var found = disk.paths().stream().filter(path -> path.startsWith(prefix)).toList();
    return found.size() == files.size()
        && found.stream()
            .allMatch(path ->
                Arrays.equals(files.get(path.substring(prefix.length())), disk.content(path)));
  }
}
