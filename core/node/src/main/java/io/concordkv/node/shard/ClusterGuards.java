package io.concordkv.node.shard;

import io.concordkv.base.ConcordException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The conditions of the whole cluster that each shard obeys. On the loop.
///
/// @param refusal returns the reason why this member serves no shard as a primary, or null
/// @param allUpgraded whether all members can read the tables of this release
public record ClusterGuards(
    Supplier<@Nullable ConcordException> refusal, BooleanSupplier allUpgraded) {}
