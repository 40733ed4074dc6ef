package io.concordkv.server;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.CallCredentials;
import io.concordkv.edge.call.LateCalls;
import io.concordkv.edge.call.RequestMessages;
import io.concordkv.edge.clients.ClientConnection;
import io.concordkv.edge.keyspace.ExclusivePort;
import io.concordkv.edge.keyspace.KeyspaceSelector;
import io.concordkv.edge.keyspace.RequestProxy;
import io.concordkv.edge.keyspace.SelectedKeyspace;
import io.concordkv.edge.secure.ClientCertificate;
import io.concordkv.edge.secure.PassedClient;
import io.concordkv.edge.spec.MethodScope;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.store.KeyspaceCalls;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.api.CallerCredentials.BoundCertificate;
import io.concordkv.node.cluster.CertificateBindings.Binding;
import io.concordkv.server.grpc.GrpcService;
import io.concordkv.server.http.HttpExchange;
import io.concordkv.server.tenant.CertifiedCall;
import io.concordkv.server.tenant.KnownBindings;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Confines each bound certificate to its keyspace, in front of the [KeyspaceRoutes]. Any thread
/// may call it.
///
/// 1. A call that names no keyspace selects that of its certificate.
/// 2. The call waits until [KnownBindings] is recent enough for it. The client of a passed call is
///    known only now, so the member with the replica repeats this step and the next one.
/// 3. It is refused if its port, host, headers or message name another keyspace, or if it concerns
///    the whole cluster.
/// 4. A gRPC call gets the user of the binding, together with the id of the keyspace. So no other
///    keyspace accepts that user, whatever its name.
final class CertificateRoutes {
  private static final Pattern PROBES = Pattern.compile("/(health|livez|readyz|version)");

  private final KeyspaceRoutes routes;
  private final KeyspaceSelector selector;
  private final KnownBindings bindings;
  private final RequestMessages messages;
  private final Function<ErrorCode, KeyspaceHandlers> refuse;
  private final Map<ErrorCode, KeyspaceHandlers> refusals = new ConcurrentHashMap<>();

  /// @param refuse makes handlers that fail and audit every call
  CertificateRoutes(
      KeyspaceRoutes routes,
      KeyspaceSelector selector,
      KnownBindings bindings,
      RequestMessages messages,
      Function<ErrorCode, KeyspaceHandlers> refuse) {
    this.routes = routes;
    this.selector = selector;
    this.bindings = bindings;
    this.messages = messages;
    this.refuse = refuse;
  }

  /// The routes of a listen address.
  ///
  /// @param listen the keyspace of the address; empty if it has none
  GrpcService.Routes at(String listen) {
    return new OfConnection(listen, Attributes.EMPTY);
  }

  private final class OfConnection implements GrpcService.Routes {
    private final String listen;
    private final @Nullable String certificate;
    private final @Nullable ClientConnection connection;

    OfConnection(String listen, Attributes attributes) {
      this.listen = listen;
      certificate = ClientCertificate.commonName(attributes);
      connection = ClientConnection.of(attributes);
    }

    @Override
    public GrpcService.Routes of(Attributes attributes) {
      return new OfConnection(listen, attributes);
    }

    @Override
    public ServerMethodDefinition<?, ?> find(
        String method, @Nullable String authority, Metadata headers) {
      boolean passed = RequestProxy.isPassed(headers);
      var known = certificate == null || passed ? null : bindings.find(certificate);
      boolean unbound =
          certificate == null
              || (known == null && connection != null && connection.isBindingChecked());
      if ((unbound && !passed) || !messages.has(method)) {
        return routes.method(method, authority, headers, listen);
      }
      if (known != null && !known.isBlocked() && selectsNone(headers, authority)) {
        SelectedKeyspace.select(headers, known.keyspaceName());
      }
      return checked(routes.method(method, authority, headers, listen));
    }

    private boolean selectsNone(Metadata headers, @Nullable String authority) {
      return SelectedKeyspace.keyspace(headers) == null
          && listen.isEmpty()
          && selector.select(null, "", authority).equals(KeyspaceSelector.DEFAULT);
    }

    private <Q, A> ServerMethodDefinition<Q, A> checked(ServerMethodDefinition<Q, A> routed) {
      return routed.withServerCallHandler((call, headers) -> {
        var name = ClientCertificate.commonName(call);
        if (name == null) {
          return routed.getServerCallHandler().startCall(call, headers);
        }
        var selected =
            selector.select(SelectedKeyspace.keyspace(headers), listen, call.getAuthority());
        var certified = CertifiedCall.of(name, call, headers, selected, routes.usersOf(selected));
        var context = Context.current();
        Consumer<LateCalls.Search> admit =
            late ->
                bindings.admit(
                    certified,
                    binding -> context.run(() -> late.start(serve(routed, binding, call, headers))),
                    why -> late.fail(ErrorStatuses.of(why)));
        return LateCalls.of(routed, admit).getServerCallHandler().startCall(call, headers);
      });
    }

    /// Returns a method with the messages of `routed`.
    private ServerMethodDefinition<?, ?> serve(
        ServerMethodDefinition<?, ?> routed,
        @Nullable Binding binding,
        ServerCall<?, ?> call,
        Metadata headers) {
      if (binding == null) {
        return routed;
      } else if (binding.isBlocked()) {
        return refused(ErrorCode.CERTIFICATE_BLOCKED, routed);
      }
      var keyspace = binding.keyspaceName();
      var served = routed;
      if (selectsNone(headers, call.getAuthority())) {
        // This member has learned of the binding while the call waited.
        SelectedKeyspace.select(headers, keyspace);
        served = routes.lateMethod(routed.getMethodDescriptor().getFullMethodName(), keyspace);
      }
      if (isPortOfOther(listen, keyspace)
          || selector.namesOther(
              SelectedKeyspace.keyspace(headers), keyspace, call.getAuthority())) {
        return refused(ErrorCode.CERTIFICATE_OF_OTHER_KEYSPACE, routed);
      }
      CertifiedCall.markBound(headers, binding);
      boolean proxied = CallCredentials.markIfProxied(headers, PassedClient.of(call) != null);
      var user = new BoundCertificate(binding.keyspace(), proxied ? "" : binding.user());
      return asUser(confine(served, keyspace), user);
    }
  }

  private static boolean isPortOfOther(String listen, String keyspace) {
    return !listen.isEmpty() && !listen.equals(keyspace);
  }

  private static <Q, A> ServerMethodDefinition<Q, A> asUser(
      ServerMethodDefinition<Q, A> method, BoundCertificate user) {
    return method.withServerCallHandler((call, headers) ->
        method.getServerCallHandler().startCall(ClientCertificate.bound(call, user), headers));
  }

  /// Adds the checks that gRPC and the JSON gateway share.
  private <Q, A> ServerMethodDefinition<?, ?> confine(
      ServerMethodDefinition<Q, A> method, String keyspace) {
    if (MethodSpec.of(method.getMethodDescriptor()).scope() == MethodScope.CLUSTER) {
      return refused(ErrorCode.CERTIFICATE_OF_OTHER_KEYSPACE, method);
    }
    var guarded =
        ExclusivePort.guard(
            method, refused(ErrorCode.CERTIFICATE_OF_OTHER_KEYSPACE, method), keyspace, messages);
    return guarded.withServerCallHandler((call, headers) -> {
      // `Store/Release` names no keyspace, but would use the tokens of others.
      for (var key : List.copyOf(headers.keys())) {
        if (key.startsWith(KeyspaceCalls.TOKEN_PREFIX)
            && !key.equals(KeyspaceCalls.TOKEN_PREFIX + keyspace)) {
          headers.discardAll(Metadata.Key.of(key, Metadata.ASCII_STRING_MARSHALLER));
        }
      }
      return guarded.getServerCallHandler().startCall(call, headers);
    });
  }

  private ServerMethodDefinition<?, ?> refused(ErrorCode why, ServerMethodDefinition<?, ?> method) {
    return Objects.requireNonNull(
        refusal(why).methods().find(method.getMethodDescriptor().getFullMethodName()));
  }

  private KeyspaceHandlers refusal(ErrorCode why) {
    return refusals.computeIfAbsent(why, refuse);
  }

  /// Serves an HTTP request. Its certificate selects the keyspace, but proves no user.
  ///
  /// @param listen the keyspace of the address; empty if it has none
  void serve(HttpExchange exchange, String listen) {
    var name = exchange.certificateName();
    if (name == null) {
      routes.serve(exchange, listen);
    } else {
      bindings.admit(
          CertifiedCall.ofHttp(name, exchange.connection()),
          binding -> serve(exchange, listen, binding),
          why -> routes.refusal(why.code()).http().serve(exchange));
    }
  }

  private void serve(HttpExchange exchange, String listen, @Nullable Binding binding) {
    if (binding == null) {
      routes.serve(exchange, listen);
    } else if (binding.isBlocked()) {
      refusal(ErrorCode.CERTIFICATE_BLOCKED).http().serve(exchange);
    } else {
      var keyspace = binding.keyspaceName();
      var refusal = refusal(ErrorCode.CERTIFICATE_OF_OTHER_KEYSPACE);
      if (isPortOfOther(listen, keyspace)) {
        refusal.http().serve(exchange);
      } else {
        routes.serveOnly(exchange, keyspace, refusal, method -> confine(method, keyspace));
      }
    }
  }

  /// Keeps tenants from the pages about all keyspaces at a port for probes. They get the probes of
  /// their keyspace, since those of the member can name others. Other clients never wait.
  Consumer<HttpExchange> guardProbes(Consumer<HttpExchange> probes) {
    return exchange -> {
      var name = exchange.certificateName();
      if (name == null || bindings.find(name) == null) {
        probes.accept(exchange);
      } else if (PROBES.matcher(exchange.request().uri()).lookingAt()) {
        serve(exchange, "");
      } else {
        refusal(ErrorCode.CERTIFICATE_OF_OTHER_KEYSPACE).http().serve(exchange);
      }
    };
  }
}
