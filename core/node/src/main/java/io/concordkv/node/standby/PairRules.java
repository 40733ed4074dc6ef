package io.concordkv.node.standby;

/// The settings of a member for the time before its cluster becomes a primary or a standby.
///
/// @param strictStart whether an unused cluster also waits for a peer that is silent or has data
/// @param standbyOf the cluster that a new one follows by itself; empty: none
/// @param closesKeyspaces whether new keyspaces are closed while the cluster has authentication
public record PairRules(boolean strictStart, String standbyOf, boolean closesKeyspaces) {
  public static final PairRules DEFAULT = new PairRules(false, "", false);
}
