package io.concordkv.storage.engine.lsm.table;

import io.concordkv.base.Bytes;
import io.concordkv.base.Check;
import io.concordkv.storage.engine.KeyRange;
import java.util.List;
import java.util.stream.Stream;

/// The description of a table in the manifest, known without opening its file.
///
/// @param id unique in a store, also after the table is deleted
/// @param bytes the size of the file
/// @param entries the number of keys with tombstones
/// @param tombstones the number of deleted keys
/// @param mark the highest mark of a batch in the table
/// @param smallest the first key or the start of the first range tombstone
/// @param largest the last key or the end of the last range tombstone (its start, if it has no end)
/// @param extent the kind of the upper bound
/// @param values the value files in use, by id; empty if the table has all values itself
/// @param tombstoneDensity the largest number of tombstones among [#DENSITY_WINDOW] successive
///   entries, which scans have to skip. Recorded in the manifest only; 0 if unknown
/// @param copies the copy numbers of the table and its value files. Recorded in the manifest only
public record TableInfo(
    long id,
    long bytes,
    long entries,
    long tombstones,
    long mark,
    Bytes smallest,
    Bytes largest,
    TableExtent extent,
    List<ValueFileUsage> values,
    int tombstoneDensity,
    FileCopies copies) {
  /// The number of successive entries for [#tombstoneDensity()].
  public static final int DENSITY_WINDOW = 1024;

  /// The tag for range tombstones, in the table file and in the manifest.
  public static final int RANGES = 1;

  /// The tag for [#values()], likewise.
  public static final int VALUES = 3;

  /// Copies the keys, so that they do not keep a larger buffer in memory.
  public TableInfo {
    smallest = smallest.detached();
    largest = largest.detached();
    values = List.copyOf(values);
  }

  /// Describes a table without value files and with an unknown extent.
  public static TableInfo basic(
      long id,
      long bytes,
      long entries,
      long tombstones,
      long mark,
      Bytes smallest,
      Bytes largest) {
    return new TableInfo(
        id,
        bytes,
        entries,
        tombstones,
        mark,
        smallest,
        largest,
        TableExtent.UNKNOWN,
        List.of(),
        0,
        FileCopies.NONE);
  }

  public TableInfo with(TableExtent known) {
    return withDetails(known, values, tombstoneDensity, copies);
  }

  public TableInfo with(List<ValueFileUsage> used) {
    return withDetails(extent, used, tombstoneDensity, copies);
  }

  public TableInfo with(int counted) {
    return withDetails(extent, values, counted, copies);
  }

  public TableInfo with(FileCopies these) {
    return withDetails(extent, values, tombstoneDensity, these);
  }

  private TableInfo withDetails(
      TableExtent extent, List<ValueFileUsage> values, int tombstoneDensity, FileCopies copies) {
    return new TableInfo(
        id,
        bytes,
        entries,
        tombstones,
        mark,
        smallest,
        largest,
        extent,
        values,
        tombstoneDensity,
        copies);
  }

  /// The ids of the table file and its value files.
  public List<Long> files() {
    return Stream.concat(Stream.of(id), values.stream().map(ValueFileUsage::file)).toList();
  }

  /// Whether the table has range tombstones.
  public boolean deletesRanges() {
    return extent != TableExtent.KEYS;
  }

  /// The range of all keys and range tombstones. The extent must be known.
  public KeyRange span() {
    Check.that(extent != TableExtent.UNKNOWN, "it is known how far a table reaches");
    return new KeyRange(
        smallest,
        switch (extent) {
          case KEYS, RANGES -> largest.successor();
          case OPEN -> largest;
          case ENDLESS, UNKNOWN -> null;
        });
  }
}
