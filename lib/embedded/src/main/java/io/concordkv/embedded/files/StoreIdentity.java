package io.concordkv.embedded.files;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.codec.Crc32c;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileException;
import io.concordkv.base.env.FileSystem;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The file STORE, which makes a directory a store. It names the engine and its directory. It gets
/// its name only when it is complete and durable. The format is docs/formats/embedded.md.
///
/// @param id a random number for each store, so that its log is not taken for that of another one
/// @param inactive an engine without valid data: an incomplete copy, or one that the store no
///   longer uses
public record StoreIdentity(long id, EngineDirectory current, @Nullable EngineDirectory inactive) {
  public static final String NAME = "STORE";
  private static final String UNFINISHED = "STORE.new";
  private static final int MAGIC = 0x434B4442;
  private static final int VERSION = 3;

  /// The version without an id.
  private static final int VERSION_2 = 2;

  private static final long NO_ID = 0;
  private static final int MAX_BYTES = 1 << 10;

  /// An engine and its directory.
  ///
  /// @param engine the name of the engine
  /// @param number how many engines the store has used before
  public record EngineDirectory(String engine, int number) {
    public String path() {
      return number == 0 ? StoreLayout.ENGINE : StoreLayout.ENGINE + "-" + number;
    }

    /// Whether `name` can be the directory of an engine of a store.
    public static boolean isDirectory(String name) {
      return name.equals(StoreLayout.ENGINE) || name.startsWith(StoreLayout.ENGINE + "-");
    }
  }

  /// Reads or creates the file before the store is opened. This is the first file of a store:
  /// throws a [CorruptionError] if it is missing while others exist. Only the empty directories of
  /// the engine and the log precede it. They tell a new store from a checkpoint that has lost its
  /// files.
  public static StoreIdentity open(Env env, String engine) {
    var files = env.files();
    if (files.exists(NAME)) {
      // The process that created the file may have ended before its name was durable.
      files.syncDirectory("");
    } else {
      var left =
          files.list("").stream()
              .filter(name -> name.equals(StoreLayout.LOG) || EngineDirectory.isDirectory(name))
              .toList();
      var first = List.of(StoreLayout.ENGINE, StoreLayout.LOG);
      boolean isNew =
          left.isEmpty()
              || files.list("").stream()
                  .filter(StoreLayout::isStored)
                  .allMatch(name -> first.contains(name) && files.list(name).isEmpty());
      if (!isNew) {
        throw new CorruptionError(
            "%s has %s of a store, but its file %s is missing: restore that file or a backup, or build a new store from the rest with concord engine repair --engine=NAME"
                .formatted(files.describe(""), String.join(", ", left), NAME));
      }
      first.forEach(files::createDirectories);
      files.syncDirectory("");
    }
    return openOrCreate(env, "", engine);
  }

  /// Reads the file, or creates it. Throws a [ConcordException] if it names another engine.
  /// `prefix` is empty or ends with `/`.
  public static StoreIdentity openOrCreate(Env env, String prefix, String engine) {
    var files = env.files();
    var path = prefix + NAME;
    if (!files.exists(path)) {
      var made = new StoreIdentity(newId(env), new EngineDirectory(engine, 0), null);
      made.write(files, prefix);
      return made;
    }
    var found = read(files, path);
    if (found.id == NO_ID) {
      found = new StoreIdentity(newId(env), found.current, found.inactive);
      found.write(files, prefix);
    }
    if (!found.current.engine.equals(engine)) {
      throw new ConcordException(
          ErrorCode.BAD_SETTING,
          "the store in "
              + files.describe(prefix)
              + " uses the engine '"
              + found.current.engine
              + "', not '"
              + engine
              + "'");
    }
    return found;
  }

  private static long newId(Env env) {
    return env.random("store-id").nextLong(1, Long.MAX_VALUE);
  }

  /// Replaces the file. On a full disk it throws, and the old file stays.
  public void write(FileSystem files, String prefix) {
    var content = new ByteWriter().u32(MAGIC).u32(VERSION).u64(id);
    content.text(current.engine).u32(current.number).flag(inactive != null);
    if (inactive != null) {
      content.text(inactive.engine).u32(inactive.number);
    }
    content.u32(content.crc(0));
    try (var file = files.open(prefix + UNFINISHED, FileSystem.Mode.WRITE)) {
      file.truncate(0);
      file.write(0, content.toBytes().toByteBuffer());
      file.sync();
    } catch (FileException failed) {
      if (failed.kind() == FileException.Kind.NO_SPACE && files.exists(prefix + UNFINISHED)) {
        files.delete(prefix + UNFINISHED);
      }
      throw failed;
    }
    files.rename(prefix + UNFINISHED, prefix + NAME);
    files.syncDirectory(prefix.isEmpty() ? "" : prefix.substring(0, prefix.length() - 1));
  }

  public static StoreIdentity read(FileSystem files, String path) {
    try (var file = files.open(path, FileSystem.Mode.READ)) {
      var buffer = ByteBuffer.allocate((int) Math.min(file.size(), MAX_BYTES));
      int size = file.read(0, buffer);
      var content = Bytes.wrap(buffer.array(), 0, size);
      var reader = new ByteReader(content);
      int version = size >= 12 && reader.u32() == MAGIC ? reader.u32() : 0;
      if (version != VERSION && version != VERSION_2) {
        throw new CorruptionError(
            path, 0, "this is not the file of a store in a supported version");
      }
      int end = size - 4;
      if (Crc32c.of(content.slice(0, end)) != new ByteReader(content.slice(end)).u32()) {
        throw new CorruptionError(path, 0, "its checksum is wrong");
      }
      try {
        return read(reader, version);
      } catch (CorruptionError malformed) {
        throw new CorruptionError(path, 0, "its content is invalid: " + malformed.getMessage());
      }
    }
  }

  private static StoreIdentity read(ByteReader in, int version) {
    long id = version == VERSION ? in.u64() : NO_ID;
    var current = place(in);
    var other = in.flag() ? place(in) : null;
    in.u32();
    in.end();
    return new StoreIdentity(id, current, other);
  }

  private static EngineDirectory place(ByteReader in) {
    var directory = new EngineDirectory(in.text(), in.u32());
    if (directory.number < 0) {
      throw new CorruptionError("invalid directory number " + directory.number);
    }
    return directory;
  }
}
