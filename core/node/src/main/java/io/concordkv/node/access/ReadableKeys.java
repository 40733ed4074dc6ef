package io.concordkv.node.access;

import io.concordkv.mvcc.Span;
import io.concordkv.node.api.Reply;
import java.util.List;

/// Tells which keys a caller may read, for requests that filter keys instead of refusing them.
///
/// @param keyspace the name of a sharded keyspace, or empty for the keyspace of `access` itself
public record ReadableKeys(AccessControl access, String keyspace) {
  /// Replies with the readable parts of a range, ascending and disjoint: `span` itself if the
  /// caller may read all of it. Any thread may call it.
  public void within(Span span, Reply<List<Span>> reply) {
    access.requireUser(
        reply,
        () -> reply.done(access.rightsIn(keyspace).readable(reply.caller().principal(), span)));
  }
}
