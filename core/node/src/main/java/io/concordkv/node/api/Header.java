package io.concordkv.node.api;

/// The origin of an answer.
///
/// @param revision 0 for answers without a revision (members)
public record Header(long clusterId, long memberId, long revision, long term) {}
