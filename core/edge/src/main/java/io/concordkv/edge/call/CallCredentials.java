package io.concordkv.edge.call;

import io.concordkv.edge.secure.ClientCertificate;
import io.concordkv.node.api.CallerCredentials;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds the credentials of a call: a token in its headers, otherwise the certificate of the
/// client.
///
/// A proxy that translates HTTP into gRPC has a certificate of its own, which proves nothing about
/// its users. The header [#PROXY] marks its calls, as in etcd.
public final class CallCredentials {
  private static final Metadata.Key<String> TOKEN = key("token");
  private static final Metadata.Key<String> AUTHORIZATION = key("authorization");
  private static final Metadata.Key<String> CLUSTER_TOKEN = key("concord-token-default");
  private static final Metadata.Key<String> PROXY = key("grpcgateway-accept");
  private static final String BEARER = "Bearer ";
  private static final CallerCredentials NONE = new CallerCredentials.None();

  private CallCredentials() {}

  private static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  /// Returns `service` with calls that only a bound certificate proves. Members check the
  /// certificates of all keyspaces with the same authorities. So the owner of a certificate for
  /// `root` would be `root` in each of them.
  public static ServerServiceDefinition withoutCertificates(ServerServiceDefinition service) {
    return ServerInterceptors.intercept(service, new WithoutCertificate());
  }

  /// Takes back the change of [#withoutCertificates], for a call that reaches the same service at
  /// another member. The marks of a proxy and of an unproved member stay.
  public static void undoWithoutCertificates(Metadata headers) {
    var _ = headers.remove(PROXY, "");
  }

  /// Copies the marks that keep a certificate from proving a user.
  public static void copyProxyMarks(Metadata from, Metadata to) {
    var marks = from.getAll(PROXY);
    if (marks != null) {
      marks.forEach(mark -> to.put(PROXY, mark));
    }
  }

  /// Changes `headers` so that the certificate of the connection proves no user.
  public static void ignoreCertificate(Metadata headers) {
    headers.put(PROXY, "");
  }

  /// Whether the certificate of a call is that of a proxy, or of a member that has not proved its
  /// client. Marks such a call so that the next member knows it, too. Call it at the port.
  ///
  /// @param proved whether a member has passed the call on. Its services may have added empty marks
  public static boolean markIfProxied(Metadata headers, boolean proved) {
    var marks = headers.getAll(PROXY);
    boolean proxied = false;
    for (var mark : marks == null ? List.<String>of() : marks) {
      proxied |= !proved || !mark.isEmpty();
    }
    if (proxied) {
      headers.put(PROXY, "*/*");
    }
    return proxied;
  }

  /// Whether the headers of a call have the token of a login.
  public static boolean hasToken(Metadata headers) {
    return headers.containsKey(TOKEN) || headers.containsKey(AUTHORIZATION);
  }

  /// Passes on the token that may prove the cluster's root. Only a closed keyspace reads it.
  ///
  /// @param ofCluster whether the usual token in `from` is one of the default keyspace
  public static void offerClusterToken(Metadata from, boolean ofCluster, Metadata to) {
    (ofCluster ? Stream.of(CLUSTER_TOKEN, TOKEN, AUTHORIZATION) : Stream.of(CLUSTER_TOKEN))
        .map(key -> first(from, key))
        .filter(Objects::nonNull)
        .findFirst()
        .ifPresent(token -> to.put(CLUSTER_TOKEN, token));
  }

  /// The headers for a check by the default keyspace. See [#offerClusterToken].
  static Metadata forCluster(Metadata headers) {
    var token = first(headers, CLUSTER_TOKEN);
    if (token == null || hasToken(headers)) {
      return headers;
    }
    var copy = withoutToken(headers);
    copy.put(TOKEN, token);
    return copy;
  }

  static Metadata withoutToken(Metadata headers) {
    var copy = new Metadata();
    copy.merge(headers);
    copy.discardAll(TOKEN);
    copy.discardAll(AUTHORIZATION);
    return copy;
  }

  /// Returns a copy of `headers` with which the certificate of the connection proves no user.
  static Metadata withoutCertificate(Metadata headers) {
    var copy = new Metadata();
    copy.merge(headers);
    ignoreCertificate(copy);
    return copy;
  }

  private static final class WithoutCertificate implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      ignoreCertificate(headers);
      return next.startCall(call, headers);
    }
  }

  static CallerCredentials of(ServerCall<?, ?> call, Metadata headers) {
    var token = first(headers, TOKEN);
    if (token == null) {
      token = first(headers, AUTHORIZATION);
    }
    if (token != null) {
      return token(token);
    }
    var bound = ClientCertificate.binding(call);
    if (bound != null) {
      return bound;
    }
    var user = headers.containsKey(PROXY) ? null : ClientCertificate.commonName(call);
    return user == null ? NONE : new CallerCredentials.Certificate(user);
  }

  /// Returns the token in the value of the header `authorization`.
  public static CallerCredentials token(String header) {
    return new CallerCredentials.Token(
        header.startsWith(BEARER) ? header.substring(BEARER.length()) : header);
  }

  /// If the header has several values, the first one counts, as in etcd.
  private static @Nullable String first(Metadata headers, Metadata.Key<String> key) {
    var values = headers.getAll(key);
    return values == null ? null : values.iterator().next();
  }
}
