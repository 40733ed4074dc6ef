package io.concordkv.node.requests;

import io.concordkv.mvcc.Result;
import io.concordkv.mvcc.store.MvccStore;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Header;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import java.util.function.LongSupplier;

/// Adds headers to the responses of one replica. On the loop.
public final class ResponseHeaders {
  private final long cluster;
  private final long member;
  private final MvccStore store;
  private final LongSupplier term;

  /// @param term the term of the last known leader
  public ResponseHeaders(long cluster, long member, MvccStore store, LongSupplier term) {
    this.cluster = cluster;
    this.member = member;
    this.store = store;
    this.term = term;
  }

  /// The header with `revision`, which is 0 for a response without one.
  public Header of(long revision) {
    return new Header(cluster, member, revision, term.getAsLong());
  }

  /// The header with the latest revision.
  public Header latest() {
    return of(store.readRevision());
  }

  /// Responses with the latest revision.
  public <T> void answer(Reply<Answer<T>> reply, T value) {
    reply.done(new Answer<>(latest(), value));
  }

  /// A reply for results, which are passed on to `reply` with the revision of the result.
  public <T extends Result> Reply<T> forResult(Reply<Answer<T>> reply) {
    return RequestStep.of(reply, result -> reply.done(new Answer<>(of(result.revision()), result)));
  }
}
