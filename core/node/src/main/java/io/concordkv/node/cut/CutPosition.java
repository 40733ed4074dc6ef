package io.concordkv.node.cut;

import io.concordkv.base.Bytes;

/// The revision of one shard in a consistent cut. Internal.
///
/// @param from the shard's first bucket, as in its descriptor
/// @param to the exclusive end of its buckets, or empty if they have no end

public record CutPosition(Bytes from, Bytes to, long revision) {}
