package io.concordkv.storage.engine.lsm.transfer;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.codec.Crc32c;
import io.concordkv.base.codec.Sha256;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.checkpoint.UnfinishedCopy;
import io.concordkv.storage.engine.lsm.level.Levels;
import io.concordkv.storage.engine.lsm.level.LiveTables;
import io.concordkv.storage.engine.lsm.level.TableScrub;
import io.concordkv.storage.engine.lsm.level.TableStore;
import io.concordkv.storage.engine.lsm.manifest.Manifest;
import io.concordkv.storage.engine.lsm.manifest.ManifestEdit;
import io.concordkv.storage.engine.lsm.table.TableFormat;
import io.concordkv.storage.engine.lsm.table.TableInfo;
import io.concordkv.storage.engine.lsm.table.ValueFileFormat;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A copy of an engine's content in a directory of its own. Tables and value files are immutable,
/// so they are hard links. A manifest and a *seal* with the digest of each file complete it. The
/// seal is written last: a directory without one is no checkpoint.
///
/// A full checkpoint can be opened directly. One with a base has only the files that the base
/// lacks, in the same parent directory; [#restore] combines them. The format is
/// docs/formats/checkpoint.md.
///
/// @param base the name of the checkpoint with the other files; empty for a full one
/// @param mark the mark of the last batch
/// @param tables all tables
/// @param values all value files
public record LsmCheckpoint(String base, long mark, List<Stored> tables, List<Stored> values) {
  private static final int MAGIC = 0x434B4350;

  /// Version 1 has no value files.
  private static final int VERSION = 2;

  private static final int WITHOUT_VALUES = 1;
  private static final int DIGEST_BYTES = 32;
  private static final int READ_BYTES = 1 << 20;
  private static final int MAX_BASES = 10_000;
  private static final int MAX_SEAL_BYTES = 256 << 20;
  private static final String SEAL = "checkpoint";

  /// A table or a value file. Their ids are unique together.
  ///
  /// @param here whether the file is in this checkpoint instead of the base
  public record Stored(long id, Bytes digest, boolean here) {}

  public LsmCheckpoint {
    tables = List.copyOf(tables);
    values = List.copyOf(values);
  }

  private List<Stored> all() {
    return Stream.concat(tables.stream(), values.stream()).toList();
  }

  /// The result: `whole`, or the `failure` of a file operation.
  public record Attempt(@Nullable LsmCheckpoint whole, @Nullable FileException failure) {}

  /// Makes a checkpoint of the current levels by a worker, then runs `done` or `refused` on the
  /// loop. If the engine is closed meanwhile, neither may run.
  public static void start(
      TableStore store,
      LiveTables live,
      String target,
      String base,
      long mark,
      Consumer<LsmCheckpoint> done,
      Consumer<FileException> refused) {
    var held = live.levels().retain();
    live.background(
        () -> attempt(store, target, base, mark, held),
        attempt -> {
          live.release(held);
          if (attempt.whole() != null) {
            done.accept(attempt.whole());
          } else if (!store.isClosed()) {
            refused.accept(Objects.requireNonNull(attempt.failure()));
          }
        });
  }

  /// Makes a checkpoint of `levels`, which the caller holds. After a file error or damage the copy
  /// is removed, unless the engine is closed: a new owner of the directory may use the same name.
  /// Blocks.
  private static Attempt attempt(
      TableStore store, String target, String base, long mark, Levels levels) {
    var files = store.files();
    var known = new TreeMap<Long, Bytes>();
    try {
      files.createDirectories(target);
      if (!files.list(target).isEmpty()) {
        throw new FileException(FileException.Kind.EXISTS, "make a checkpoint in", target, null);
      }
      if (!base.isEmpty()) {
        read(files, sibling(target, base)).all().forEach(each -> known.put(each.id, each.digest));
      }
    } catch (FileException failed) {
      return new Attempt(null, failed);
    } catch (CorruptionError damagedBase) {
      return new Attempt(
          null, new FileException(FileException.Kind.FAILED, "use the base", base, damagedBase));
    }
    try {
      return new Attempt(new Copy(store, levels, target, known).write(base, mark), null);
    } catch (FileException failed) {
      return failed(store, target, failed);
    } catch (CorruptionError damaged) {
      var failed = new FileException(FileException.Kind.FAILED, "copy", store.directory(), damaged);
      return failed(store, target, failed);
    }
  }

  private static Attempt failed(TableStore store, String target, FileException failed) {
    if (!store.isClosed()) {
      UnfinishedCopy.remove(store.files(), target, failed);
    }
    return new Attempt(null, failed);
  }

  /// The files of an unfinished checkpoint.
  ///
  /// @param known the digests of the files in the base, by their ids
  private record Copy(TableStore store, Levels levels, String target, Map<Long, Bytes> known) {
    LsmCheckpoint write(String base, long mark) {
      var files = store.files();
      var placed = placed(levels);
      long nextFile = store.ids().above();
      var tables = new ArrayList<Stored>();
      var values = new TreeMap<Long, Stored>();
      try (var manifest = Manifest.open(files, target)) {
        for (var each : placed) {
          var table = each.table();
          var path = TableFormat.path(store.directory(), table);
          tables.add(add(path, TableFormat.path(target, table.id()), table.id()));
          for (var use : table.values()) {
            long file = use.file();
            var from = ValueFileFormat.path(store.directory(), file, table.copies());
            values.computeIfAbsent(file, _ -> add(from, ValueFileFormat.path(target, file), file));
          }
        }
        files.syncDirectory(target);
        var original = placed.stream().map(ManifestEdit.Placed::original).toList();
        manifest.append(
            new ManifestEdit(Manifest.MAIN_TREE, true, nextFile, mark, List.of(), original));
      }
      confirm(files, target);
      var checkpoint = new LsmCheckpoint(base, mark, tables, List.copyOf(values.values()));
      checkpoint.seal(files, target);
      return checkpoint;
    }

    /// Links a file, unless the base has the same digest for it.
    private Stored add(String from, String to, long id) {
      check(id);
      var digest = digest(store.files(), from);
      boolean here = !digest.equals(known.get(id));
      if (here) {
        store.files().link(from, to);
      }
      return new Stored(id, digest, here);
    }

    /// Reads the whole file. Damage is a [CorruptionError]: the digest of a damaged file would make
    /// it look valid.
    private void check(long file) {
      var parts = Objects.requireNonNull(TableScrub.parts(file, levels));
      while (!store.isClosed() && parts.getAsInt() > 0) {
        // Each part is checked as it is read.
      }
    }
  }

  /// Checks all bytes of the checkpoint in `directory` and of its bases.
  public static LsmCheckpoint verify(FileSystem files, String directory) {
    var checkpoint = read(files, directory);
    var _ = checkpoint.manifest(files, directory);
    for (var stored : checkpoint.all()) {
      var _ = checkpoint.find(files, directory, stored);
    }
    return checkpoint;
  }

  /// Restores the checkpoint in `directory` to `target`, which an engine can then open. Damage is a
  /// [CorruptionError]; the target is then not created.
  public static void restore(FileSystem files, String directory, String target) {
    var checkpoint = read(files, directory);
    var content = checkpoint.manifest(files, directory);
    var paths =
        checkpoint.all().stream().map(each -> checkpoint.find(files, directory, each)).toList();
    files.createDirectories(target);
    Check.that(files.list(target).isEmpty(), "a checkpoint is restored to an empty directory");
    try (var manifest = Manifest.open(files, target)) {
      for (var path : paths) {
        files.link(path, target + path.substring(path.lastIndexOf('/')));
      }
      files.syncDirectory(target);
      manifest.append(content);
    }
    confirm(files, target);
  }

  /// The content of the manifest in `directory`, which must name the same files as the seal.
  private ManifestEdit manifest(FileSystem files, String directory) {
    var content = Manifest.summary(files, directory, Manifest.MAIN_TREE);
    var named = new TreeSet<Long>();
    for (var placed : content.added()) {
      named.add(placed.table().id());
      placed.table().values().forEach(use -> named.add(use.file()));
    }
    var sealed = new TreeSet<Long>();
    all().forEach(stored -> sealed.add(stored.id));
    if (content.mark() != mark || !named.equals(sealed)) {
      throw damaged(directory, "its manifest differs from its seal");
    }
    return content;
  }

  /// Rewrites the manifest, so that the confirmation of its edit is durable. Without it, a damaged
  /// edit could pass for a torn one after a power cut.
  private static void confirm(FileSystem files, String directory) {
    Manifest.open(files, directory).close();
  }

  /// The path of a file, in this checkpoint or a base. Its digest is checked.
  private String find(FileSystem files, String directory, Stored stored) {
    var holder = directory;
    var checkpoint = this;
    for (int bases = 0; !checkpoint.has(stored); bases++) {
      if (checkpoint.base.isEmpty() || checkpoint.base.contains("/") || bases == MAX_BASES) {
        throw damaged(holder, "no checkpoint has the file " + stored.id);
      }
      holder = sibling(holder, checkpoint.base);
      checkpoint = read(files, holder);
    }
    var path =
        tables.contains(stored)
            ? TableFormat.path(holder, stored.id)
            : ValueFileFormat.path(holder, stored.id);
    if (!files.exists(path) || !digest(files, path).equals(stored.digest)) {
      throw new CorruptionError(path, 0, "it is not what the checkpoint says. Use another one");
    }
    return path;
  }

  private boolean has(Stored stored) {
    return all().stream().anyMatch(each -> each.here && each.id == stored.id);
  }

  private void seal(FileSystem files, String directory) {
    var out = new ByteWriter().u32(MAGIC).u32(VERSION).text(base).u64(mark);
    out.list(tables, LsmCheckpoint::write).list(values, LsmCheckpoint::write);
    out.u32(out.crc(0));
    try (var file = files.open(directory + "/" + SEAL, FileSystem.Mode.CREATE)) {
      file.write(0, out.finish().toByteBuffer());
      file.sync();
    }
    files.syncDirectory(directory);
  }

  /// Reads the seal of the checkpoint in `directory`, not its files. A missing or damaged seal is a
  /// [CorruptionError].
  public static LsmCheckpoint read(FileSystem files, String directory) {
    var path = directory + "/" + SEAL;
    if (!files.exists(path)) {
      throw damaged(
          directory, files.exists(directory) ? "it was never completed" : "it is missing");
    }
    try (var file = files.open(path, FileSystem.Mode.READ)) {
      if (file.size() > MAX_SEAL_BYTES) {
        throw damaged(directory, "no seal is so large: " + file.size() + " bytes");
      }
      var buffer = ByteBuffer.allocate((int) file.size());
      file.read(0, buffer);
      var bytes = Bytes.wrap(buffer.array());
      int end = bytes.length() - 4;
      if (end < 8 || Crc32c.of(bytes.slice(0, end)) != new ByteReader(bytes.slice(end)).u32()) {
        throw damaged(directory, "its seal's checksum does not match");
      }
      var in = new ByteReader(bytes.slice(0, end));
      int magic = in.u32();
      int version = in.u32();
      if (magic != MAGIC || version < WITHOUT_VALUES || version > VERSION) {
        throw damaged(directory, "its seal is not one of version 1 or 2");
      }
      var checkpoint =
          new LsmCheckpoint(
              in.text(),
              in.u64(),
              in.list(LsmCheckpoint::readStored),
              version == WITHOUT_VALUES ? List.of() : in.list(LsmCheckpoint::readStored));
      in.end();
      return checkpoint;
    }
  }

  private static void write(ByteWriter out, Stored stored) {
    out.u64(stored.id).raw(stored.digest).flag(stored.here);
  }

  private static Stored readStored(ByteReader in) {
    return new Stored(in.u64(), in.raw(DIGEST_BYTES), in.flag());
  }

  private static CorruptionError damaged(String directory, String why) {
    return new CorruptionError(
        "the checkpoint in " + directory + " cannot be used: " + why + ". Use another one");
  }

  private static String sibling(String directory, String name) {
    return directory.substring(0, directory.lastIndexOf('/') + 1) + name;
  }

  private static Bytes digest(FileSystem files, String path) {
    try (var file = files.open(path, FileSystem.Mode.READ)) {
      var sha256 = Sha256.start();
      var buffer = ByteBuffer.allocate((int) Math.min(READ_BYTES, Math.max(1, file.size())));
      for (long at = 0; at < file.size(); ) {
        at += file.read(at, buffer.clear());
        sha256.update(buffer.flip());
      }
      return Bytes.wrap(sha256.digest());
    }
  }

  /// All tables with their levels.
  static List<ManifestEdit.Placed> placed(Levels levels) {
    var placed = new ArrayList<ManifestEdit.Placed>();
    for (int level = 0; level < Levels.COUNT; level++) {
      for (var table : levels.level(level)) {
        TableInfo info = table.info();
        placed.add(new ManifestEdit.Placed(level, info));
      }
    }
    return placed;
  }
}
