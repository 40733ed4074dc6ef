package io.concordkv.node.command;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;

/// Moves results of keyed writes to the archive of a shard, and deletes the expired ones there.
///
/// @param clockSeconds the time by the clock of the archive
/// @param keptSeconds the age by that clock at which archived results expire
public record ArchiveResults(long upTo, boolean early, long clockSeconds, long keptSeconds)
    implements ResultExpiry {
  @Override
  public CommandKind kind() {
    return CommandKind.ARCHIVE_RESULTS;
  }

  @Override
  public void write(ByteWriter out) {
    out.varint(upTo).flag(early).varint(clockSeconds).varint(keptSeconds);
  }

  static ArchiveResults read(ByteReader in) {
    return new ArchiveResults(in.varint(), in.flag(), in.varint(), in.varint());
  }

  @Override
  public void describe(CommandFields out) {
    out.kind("notice").number("resultsArchivedUpTo", upTo).number("clockSeconds", clockSeconds);
  }
}
