package io.concordkv.backup.schedule;

import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.base.wiring.Completion;

/// The result of a restore into a temporary node.
///
/// @param millis the time of its end, or 0 if there was no proof
/// @param comparedShards the number of shards whose hash matched the source's. The others had no
///   hash to compare
public record RestoreProof(long millis, String backup, long keys, int shards, int comparedShards) {
  public static final RestoreProof NONE = new RestoreProof(0, "", 0, 0, 0);

  /// Restores a backup into a temporary node.
  public interface Prover {
    /// Called on the loop of `target`, where it also replies. Wrong content is `BACKUP_DAMAGED`.
    void prove(RepositoryWorker target, String backup, Completion<RestoreProof> reply);
  }

  ByteWriter write(ByteWriter out) {
    return out.varint(millis).text(backup).varint(keys).u32(shards).u32(comparedShards);
  }

  static RestoreProof read(ByteReader in) {
    return new RestoreProof(in.varint(), in.text(), in.varint(), in.u32(), in.u32());
  }
}
