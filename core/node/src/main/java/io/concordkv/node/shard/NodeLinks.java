package io.concordkv.node.shard;

import io.concordkv.base.ConcordException;
import io.concordkv.node.intent.ReadBarriers;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The parts of a node that a [ShardStateMachine] calls. It calls none of them while it opens.
///
/// @param clusterRefusal returns the reason why this member serves no shard as a primary, or null
///   if there is none
/// @param barriers tells the leader about reads that wait for pending writes
/// @param account returns the account that counts the memory of this shard
/// @param hashing the limit of concurrent hashes, which several shards may share
public record NodeLinks(
    Supplier<@Nullable ConcordException> clusterRefusal,
    ReadBarriers barriers,
    Supplier<? extends ApplyPace.Account> account,
    HashingLimit hashing) {}
