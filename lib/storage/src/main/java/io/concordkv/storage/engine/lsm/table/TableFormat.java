package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.StoredFile;
import java.nio.ByteBuffer;
import java.util.regex.Pattern;

/// Constants and file names of `docs/formats/sstable.md`.
public final class TableFormat {
  /// "CKVTABLE"
  static final long MAGIC = 0x434B565441424C45L;

  /// Version 2 added Snappy and Zstd, version 3 parts.
  static final int VERSION = 3;

  /// That of a table whose references have the heads of their values.
  static final int VERSION_WITH_HEADS = 4;

  static final int WITHOUT_PARTS = 2;
  static final int OLDEST_VERSION = 1;

  static final int FOOTER_BYTES = 64;

  private static final String SUFFIX = ".sst";
  private static final Pattern NAME =
      Pattern.compile("[0-7][0-9a-f]{15}(-[1-9][0-9]{0,8})?\\.[a-z]+");

  private TableFormat() {}

  public static String path(String directory, long id) {
    return path(directory, id, 0);
  }

  /// The path of a [copy][FileCopies] of a table.
  public static String path(String directory, long id, int copy) {
    return directory + "/" + fileName(id, copy);
  }

  /// The path of the valid copy according to `copies`.
  public static String path(String directory, long id, FileCopies copies) {
    return path(directory, id, copies.of(id));
  }

  /// The path of the table that `info` describes.
  public static String path(String directory, TableInfo info) {
    return path(directory, info.id(), info.copies());
  }

  /// The file name of the table that `info` describes.
  public static String fileName(TableInfo info) {
    return fileName(info.id(), info.copies().of(info.id()));
  }

  static String fileName(long id, int copy) {
    return name(id, copy) + SUFFIX;
  }

  static String name(long id, int copy) {
    return copy == 0 ? "%016x".formatted(id) : "%016x-%d".formatted(id, copy);
  }

  /// The table id in the file name `name`; -1 if it is not a table.
  public static long id(String name) {
    return id(name, SUFFIX);
  }

  static long id(String name, String suffix) {
    if (!name.endsWith(suffix) || !NAME.matcher(name).matches()) {
      return -1;
    }
    return Long.parseLong(name.substring(0, 16), 16);
  }

  /// The copy number in the name of a table or value file.
  static int copy(String name) {
    return name.charAt(16) == '-' ? Integer.parseInt(name.substring(17, name.indexOf('.'))) : 0;
  }

  /// Whether a table with this id was written outside of any store. Such ids are random and
  /// negative; a store assigns positive ones.
  public static boolean isPrepared(long id) {
    return id < 0;
  }

  /// The id in the footer of `file`, which may be damaged otherwise; 0 if there is no footer.
  static long footerId(StoredFile file) {
    long at = file.size() - FOOTER_BYTES;
    var footer = ByteBuffer.allocate(FOOTER_BYTES);
    if (at < 0 || file.read(at, footer) < FOOTER_BYTES || footer.getLong(56) != MAGIC) {
      return 0;
    }
    return footer.getLong(36);
  }

  static CorruptionError missing(String path) {
    return damaged(path, 0, "the manifest names this table, but it is missing");
  }

  /// Checks the size of a table file.
  static void checkSize(String path, long bytes, long expected) {
    if (bytes != expected) {
      throw damaged(
          path, 0, "the table has %d bytes and should have %d".formatted(bytes, expected));
    }
  }

  public static CorruptionError damaged(String path, long position, String why) {
    return new CorruptionError(path, position, why + CorruptionError.ADVICE);
  }
}
