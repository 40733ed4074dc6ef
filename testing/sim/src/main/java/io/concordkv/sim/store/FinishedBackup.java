package io.concordkv.sim.store;

import org.jspecify.annotations.Nullable;

/// A finished backup.
///
/// @param base name of the base backup; null for none
/// @param least the backup contains all commits up to this number, perhaps also later ones
record FinishedBackup(String name, @Nullable String base, long least) {}
