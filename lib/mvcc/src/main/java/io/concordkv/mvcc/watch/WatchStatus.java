package io.concordkv.mvcc.watch;

import io.concordkv.mvcc.Span;

/// The state of one watch, for display.
///
/// @param id its id in its stream
/// @param startedMillis the time of its creation, by the wall clock
/// @param revisionsBehind is 0 if the watch has got all its events
public record WatchStatus(
    long id, Span span, long startedMillis, long eventsSent, long revisionsBehind) {}
