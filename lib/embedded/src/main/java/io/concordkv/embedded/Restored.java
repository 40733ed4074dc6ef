package io.concordkv.embedded;

import java.time.Instant;

/// The content of a restored store.
///
/// @param engine the engine to open it with
/// @param commit its last commit
/// @param time when that commit was written, if it came from the log; else when the backup began
/// @param atEnd whether no later commit was found. The original store may have had more that were
///   not in the archive yet
public record Restored(String engine, long commit, Instant time, boolean atEnd) {}
