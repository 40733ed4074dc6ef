package io.concordkv.embedded.backup;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem.Mode;
import io.concordkv.embedded.backup.BackupManifest.FileEntry;
import io.concordkv.embedded.files.CodecFile;
import io.concordkv.embedded.files.CodecRecord;
import io.concordkv.embedded.files.FileSystemDirectory;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/// Writes a backup: first a mark that it is incomplete, then its files, then its manifest. The next
/// backup of the same name replaces an incomplete one.
final class BackupWriter {
  private static final String UNFINISHED_MARK =
      BackupManifest.NAME + FileSystemDirectory.UNFINISHED;

  private final FileSystemDirectory parent;
  private final String name;
  private final FileCopier copier;
  private final ProgressMeter meter;

  /// @param pace receives the bytes of each read, and may block to limit the rate
  BackupWriter(
      FileSystemDirectory parent, String name, LongConsumer pace, ProgressMeter.Listener progress) {
    this.parent = parent;
    this.name = name;
    meter = new ProgressMeter(progress);
    copier =
        new FileCopier(read -> {
          meter.add(read);
          pace.accept(read);
        });
  }

  /// Copies the files `names` of `source`, except those that `base` has, and writes the manifest.
  /// Blocks.
  ///
  /// @param check verifies each copied file
  /// @param factory makes the manifest
  BackupManifest write(
      FileSystemDirectory source,
      List<String> names,
      @Nullable BackupManifest base,
      FileCheck check,
      BackupOrigin origin,
      NavigableMap<Bytes, CodecRecord> codecs,
      ManifestFactory factory) {
    var backup = parent.child(name);
    begin(backup);
    var known = filesOf(base);
    for (var file : names) {
      meter.expect(source.size(file));
    }
    var target = backup.child(BackupManifest.FILES);
    var stored = new ArrayList<FileEntry>();
    for (var file : names) {
      stored.add(store(source, target, file, known.get(file)));
      if (stored.getLast().own()) {
        check.check(target, file);
      }
    }
    target.sync();
    var manifest = factory.create(stored);
    origin.write(backup, manifest.id());
    CodecFile.write(backup, manifest.id(), codecs);
    manifest.write(backup);
    return manifest;
  }

  /// Verifies a copied file.
  interface FileCheck {
    void check(FileSystemDirectory directory, String name);
  }

  /// Makes the manifest for the copied files.
  interface ManifestFactory {
    BackupManifest create(List<FileEntry> files);
  }

  private void begin(FileSystemDirectory backup) {
    boolean free =
        !backup.exists()
            || backup.contains(UNFINISHED_MARK)
            || List.of(BackupOrigin.NAME, CodecFile.NAME)
                .containsAll(backup.files().list(backup.path()));
    if (backup.contains(BackupManifest.NAME) || !free) {
      throw new FileException(
          FileException.Kind.EXISTS, "make a backup in", backup.describe(), null);
    }
    backup.create();
    try (var mark = backup.files().open(backup.pathOf(UNFINISHED_MARK), Mode.WRITE)) {
      mark.sync();
    }
    backup.sync();
    var files = backup.child(BackupManifest.FILES);
    files.create();
    for (var left : files.files().list(files.path())) {
      files.deleteFile(left);
    }
  }

  private static Map<String, FileEntry> filesOf(@Nullable BackupManifest base) {
    var known = new HashMap<String, FileEntry>();
    if (base != null) {
      base.files().forEach(file -> known.put(file.name(), file));
    }
    return known;
  }

  private FileEntry store(
      FileSystemDirectory source,
      FileSystemDirectory target,
      String file,
      @Nullable FileEntry known) {
    if (known != null && known.length() == source.size(file)) {
      var read = copier.digest(source, file);
      if (read.sameContent(known)) {
        return read;
      }
      meter.expect(read.length()); // it is read once more
    }
    return copier.copy(source, target, file);
  }
}
