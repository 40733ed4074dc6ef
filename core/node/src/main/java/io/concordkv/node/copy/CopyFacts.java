package io.concordkv.node.copy;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.node.journal.PairState;

/// The state of a cluster that decides whether a copy may begin.
///
/// @param usesJournals whether it has the format that older releases refuse
/// @param encrypted whether the answering member encrypts its files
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
