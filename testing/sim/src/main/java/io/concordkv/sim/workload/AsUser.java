package io.concordkv.sim.workload;

import io.concordkv.base.ConcordException;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.CallerCredentials;
import io.concordkv.node.api.IdempotencyKey;
import io.concordkv.node.api.Reply;
import io.concordkv.node.auth.AuthUser;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A reply to a request that is sent with credentials.
public record AsUser<T>(Reply<T> reply, Caller caller) implements Reply<T> {
  /// Sends a request as the administrator.
  public static <T> Reply<T> root(Reply<T> reply) {
    return new AsUser<>(reply, root());
  }

  /// A reply for a request of `root` that calls `done` or `failed`.
  public static <T> Reply<T> root(Consumer<T> done, Consumer<ConcordException> failed) {
    return root(Reply.from(done, failed));
  }

  /// The credentials of the administrator.
  public static Caller root() {
    return caller(new CallerCredentials.Certificate(AuthUser.ROOT));
  }

  static Caller caller(CallerCredentials credentials) {
    return caller(credentials, null);
  }

  /// The sender of a write with the idempotency key `key`, which may be null.
  public static Caller caller(CallerCredentials credentials, @Nullable IdempotencyKey key) {
    return new Caller() {
      @Override
      public @Nullable IdempotencyKey idempotencyKey() {
        return key;
      }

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
