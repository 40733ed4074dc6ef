package io.concordkv.embedded.backup;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.embedded.files.ChecksummedFile;
import io.concordkv.embedded.files.FileSystemDirectory;
import io.concordkv.embedded.log.LogArchive;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// The file that completes a backup: it lists all files with their digests and is written last. A
/// directory without it is no backup. The format is docs/formats/backup.md.
///
/// @param id a random number for each backup, so that a base is not confused with another one of
///   the same name
/// @param store the id of the store
/// @param settings of the engine
/// @param from the backup has the commits after this one, or a base that has the earlier ones
/// @param to all commits up to this one are in the backup or its bases
/// @param time when the backup began, in milliseconds since 1970
/// @param files all files, in [#FILES] of this backup or of one that it is based on
public record BackupManifest(
    long id,
    long store,
    Kind kind,
    @Nullable Base base,
    String engine,
    SortedMap<String, String> settings,
    long from,
    long to,
    long time,
    List<FileEntry> files) {
  public static final String NAME = "BACKUP";

  /// The directory of the files.
  static final String FILES = "files";

  private static final ChecksummedFile FORMAT =
      new ChecksummedFile(0x434B4255, 1, "manifest of a backup");
  private static final List<Kind> KINDS = List.of(Kind.FULL, Kind.FILES, Kind.LOG);
  private static final long MAX_BYTES = 256 << 20;
  private static final int DIGEST_BYTES = 32;
  private static final int MAX_BASES = 10_000;

  /// The content of a backup.
  public enum Kind {
    /// All files of an engine.
    FULL,
    /// The files of an engine that are not in the base.
    FILES,
    /// The log since the base.
    LOG
  }

  /// The backup that another one is based on, in the same directory.
  public record Base(String name, long id) {}

  /// @param own whether the file is in this backup, not in one that it is based on
  public record FileEntry(String name, long length, Bytes digest, boolean own) {
    boolean sameContent(FileEntry other) {
      return length == other.length && digest.equals(other.digest);
    }
  }

  public BackupManifest {
    settings = Collections.unmodifiableSortedMap(new TreeMap<>(settings));
    files = List.copyOf(files);
  }

  public void write(FileSystemDirectory backup) {
    var out = FORMAT.begin().u64(id).u64(store).u8(KINDS.indexOf(kind)).flag(base != null);
    if (base != null) {
      out.text(base.name).u64(base.id);
    }
    out.text(engine);
    out.list(
        List.copyOf(settings.entrySet()), (w, each) -> w.text(each.getKey()).text(each.getValue()));
    out.u64(from).u64(to).u64(time);
    out.list(
        files, (w, each) -> w.text(each.name).u64(each.length).raw(each.digest).flag(each.own));
    FORMAT.write(backup, NAME, out);
  }

  /// Reads the manifest of the backup `name` in `parent`. Throws a [ConcordException] if there is
  /// none, and a [CorruptionError] if it is damaged.
  public static BackupManifest read(FileSystemDirectory parent, String name) {
    var backup = parent.child(name);
    if (!backup.contains(NAME)) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          backup.exists()
              ? "there is no complete backup in " + backup.describe() + ": use another one"
              : "there is no backup " + backup.describe());
    }
    var in = FORMAT.read(backup, NAME, MAX_BYTES);
    var manifest =
        new BackupManifest(
            in.u64(),
            in.u64(),
            kind(in.u8(), backup),
            in.flag() ? new Base(in.text(), in.u64()) : null,
            in.text(),
            settings(in),
            in.u64(),
            in.u64(),
            in.u64(),
            in.list(each ->
                new FileEntry(each.text(), each.u64(), each.raw(DIGEST_BYTES), each.flag())));
    in.end();
    if (!manifest.hasPlainNames()) {
      throw new CorruptionError(
          backup.files().describe(backup.pathOf(NAME)),
          0,
          "it contains an invalid file name or length");
    }
    return manifest;
  }

  /// Whether no name leads to another directory: a restore writes files with these names.
  private boolean hasPlainNames() {
    return (base == null || isPlain(base.name))
        && files.stream().allMatch(each -> isPlain(each.name) && each.length >= 0);
  }

  private static boolean isPlain(String name) {
    return !name.isEmpty()
        && !name.equals(".")
        && !name.equals("..")
        && name.indexOf('/') < 0
        && name.indexOf('\\') < 0;
  }

  private static Kind kind(int number, FileSystemDirectory backup) {
    if (number >= KINDS.size()) {
      throw new CorruptionError("the backup in " + backup.describe() + " has an unknown kind");
    }
    return KINDS.get(number);
  }

  private static SortedMap<String, String> settings(ByteReader in) {
    var settings = new TreeMap<String, String>();
    in.list(each -> Map.entry(each.text(), each.text()))
        .forEach(each -> settings.put(each.getKey(), each.getValue()));
    return settings;
  }

  /// The bytes of the files that lie in this backup.
  public long ownBytes() {
    return files.stream().filter(FileEntry::own).mapToLong(FileEntry::length).sum();
  }

  /// A backup with its name.
  public record Named(String name, BackupManifest manifest) {}

  /// The backup `name` and those that it is based on, starting with the full one. Throws a
  /// [CorruptionError] if a base is missing or is another backup.
  public static List<Named> chain(FileSystemDirectory parent, String name) {
    var chain = new ArrayList<Named>();
    var manifest = read(parent, name);
    chain.add(new Named(name, manifest));
    for (var base = manifest.base; base != null; base = manifest.base) {
      var above = chain.getLast().name;
      if (!parent.child(base.name).contains(NAME)) {
        throw new CorruptionError(
            "the backup "
                + above
                + " is based on "
                + base.name
                + ", and there is no complete backup "
                + parent.child(base.name).describe()
                + ": restore that backup, or use another one");
      }
      manifest = read(parent, base.name);
      if (manifest.id != base.id || chain.size() > MAX_BASES) {
        throw new CorruptionError(
            "the backup "
                + above
                + " is based on another "
                + base.name
                + " than the one in "
                + parent.child(base.name).describe()
                + ": restore that base, or use another backup");
      }
      chain.add(new Named(base.name, manifest));
    }
    Collections.reverse(chain);
    return chain;
  }

  /// Removes from the archive what no restore of that backup or a newer one needs. Returns the
  /// number of removed segments.
  public static int prune(LogArchive archive, FileSystemDirectory parent, String name) {
    var chain = chain(parent, name);
    // The backup may have been interrupted before its manifest was durable.
    parent.sync();
    chain.forEach(each -> parent.child(each.name()).sync());
    var manifest = chain.getLast().manifest();
    if (archive.store() != manifest.store()) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          "the archive %s and the backup %s belong to different stores"
              .formatted(archive.directory().describe(), parent.child(name).describe()));
    }
    return archive.prune(manifest.to());
  }
}
