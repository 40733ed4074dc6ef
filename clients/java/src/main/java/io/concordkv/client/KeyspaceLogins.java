package io.concordkv.client;

import io.concordkv.client.internal.failure.ErrorNames;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.AuthenticateResponse;
import io.grpc.Metadata;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/// The tokens of a client for other keyspaces than its own. Calls that concern several keyspaces
/// carry all of them.
final class KeyspaceLogins {
  private static final String TOKEN_PREFIX = "concord-token-";

  private final Map<String, LoginToken> logins = new TreeMap<>();

  /// @param server sends a login to a keyspace, without a token
  KeyspaceLogins(
      Map<String, Credentials> credentials,
      BiFunction<String, AuthenticateRequest, CompletableFuture<AuthenticateResponse>> server) {
    credentials.forEach((keyspace, each) ->
        logins.put(keyspace, new LoginToken(each, request -> server.apply(keyspace, request))));
  }

  /// The login for a keyspace. A sharded one has the users of `default`.
  Optional<LoginToken> of(String keyspace) {
    return Optional.ofNullable(logins.getOrDefault(keyspace, logins.get("default")));
  }

  /// Runs `call` with headers that identify the users, again after a login if a keyspace no longer
  /// accepts its token.
  <A> CompletableFuture<A> with(
      UnaryOperator<CompletableFuture<String>> limit,
      Function<Metadata, CompletableFuture<A>> call) {
    return LoginToken.with(
        () -> tokens(limit), tokens -> call.apply(headers(tokens)), this::renews);
  }

  /// Returns the tokens by keyspace, when all are complete.
  private CompletableFuture<Map<String, CompletableFuture<String>>> tokens(
      UnaryOperator<CompletableFuture<String>> limit) {
    var tokens = new HashMap<String, CompletableFuture<String>>();
    logins.forEach((keyspace, login) -> tokens.put(keyspace, limit.apply(login.token())));
    return CompletableFuture.allOf(tokens.values().toArray(CompletableFuture<?>[]::new))
        .thenApply(all -> tokens);
  }

  private static Metadata headers(Map<String, CompletableFuture<String>> tokens) {
    var headers = new Metadata();
    tokens.forEach((keyspace, token) -> {
      if (!token.join().isEmpty()) {
        headers.put(
            Metadata.Key.of(TOKEN_PREFIX + keyspace, Metadata.ASCII_STRING_MARSHALLER),
            token.join());
      }
    });
    return headers;
  }

  /// Whether the failure names a keyspace in which a new login may help.
  private boolean renews(
      Map<String, CompletableFuture<String>> tokens, ClientException.Rejected why) {
    for (var token : tokens.entrySet()) {
      if (ErrorNames.isFrom(why, token.getKey())) {
        var login = logins.get(token.getKey());
        return login != null && login.renews(token.getValue().join(), why.errorName());
      }
    }
    return false;
  }
}
