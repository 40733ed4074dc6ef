package io.concordkv.node;

import io.concordkv.base.ConcordException;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.CallerCredentials;
import io.concordkv.node.api.Reply;

/// A reply to a request of a caller with credentials.
public record AsUser<T>(Reply<T> reply, Caller caller) implements Reply<T> {
  public static Caller certificate(String user) {
    return with(new CallerCredentials.Certificate(user));
  }

  static Caller bound(int keyspace, String user) {
    return with(new CallerCredentials.BoundCertificate(keyspace, user));
  }

  public static Caller token(String token) {
    return with(new CallerCredentials.Token(token));
  }

  private static Caller with(CallerCredentials credentials) {
    return new Caller() {
      @Override
      public CallerCredentials credentials() {
        return credentials;
      }
    };
  }

  @Override
  public void done(T answer) {
    reply.done(answer);
  }

  @Override
  public void failed(ConcordException error) {
    reply.failed(error);
  }
}
