package io.concordkv.testkit;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/// Changes of a [SimDisk] behind the back of its node. They count as damage.
public final class OtherProgram {
  private OtherProgram() {}

  /// Deletes the files with `part` in their paths.
  public static void erase(SimDisk disk, String part) {
    disk.everDamaged = true;
    disk.paths().stream().filter(path -> path.contains(part)).forEach(disk::delete);
  }

  /// Copies all files as they are in the page cache, like a snapshot of a virtual machine. The
  /// result replaces the content of the disk by that copy.
  public static Runnable copy(SimDisk disk) {
    var directories = directories(disk, "");
    var contents = new TreeMap<String, byte[]>();
    disk.paths().forEach(path -> contents.put(path, disk.content(path)));
    return () -> {
      erase(disk, "");
      var present = directories(disk, "");
      present.forEach(disk::syncDirectory);
      present.reversed().stream().filter(path -> !path.isEmpty()).forEach(disk::delete);
      directories.forEach(disk::createDirectories);
      contents.forEach((path, content) -> {
        var inode = disk.create(path);
        inode.write(0, ByteBuffer.wrap(content));
        inode.sync();
      });
      directories.forEach(disk::syncDirectory);
    };
  }

  /// `directory` and all below it, parents first.
  private static List<String> directories(SimDisk disk, String directory) {
    var all = new ArrayList<>(List.of(directory));
    for (var name : disk.list(directory)) {
      var path = directory.isEmpty() ? name : directory + "/" + name;
      if (disk.identity(path) == null) {
        all.addAll(directories(disk, path));
      }
    }
    return all;
  }
}
