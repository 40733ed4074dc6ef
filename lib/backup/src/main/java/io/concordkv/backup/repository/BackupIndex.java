package io.concordkv.backup.repository;

import io.concordkv.backup.journal.ClusterCatalog;
import io.concordkv.backup.journal.ShardPositions;
import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.util.ArrayList;
import java.util.List;

/// One commit of a backup.
///
/// @param millis the time of the commit. It never decreases within a backup
/// @param catalogs those since the previous index, oldest first
/// @param data the objects since the previous index. They may have items beyond the cut
/// @param totalBytes the stored size of the data of this and all earlier indexes
/// @param gaps those of this and all earlier indexes
/// @param skipped the keyspaces that the backup leaves out
public record BackupIndex(
    long millis,
    ShardPositions cut,
    List<ClusterCatalog> catalogs,
    List<Data> data,
    long totalBytes,
    List<Gap> gaps,
    List<String> skipped,
    IndexEvidence evidence) {

  /// An object with items.
  ///
  /// @param digest the SHA-256 of the stored bytes
  /// @param contentBytes the size before compression
  /// @param firstMillis the earliest time of an item
  /// @param last the position of the last item of each shard in it
  public record Data(
      String name, Bytes digest, long contentBytes, long firstMillis, ShardPositions last) {}

  /// A period in which changes may be missing. Both of its ends are restorable.
  ///
  /// @param shards the shards that it concerns, or empty for any. The id 0 stands for a shard of a
  ///   keyspace that no catalog has
  public record Gap(long fromMillis, long toMillis, List<Long> shards) {
    /// A gap that may concern any shard.
    public static Gap between(long fromMillis, long toMillis) {
      return new Gap(fromMillis, toMillis, List.of());
    }

    /// Whether the gap exceeds 5 s. Creating, splitting or dropping a shard causes a shorter one.
    public boolean isLong() {
      return toMillis - fromMillis > 5000;
    }

    public boolean contains(long millis) {
      return fromMillis < millis && millis < toMillis;
    }
  }

  ByteWriter write(ByteWriter out) {
    cut.write(out.varint(millis));
    out.list(catalogs, (w, each) -> each.write(w));
    out.list(
        data,
        (w, each) ->
            each.last.write(
                w.text(each.name)
                    .bytes(each.digest)
                    .varint(each.contentBytes)
                    .varint(each.firstMillis)));
    out.varint(totalBytes).list(gaps, (w, each) -> w.varint(each.fromMillis).varint(each.toMillis));
    out.list(skipped, ByteWriter::text);
    gaps.forEach(gap -> out.list(gap.shards, ByteWriter::varint));
    evidence.write(out);
    return out;
  }

  static BackupIndex read(ByteReader in) {
    long millis = in.varint();
    var plain =
        new BackupIndex(
            millis,
            ShardPositions.read(in),
            in.list(ClusterCatalog::read),
            in.list(r ->
                new Data(
                    r.text(),
                    r.bytes().detached(),
                    r.varint(),
                    r.varint(),
                    ShardPositions.read(r))),
            in.varint(),
            in.list(r -> Gap.between(r.varint(), r.varint())),
            in.list(ByteReader::text),
            IndexEvidence.assumed(millis));
    if (in.remaining() == 0) {
      return plain;
    }
    var gaps = new ArrayList<Gap>();
    plain.gaps.forEach(
        gap -> gaps.add(new Gap(gap.fromMillis, gap.toMillis, in.list(ByteReader::varint))));
    return new BackupIndex(
        plain.millis,
        plain.cut,
        plain.catalogs,
        plain.data,
        plain.totalBytes,
        gaps,
        plain.skipped,
        IndexEvidence.read(in));
  }
}
