package io.concordkv.embedded.backup;

import java.time.Instant;

/// The content of a restored store.
///
/// @param engine the engine to open it with
/// @param commit its last commit
/// @param time when that commit was written, if it came from the log; else when the backup began
/// @param atEnd whether there was nothing after that commit
public record RestoreResult(String engine, long commit, Instant time, boolean atEnd) {}
