package io.concordkv.storage.wal;

import io.concordkv.storage.wal.SegmentReader.Group;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;

/// The read position in a log, and the chain of groups up to it: each group holds the checksum of
/// the previous one.
final class GroupChain {
  /// The position after the last group that was read.
  private long end;

  /// The checksum that the next group must name, if it is known.
  private int chain;

  /// False at the start and after a jump, when any checksum is accepted.
  private boolean known;

  /// Continues at `position`, without a known previous group.
  void jump(long position) {
    end = position;
    known = false;
  }

  /// Whether `other` is the checksum of the previous group; true if that is unknown.
  boolean follows(int other) {
    return !known || chain == other;
  }

  /// Whether the checksum of the previous group is known.
  boolean known() {
    return known;
  }

  /// Sets the checksum of the previous group.
  void expect(int checksum) {
    chain = checksum;
    known = true;
  }

  /// The position behind the last group.
  long end() {
    return end;
  }

  /// The checksum of the last group; 0 if unknown.
  int checksum() {
    return known ? chain : 0;
  }

  /// Skips one group.
  void readOne(SegmentReader reader, long before) {
    readOne(reader, before, _ -> {});
  }

  /// Reads one group, if the group at this position continues the chain.
  void readOne(SegmentReader reader, long before, Consumer<WalRecord> replay) {
    var group = reader.group(end, before);
    if (group != null && follows(group.chain())) {
      group.replay((record, _) -> replay.accept(record));
      end = group.end();
      expect(group.crc());
    }
  }

  /// Reads groups until one is missing, damaged, breaks the chain or ends behind `before`.
  void read(SegmentReader reader, long before, ObjLongConsumer<WalRecord> replay) {
    for (Group group = reader.group(end, before);
        group != null && follows(group.chain());
        group = reader.group(end, before)) {
      group.replay(replay);
      end = group.end();
      expect(group.crc());
    }
  }
}
