package io.concordkv.node.journal;

import io.concordkv.base.codec.ByteReader;
import io.concordkv.base.codec.ByteWriter;

/// The facts about the peer cluster that are still needed after that cluster is lost. Only a
/// cluster with IDs stores them.
///
/// @param founding its founding id, or 0 if it is unknown
/// @param scheduled whether it has a backup schedule
/// @param authenticates whether it is known to ask for logins
public record PeerNotes(long founding, boolean scheduled, boolean authenticates) {
  public static final PeerNotes NONE = new PeerNotes(0, false, false);

  /// Whether a cluster with this founding id, or with none, may be the noted one.
  public boolean admits(long other) {
    return founding == 0 || other == 0 || founding == other;
  }

  public void write(ByteWriter out) {
    out.u64(founding).flag(scheduled).flag(authenticates);
  }

  public static PeerNotes read(ByteReader in) {
    return new PeerNotes(in.u64(), in.flag(), in.flag());
  }
}
