package io.concordkv.mvcc.watch;

import io.concordkv.mvcc.Span;

/// The parameters of a new watch.
///
/// @param startRevision the first revision to send, or 0 for the next one
/// @param watchId the id of the watch, or 0 if the stream assigns one
public record WatchRequest(
    Span span,
    long startRevision,
    long watchId,
    boolean previous,
    boolean progressNotify,
    boolean fragment,
    boolean noPut,
    boolean noDelete) {}
