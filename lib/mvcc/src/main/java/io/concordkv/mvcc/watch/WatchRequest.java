package io.concordkv.mvcc.watch;

import io.concordkv.mvcc.Span;

/// The parameters of a new watch.
///
/// @param startRevision 0: the next revision
/// @param watchId 0: the stream assigns an id
public record WatchRequest(
    Span span,
    long startRevision,
    long watchId,
    boolean previous,
    boolean progressNotify,
    boolean fragment,
    boolean noPut,
    boolean noDelete) {}
