package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.env.StoredFile;
import io.concordkv.storage.engine.lsm.block.BlockHandle;
import io.concordkv.storage.engine.run.DeletedRanges;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The properties that a table file contains.
///
/// @param parts additional blocks that the footer does not name
/// @param top the top level of the index; none if the index is a single block
/// @param prefixes the rule of the prefix filter; null if there is none
/// @param ranges the range tombstones
/// @param dataEnd the end of the data blocks
record TableProperties(
    TableFooter footer,
    TableInfo info,
    List<Part> parts,
    BlockHandle top,
    @Nullable PrefixExtractor prefixes,
    DeletedRanges ranges,
    long dataEnd) {
  /// The tag of a [Part] with a prefix filter.
  static final int PREFIXES = 2;

  /// The tag of a [Part] with the top level of the index.
  static final int TOP_LEVEL = 4;

  /// A block and the tag of its content.
  record Part(int tag, BlockHandle block) {}

  TableProperties {
    parts = List.copyOf(parts);
  }

  static Bytes write(
      long entries,
      long tombstones,
      long mark,
      Bytes smallest,
      Bytes largest,
      List<Part> parts,
      @Nullable PrefixExtractor prefixes) {
    var said =
        new ByteWriter()
            .varint(entries)
            .varint(tombstones)
            .u64(mark)
            .bytes(smallest)
            .bytes(largest)
            .list(parts, (out, part) -> out.u8(part.tag).raw(part.block.written()));
    if (prefixes != null) {
      prefixes.write(said);
    }
    return said.finish();
  }

  /// The encoded block of range tombstones.
  ///
  /// @param open whether the last range ends at the upper bound, which is not part of the table
  static Bytes write(DeletedRanges ranges, boolean open) {
    var out = new ByteWriter().flag(open);
    ranges.write(out);
    return out.finish();
  }

  /// Reads the properties and compares them with `info`.
  static TableProperties of(StoredFile file, TableInfo info) {
    var said = load(file, info);
    var extent = said.info.extent();
    if (!said.info.equals(info.extent() == TableExtent.UNKNOWN ? info.with(extent) : info)) {
      throw TableFormat.damaged(
          file.path(),
          said.footer.properties().offset(),
          "the table is another one than the manifest says");
    }
    return said;
  }

  /// Reads the properties. Takes the id, the size, the density and the copy numbers from `info`.
  static TableProperties load(StoredFile file, TableInfo info) {
    var footer = TableFooter.read(file, info);
    var block = footer.properties();
    var in = new ByteReader(load(file, info, block));
    var parts = new ArrayList<Part>();
    TableInfo read;
    PrefixExtractor prefixes;
    try {
      read = read(in, info, footer.version(), parts);
      boolean filtered = parts.stream().anyMatch(part -> part.tag == PREFIXES);
      prefixes = filtered ? PrefixExtractor.read(in) : null;
      in.end();
    } catch (CorruptionError malformed) {
      throw TableFormat.damaged(
          file.path(), block.offset(), "the properties: " + malformed.getMessage());
    }
    boolean senseless =
        read.tombstones() < 0
            || read.tombstones() > read.entries()
            || read.smallest().compareTo(read.largest()) > 0;
    if (senseless) {
      throw TableFormat.damaged(
          file.path(), block.offset(), "what the table says of itself cannot be");
    }
    long dataEnd = dataEnd(file, info, footer, parts);
    var top = BlockHandle.NONE;
    var ranges = DeletedRanges.NONE;
    boolean open = false;
    for (var part : parts) {
      switch (part.tag) {
        case TableInfo.RANGES -> {
          var of = new ByteReader(load(file, info, part.block));
          try {
            open = of.flag();
            ranges = DeletedRanges.read(of);
          } catch (CorruptionError malformed) {
            ranges = null;
          }
          if (ranges == null || ranges.isEmpty()) {
            throw TableFormat.damaged(
                file.path(), part.block.offset(), "the block is not one of ranges");
          }
        }
        case TableInfo.VALUES ->
            read = read.with(ValueFileUsage.decode(load(file, info, part.block)));
        case PREFIXES -> {
          // The filter is loaded on demand.
        }
        case TOP_LEVEL -> top = part.block;
        default ->
            throw TableFormat.damaged(
                file.path(),
                block.offset(),
                "the table has a part " + part.tag + ", which is not known here");
      }
    }
    var extent = extent(ranges, open);
    return new TableProperties(footer, read.with(extent), parts, top, prefixes, ranges, dataEnd);
  }

  private static TableInfo read(ByteReader in, TableInfo info, int version, List<Part> parts) {
    var read =
        TableInfo.basic(
            info.id(), info.bytes(), in.varint(), in.varint(), in.u64(), in.bytes(), in.bytes());
    if (version > TableFormat.WITHOUT_PARTS) {
      parts.addAll(in.list(part -> new Part(part.u8(), handle(part))));
    }
    return read.with(info.tombstoneDensity()).with(info.copies());
  }

  private static BlockHandle handle(ByteReader in) {
    return new BlockHandle(in.varint(), Math.clamp(in.varint(), -1, Integer.MAX_VALUE));
  }

  /// The end of the data blocks. Checks that the other parts follow them and do not overlap.
  private static long dataEnd(
      StoredFile file, TableInfo info, TableFooter footer, List<Part> parts) {
    var others = new ArrayList<>(List.of(footer.index(), footer.properties()));
    if (!footer.filter().isNone()) {
      others.add(footer.filter());
    }
    parts.forEach(part -> others.add(part.block));
    others.sort(Comparator.comparingLong(BlockHandle::offset).reversed());
    long end = info.bytes() - TableFormat.FOOTER_BYTES;
    for (var block : others) {
      if (block.offset() < 0 || block.length() < 0 || block.offset() > end - block.length()) {
        throw TableFormat.damaged(
            file.path(), block.offset(), "a part of the table lies over another one");
      }
      end = block.offset();
    }
    return end;
  }

  /// The block of the part `tag`; none if there is no such part.
  BlockHandle part(int tag) {
    return parts.stream()
        .filter(part -> part.tag == tag)
        .map(Part::block)
        .findFirst()
        .orElse(BlockHandle.NONE);
  }

  private static Bytes load(StoredFile file, TableInfo info, BlockHandle handle) {
    return Bytes.wrap(TableBlocks.load(file, info.id(), info.bytes(), handle));
  }

  /// The extent of a table with these range tombstones.
  ///
  /// @param open whether the last range ends at the upper bound, which is not part of the table
  static TableExtent extent(DeletedRanges ranges, boolean open) {
    if (ranges.isEmpty()) {
      return TableExtent.KEYS;
    }
    boolean endless = ranges.get(ranges.size() - 1).to() == null;
    return endless ? TableExtent.ENDLESS : open ? TableExtent.OPEN : TableExtent.RANGES;
  }
}
