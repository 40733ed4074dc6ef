package io.concordkv.client;

import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.AuthenticateResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The token of a client, which its calls carry.
///
/// The first call logs in; concurrent calls share that login. When a server no longer accepts the
/// token, it has not executed the call. So the client logs in again and repeats the call, even a
/// write.
final class LoginToken {
  /// Maximum number of logins for one call.
  static final int MAX_LOGINS = 3;

  private static final String NOT_ENABLED = "etcdserver: authentication is not enabled";
  private static final String NO_USER = "etcdserver: user name is empty";
  private static final List<String> INVALID =
      List.of("etcdserver: invalid auth token", "etcdserver: revision of auth store is old");

  private final Credentials credentials;
  private final Function<AuthenticateRequest, CompletableFuture<AuthenticateResponse>> server;

  /// The present token or the login that fetches it. Guarded by this.
  private @Nullable CompletableFuture<String> token;

  /// @param server sends a login to the cluster, without a token
  LoginToken(
      Credentials credentials,
      Function<AuthenticateRequest, CompletableFuture<AuthenticateResponse>> server) {
    this.credentials = credentials;
    this.server = server;
  }

  /// Whether the calls of this client carry a token.
  boolean needed() {
    return !(credentials instanceof Credentials.None);
  }

  /// Returns the token, after a login if there is none. It is empty without a user, and while the
  /// cluster has no authentication.
  CompletableFuture<String> token() {
    return switch (credentials) {
      case Credentials.None _ -> CompletableFuture.completedFuture("");
      case Credentials.Token(var fixed) -> CompletableFuture.completedFuture(fixed);
      case Credentials.Password(var user, var password) -> token(user, password);
    };
  }

  private CompletableFuture<String> token(String user, String password) {
    CompletableFuture<String> fresh;
    synchronized (this) {
      if (token != null) {
        return token;
      }
      fresh = new CompletableFuture<>();
      token = fresh;
    }
    var request = AuthenticateRequest.newBuilder().setName(user).setPassword(password).build();
    var _ =
        server
            .apply(request)
            .whenComplete((answer, why) -> {
              if (why == null) {
                fresh.complete(answer.getToken());
              } else if (why instanceof ClientException.Rejected
                  && NOT_ENABLED.equals(why.getMessage())) {
                fresh.complete("");
              } else {
                forget(fresh);
                fresh.completeExceptionally(why);
              }
            });
    return fresh;
  }

  @SuppressWarnings("ReferenceEquality") // a later login has another future
  private synchronized void forget(CompletableFuture<String> old) {
    if (token == old) {
      token = null;
    }
  }

  /// Whether `reason` says that the server does not accept `old`, and a login may help. If so, the
  /// next call of [#token] logs in.
  boolean renews(String old, @Nullable String reason) {
    if (!(credentials instanceof Credentials.Password) || reason == null) {
      return false;
    }
    // A watch gets the reason within a longer text.
    boolean invalid =
        INVALID.stream().anyMatch(reason::endsWith) || (old.isEmpty() && reason.endsWith(NO_USER));
    if (invalid) {
      synchronized (this) {
        if (token != null && token.isDone() && old.equals(token.getNow(""))) {
          token = null;
        }
      }
    }
    return invalid;
  }

  /// Runs `call` with the token, again after each login.
  <A> CompletableFuture<A> with(Function<String, CompletableFuture<A>> call) {
    var done = new CompletableFuture<A>();
    with(call, MAX_LOGINS, done);
    return done;
  }

  private <A> void with(
      Function<String, CompletableFuture<A>> call, int logins, CompletableFuture<A> done) {
    var _ =
        token()
            .whenComplete((current, refused) -> {
              if (refused != null) {
                done.completeExceptionally(refused);
              } else {
                var _ =
                    call.apply(current)
                        .whenComplete((answer, why) -> {
                          if (why == null) {
                            done.complete(answer);
                          } else if (logins > 1
                              && why instanceof ClientException.Rejected
                              && renews(current, why.getMessage())) {
                            with(call, logins - 1, done);
                          } else {
                            done.completeExceptionally(why);
                          }
                        });
              }
            });
  }
}
