package io.concordkv.storage.engine.memtable;

import io.concordkv.base.Bytes;
import org.jspecify.annotations.Nullable;

/// The version of a key written at `sequence`.
///
/// @param value null for a deletion
public record KeyVersion(long sequence, @Nullable Bytes value) {}
