package io.concordkv.client;

import io.concordkv.client.internal.failure.ErrorNames;
import io.concordkv.client.internal.thread.ClientThreads;
import io.concordkv.client.internal.thread.ClientTimer;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.AuthenticateResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// The token of a client, which its calls carry.
///
/// The first call logs in; concurrent calls share that login. When a server no longer accepts the
/// token, it has not executed the call. So the client logs in again and repeats the call, even a
/// write.
final class LoginToken {
  /// Maximum number of logins for one call.
  static final int MAX_LOGINS = 3;

  private static final long SUPPLIER_SECONDS = 30;
  private static final List<String> INVALID = List.of("INVALID_AUTH_TOKEN", "AUTH_REVISION_OLD");

  /// The errors of a call without a token after authentication was enabled.
  private static final List<String> ANONYMOUS = List.of("USER_EMPTY", "KEYSPACE_CLOSED");

  private final Credentials credentials;
  private final Function<AuthenticateRequest, CompletableFuture<AuthenticateResponse>> server;

  /// The present token or the login that fetches it. Guarded by this.
  private @Nullable CompletableFuture<String> token;

  /// The latest call of the supplier of the password.
  private volatile @Nullable CompletableFuture<String> password;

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
      case Credentials.Password(var user, var secret) -> token(() -> logIn(user, secret));
      case Credentials.Supplied supplied -> token(() -> logIn(supplied));
      case Credentials.Token(var issued) -> CompletableFuture.completedFuture(issued);
      case Credentials.None _ -> CompletableFuture.completedFuture("");
    };
  }

  private CompletableFuture<AuthenticateResponse> logIn(String user, String secret) {
    return server.apply(AuthenticateRequest.newBuilder().setName(user).setPassword(secret).build());
  }

  /// The supplier may block, so it has a thread of its own.
  private CompletableFuture<AuthenticateResponse> logIn(Credentials.Supplied supplied) {
    var asked =
        CompletableFuture.supplyAsync(
            supplied.password(), task -> ClientThreads.start("concord-password", task));
    var limit =
        ClientTimer.CALLS.after(
            SUPPLIER_SECONDS,
            TimeUnit.SECONDS,
            () -> asked.completeExceptionally(new TimeoutException()));
    var _ = asked.whenComplete((secret, failure) -> limit.cancel(false));
    password = asked;
    return asked.thenCompose(secret -> logIn(supplied.user(), secret));
  }

  /// The password for which the login waits, or null if it waits for none.
  @Nullable CompletableFuture<String> pendingPassword() {
    var asked = password;
    return asked == null || asked.isDone() ? null : asked;
  }

  private CompletableFuture<String> token(Supplier<CompletableFuture<AuthenticateResponse>> login) {
    CompletableFuture<String> fresh;
    synchronized (this) {
      if (token != null) {
        return token;
      }
      fresh = new CompletableFuture<>();
      token = fresh;
    }
    var _ =
        login
            .get()
            .whenComplete((answer, failure) -> {
              var why = CallRouter.cause(failure);
              if (why == null) {
                fresh.complete(answer.getToken());
              } else if (ErrorNames.of(why).equals("AUTH_NOT_ENABLED")) {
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

  /// Whether the name of an error says that the server does not accept `old`, and a login may help.
  /// If so, the next call of [#token] logs in.
  boolean renews(String old, String error) {
    if (!needed() || credentials instanceof Credentials.Token) {
      return false;
    }
    boolean invalid = INVALID.contains(error) || (old.isEmpty() && ANONYMOUS.contains(error));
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
  ///
  /// @param limit limits the wait for a login
  <A> CompletableFuture<A> with(
      UnaryOperator<CompletableFuture<String>> limit, Function<String, CompletableFuture<A>> call) {
    return with(
        () -> limit.apply(token()), call, (old, rejected) -> renews(old, rejected.errorName()));
  }

  /// Runs `call` with the result of `login`, again as long as `renews` expects a new login to help.
  static <T, A> CompletableFuture<A> with(
      Supplier<CompletableFuture<T>> login,
      Function<T, CompletableFuture<A>> call,
      BiPredicate<T, ClientException.Rejected> renews) {
    var attempts = new Attempts<>(login, call, renews, new CompletableFuture<A>());
    attempts.start(MAX_LOGINS);
    return attempts.done;
  }

  private record Attempts<T, A>(
      Supplier<CompletableFuture<T>> login,
      Function<T, CompletableFuture<A>> call,
      BiPredicate<T, ClientException.Rejected> renews,
      CompletableFuture<A> done) {
    void start(int logins) {
      var _ =
          login
              .get()
              .whenComplete((current, refused) -> {
                if (refused != null) {
                  // This runs the application's callbacks, and other calls share the login.
                  ClientThreads.execute(
                      () -> done.completeExceptionally(CallRouter.cause(refused)));
                } else if (!done.isDone()) {
                  send(current, logins);
                }
              });
    }

    private void send(T current, int logins) {
      var _ =
          call.apply(current)
              .whenComplete((answer, why) -> {
                if (why == null) {
                  done.complete(answer);
                } else if (logins > 1
                    && why instanceof ClientException.Rejected rejected
                    && renews.test(current, rejected)) {
                  start(logins - 1);
                } else {
                  done.completeExceptionally(why);
                }
              });
    }
  }
}
