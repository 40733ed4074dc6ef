package io.concordkv.storage.engine.lsm.manifest;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.storage.engine.lsm.table.FileCopies;
import io.concordkv.storage.engine.lsm.table.TableExtent;
import io.concordkv.storage.engine.lsm.table.TableInfo;
import io.concordkv.storage.engine.lsm.table.ValueFileUsage;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/// An atomic change of a tree in the manifest.
///
/// @param tree the id of the tree; several may share a manifest
/// @param replaced whether all earlier content is dropped
/// @param nextFile all existing tables have lower ids
/// @param mark the new durable mark, or -1 for no change. It only falls if `replaced`
/// @param removed ids of tables, removed before others are added
public record ManifestEdit(
    long tree, boolean replaced, long nextFile, long mark, List<Long> removed, List<Placed> added) {
  /// Leaves the mark unchanged.
  public static final long SAME_MARK = -1;

  /// The tag of [TableInfo#tombstoneDensity()].
  private static final int DENSITY = 5;

  private static final int REPLACED = 1;
  private static final int HAS_MARK = 2;

  /// The tag of [TableInfo#copies()].
  private static final int COPIES = 6;

  /// A table and its level.
  public record Placed(int level, TableInfo table) {
    /// The same without copy numbers.
    public Placed original() {
      return new Placed(level, table.with(FileCopies.NONE));
    }
  }

  public ManifestEdit {
    removed = List.copyOf(removed);
    added = List.copyOf(added);
  }

  /// Whether a table needs the extended record format.
  boolean hasParts() {
    return added.stream().anyMatch(placed -> !parts(placed.table()).isEmpty());
  }

  /// The edit in a form for transfer outside of a manifest.
  public Bytes encoded() {
    var out = new ByteWriter(1024).flag(hasParts());
    write(out);
    return out.finish();
  }

  public static ManifestEdit decode(Bytes encoded) {
    var in = new ByteReader(encoded);
    return read(in, in.flag());
  }

  void write(ByteWriter out) {
    boolean parts = hasParts();
    out.u64(tree).u64(nextFile).u8((replaced ? REPLACED : 0) | (mark >= 0 ? HAS_MARK : 0));
    if (mark >= 0) {
      out.u64(mark);
    }
    out.list(removed, ByteWriter::u64);
    out.list(added, (list, placed) -> write(list, placed, parts));
  }

  /// @param parts whether the record has the extended format, as [#hasParts()]
  static ManifestEdit read(ByteReader in, boolean parts) {
    long tree = in.u64();
    long nextFile = in.u64();
    int flags = in.u8();
    long mark = (flags & HAS_MARK) == 0 ? SAME_MARK : in.u64();
    var removed = in.list(ByteReader::u64);
    var added = in.list(list -> readPlaced(list, parts));
    in.end();
    for (var placed : added) {
      long id = placed.table().id();
      if (id < 1 || id >= nextFile || placed.table().mark() < 0) {
        throw new CorruptionError("a table %x when the next one is %x".formatted(id, nextFile));
      }
    }
    return new ManifestEdit(tree, (flags & REPLACED) != 0, nextFile, mark, removed, added);
  }

  private static void write(ByteWriter out, Placed placed, boolean parts) {
    var table = placed.table();
    out.u8(placed.level())
        .u64(table.id())
        .varint(table.bytes())
        .varint(table.entries())
        .varint(table.tombstones())
        .u64(table.mark())
        .bytes(table.smallest())
        .bytes(table.largest());
    if (parts) {
      var said = parts(table);
      out.varint(said.size());
      said.forEach((tag, part) -> out.u8(tag).bytes(part));
    }
  }

  private static Map<Integer, Bytes> parts(TableInfo table) {
    var parts = new TreeMap<Integer, Bytes>();
    if (table.extent() != TableExtent.UNKNOWN) {
      parts.put(TableInfo.RANGES, new ByteWriter(1).u8(table.extent().code).finish());
    }
    if (!table.values().isEmpty()) {
      parts.put(TableInfo.VALUES, ValueFileUsage.encode(table.values()));
    }
    if (table.tombstoneDensity() > 0) {
      parts.put(DENSITY, new ByteWriter(4).varint(table.tombstoneDensity()).finish());
    }
    if (!table.copies().isEmpty()) {
      parts.put(COPIES, table.copies().encoded());
    }
    return parts;
  }

  private static Placed readPlaced(ByteReader in, boolean parts) {
    int level = in.u8();
    var table =
        TableInfo.basic(
            in.u64(),
            in.varint(),
            in.varint(),
            in.varint(),
            in.u64(),
            own(in.bytes()),
            own(in.bytes()));
    for (int left = parts ? in.length() : 0; left > 0; left--) {
      int tag = in.u8();
      var part = in.bytes();
      table =
          switch (tag) {
            case TableInfo.RANGES -> table.with(extent(part));
            case TableInfo.VALUES -> table.with(ValueFileUsage.decode(part));
            case DENSITY -> table.with(tombstoneDensity(part));
            case COPIES -> table.with(FileCopies.decode(part));
            default ->
                throw new CorruptionError(
                    "the manifest tells of a part " + tag + " of a table, which is not known here");
          };
    }
    return new Placed(level, table);
  }

  private static int tombstoneDensity(Bytes part) {
    var in = new ByteReader(part);
    int tombstoneDensity = (int) in.varint();
    in.end();
    return tombstoneDensity;
  }

  private static TableExtent extent(Bytes part) {
    var in = new ByteReader(part);
    int code = in.u8();
    in.end();
    return TableExtent.of(code);
  }

  /// Copies a key, so that it does not keep the entire record in memory.
  private static Bytes own(Bytes key) {
    return Bytes.wrap(key.toArray());
  }
}
