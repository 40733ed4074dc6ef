package io.concordkv.storage.engine;

/// Sizes of an engine in bytes.
///
/// @param memory memory without caches
/// @param disk the size of all files
/// @param live an estimate of the file size without overwritten and deleted pairs
public record EngineSizes(long memory, long disk, long live) {}
