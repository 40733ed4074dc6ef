package io.concordkv.client.internal.scan;

import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.v1.WatchPosition;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// A shard that a scan reads.
///
/// @param position identifies the shard in the cursor of a watch. Its revision does not count
/// @param reads sends a read to the shard
public record ScannedShard(
    WatchPosition position, Function<RangeRequest, CompletableFuture<RangeResponse>> reads) {}
