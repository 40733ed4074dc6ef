package io.concordkv.node.command;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.util.List;
import java.util.stream.Collectors;

/// Stores the minimum ages of some revisions of a shard, for periodic compaction. A minimum age
/// stays true, so a late or repeated command is harmless. Internal.
///
/// A restore or a shadow can reuse revision numbers. So the ages are valid only while the shard has
/// the same `journalStamp` and `shadowEpoch`.
public record RevisionAges(long journalStamp, long shadowEpoch, List<Age> ages)
    implements Command.TableChange {
  /// The content of a shard without stored ages.
  public static final RevisionAges NONE = new RevisionAges(0, 0, List.of());

  /// `revision` has existed for at least `millis`.
  public record Age(long revision, long millis) {}

  public RevisionAges {
    ages = List.copyOf(ages);
  }

  @Override
  public CommandKind kind() {
    return CommandKind.REVISION_AGES;
  }

  @Override
  public void write(ByteWriter out) {
    out.varint(journalStamp).varint(shadowEpoch);
    out.list(ages, (to, age) -> to.varint(age.revision).varint(age.millis));
  }

  public static RevisionAges read(ByteReader in) {
    return new RevisionAges(
        in.varint(), in.varint(), in.list(from -> new Age(from.varint(), from.varint())));
  }

  @Override
  public void describe(CommandFields out) {
    out.kind("notice")
        .text(
            "revisionAges",
            ages.stream()
                .map(age -> age.revision + ":" + age.millis + "ms")
                .collect(Collectors.joining(",")));
  }
}
