package io.concordkv.node.copy;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.journal.PairState;

/// The state of a cluster that decides whether a copy may begin.
///
/// @param usesJournals whether it has stored any state of a journal reader, a restore or a standby
/// @param encrypted whether the responding member encrypts its files
public record CopyFacts(
    long clusterId, boolean usesJournals, boolean encrypted, boolean restoring, PairState pair) {
  /// Those of this cluster.
  public static CopyFacts of(CopyContext context) {
    var copies = context.copies();
    return new CopyFacts(
        context.clusterId(),
        copies.isUsed(),
        context.env().files().encrypts(),
        copies.destination().isRestoring(),
        copies.pair());
  }

  public void write(ByteWriter out) {
    pair.write(out.u64(clusterId).flag(usesJournals).flag(encrypted).flag(restoring));
  }

  public static CopyFacts read(ByteReader in) {
    return new CopyFacts(in.u64(), in.flag(), in.flag(), in.flag(), PairState.read(in));
  }
}
