package io.concordkv.node.api;

/// The origin of a response.
///
/// @param revision the revision of the store, or 0 in responses without one, such as those about
///   members
public record Header(long clusterId, long memberId, long revision, long term) {}
