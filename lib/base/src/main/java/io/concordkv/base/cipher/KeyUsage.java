package io.concordkv.base.cipher;

import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.base.real.EncryptedNames;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// The number and size of the files of each key in a directory.
public final class KeyUsage {
  /// Stands for files that are not encrypted.
  public static final String PLAIN = "";

  /// Stands for encrypted files with a damaged header.
  public static final String UNREADABLE = "?";

  /// @param example the path of one of the files
  public record Count(int files, long bytes, String example) {
    private Count plus(Count other) {
      return new Count(files + other.files, bytes + other.bytes, example);
    }
  }

  private final FileSystem files;
  private final SortedMap<String, Count> counts = new TreeMap<>();

  private KeyUsage(FileSystem files) {
    this.files = files;
  }

  /// Reads the headers of all files in and below `directory`. Needs no key.
  ///
  /// @param files without a layer that decrypts
  public static SortedMap<String, Count> of(FileSystem files, String directory) {
    return of(files, directory, List.of());
  }

  /// @param skipped names in `directory` that do not count, such as those of lock files
  public static SortedMap<String, Count> of(
      FileSystem files, String directory, List<String> skipped) {
    var usage = new KeyUsage(files);
    for (var name : files.list(directory)) {
      if (!skipped.contains(name)) {
        usage.visit(directory.isEmpty() ? name : directory + "/" + name);
      }
    }
    return Collections.unmodifiableSortedMap(usage.counts);
  }

  private void visit(String path) {
    try {
      if (!path.endsWith(EncryptedNames.SUFFIX)) {
        if (isDirectory(files, path)) {
          files.list(path).forEach(name -> visit(path + "/" + name));
          return;
        }
        add(PLAIN, path);
        return;
      }
      try (var file = files.open(path, FileSystem.Mode.READ)) {
        var header = file.size() == 0 ? null : FileHeader.read(file);
        if (file.size() > 0) {
          add(header == null ? UNREADABLE : header.keyId(), path);
        }
      }
    } catch (FileException gone) {
      if (gone.kind() != FileException.Kind.NOT_FOUND) {
        throw gone;
      }
      // A running node deletes files.
    }
  }

  static boolean isDirectory(FileSystem files, String path) {
    try {
      files.list(path);
      return true;
    } catch (FileException notADirectory) {
      return false;
    }
  }

  private void add(String key, String path) {
    counts.merge(key, new Count(1, files.size(path), path), Count::plus);
  }
}
