package io.concordkv.node.api;

/// The origin of a response.
///
/// @param revision 0 for responses without a revision (members)
public record Header(long clusterId, long memberId, long revision, long term) {}
