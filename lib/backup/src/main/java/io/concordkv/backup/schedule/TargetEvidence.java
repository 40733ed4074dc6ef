package io.concordkv.backup.schedule;

import io.concordkv.backup.repository.BackupIndex;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import java.util.List;

/// The part of a [TargetState] that only a cluster with ids stores.
///
/// @param repository the id of the repository, or 0 if it is unknown
/// @param history that of `default` at the start of the newest backup
/// @param gaps the longest periods that the listed backups cannot restore, in order of time
/// @param proof the last successful one
public record TargetEvidence(
    long repository, long history, List<BackupIndex.Gap> gaps, RestoreProof proof) {
  public static final TargetEvidence NONE = new TargetEvidence(0, 0, List.of(), RestoreProof.NONE);

  ByteWriter write(ByteWriter out) {
    out.u64(repository).u64(history);
    return proof.write(
        out.list(gaps, (w, gap) -> w.varint(gap.fromMillis()).varint(gap.toMillis())));
  }

  static TargetEvidence read(ByteReader in) {
    return new TargetEvidence(
        in.u64(),
        in.u64(),
        in.list(r -> BackupIndex.Gap.between(r.varint(), r.varint())),
        RestoreProof.read(in));
  }
}
