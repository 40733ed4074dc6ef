package io.concordkv.storage.engine.lsm.table;

import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.lsm.block.Compression;
import io.concordkv.storage.engine.run.BloomFilter;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The layout of a table file, for inspection.
///
/// @param blocks the data blocks in file order
/// @param index the index blocks without the top level
/// @param top the top level of the index; null if the index is a single block
/// @param filter null if there is none
/// @param prefixes the prefix filter; null if there is none
/// @param ranges the range tombstones
public record TableLayout(
    List<Part> blocks,
    List<Part> index,
    @Nullable Part top,
    BloomFilter.@Nullable Statistics filter,
    BloomFilter.@Nullable Statistics prefixes,
    List<KeyRange> ranges) {
  public TableLayout {
    blocks = List.copyOf(blocks);
    index = List.copyOf(index);
    ranges = List.copyOf(ranges);
  }

  /// A block in the file.
  ///
  /// @param length the size in the file with the trailer
  /// @param rawLength the decompressed size
  public record Part(long offset, int length, int rawLength, Compression compression) {}
}
