package io.concordkv.server;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.AuditedCalls;
import io.concordkv.edge.call.RefusedCalls;
import io.concordkv.edge.call.RequestMessages;
import io.concordkv.edge.clients.ClientConnections;
import io.concordkv.edge.feature.ServerContext;
import io.concordkv.edge.forward.ReplicaChoice;
import io.concordkv.edge.gateway.JsonGateway;
import io.concordkv.edge.health.KeyspaceHealth;
import io.concordkv.edge.health.PassedHealth;
import io.concordkv.edge.health.ShardedHealth;
import io.concordkv.edge.health.StoreHealth;
import io.concordkv.edge.keyspace.HistoryHeader;
import io.concordkv.edge.keyspace.HostedKeyspaces;
import io.concordkv.edge.keyspace.KeyspaceLocation;
import io.concordkv.edge.keyspace.KeyspaceMethods;
import io.concordkv.edge.keyspace.KeyspaceSelector;
import io.concordkv.edge.keyspace.KeyspaceUrls;
import io.concordkv.edge.keyspace.KnownMembers;
import io.concordkv.edge.keyspace.RequestProxy;
import io.concordkv.edge.keyspace.ShardName;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.edge.metrics.CallCounts;
import io.concordkv.edge.sharded.ShardOutages;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.node.HostedShard;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.server.http.HealthChecks;
import io.concordkv.server.http.HttpAnswer;
import io.concordkv.server.http.HttpFront;
import io.concordkv.server.http.HttpPaths;
import io.concordkv.server.rpc.EtcdServices;
import io.concordkv.server.rpc.KeyspaceMembers;
import io.concordkv.server.tenant.KnownBindings;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/// Assembles the handlers of each keyspace from the parts that all keyspaces of a server share.
final class HandlerAssembly {

  private final HostedKeyspaces keyspaces;
  private final EtcdServices services;
  private final ServerConfig config;
  private final CallCounts calls;
  private final KeyspaceMethods shards;
  private final HttpPaths paths;
  private final IoLoop loop;
  private final KnownMembers members;
  private final KeyspaceUrls urls;
  private final RequestProxy proxy;
  private final ShardOutages outages = new ShardOutages();

  /// @param services those of the default keyspace
  /// @param paths the HTTP paths of the default keyspace
  HandlerAssembly(
      ServerContext server,
      EtcdServices services,
      ServerConfig config,
      CallCounts calls,
      HttpPaths paths,
      MemberConnections others,
      IoLoop loop) {
    var node = server.node();
    keyspaces = server.keyspaces();
    this.services = services;
    this.config = config;
    this.calls = calls;
    shards = server.methods();
    this.paths = paths;
    this.loop = loop;
    members = others.members();
    urls = new KeyspaceUrls(config.keyspaces().domain());
    var messages = new RequestMessages(services.methods());
    proxy =
        new RequestProxy(
            others.channels(),
            node.calls(),
            node.memory(),
            others.clients()::describe,
            (service, name) -> AuditedCalls.ofPassed(service, services.audit(), name, messages));
  }

  KeyspaceRoutes routes() {
    return new KeyspaceRoutes(
        selector(),
        this::refusePort,
        keyspaces,
        new HistoryHeader(keyspaces.local().defaultShard(), keyspaces),
        new KeyspaceHandlers(services.methods(), paths.front(), null, services),
        services.fallback(),
        this::create,
        this::refuse);
  }

  /// Adds the rules for the certificates of tenants to `routes`.
  CertificateRoutes confined(KeyspaceRoutes routes, ClientConnections connections) {
    return new CertificateRoutes(
        routes,
        selector(),
        new KnownBindings(keyspaces, connections, routes::endStreams, loop.thread()),
        new RequestMessages(services.methods()),
        why -> refuse(why, service -> AuditedCalls.of(service, services.audit(), "")));
  }

  private KeyspaceSelector selector() {
    return new KeyspaceSelector(config.keyspaces().domain(), members::hosts);
  }

  private KeyspaceHandlers create(String name, KeyspaceLocation place) {
    return switch (place) {
      case KeyspaceLocation.Here(var store) ->
          hosted(name, store, services.ofKeyspace(name, store, membersOf(name)));
      case KeyspaceLocation.Part(var store, var range) ->
          hosted(name, store, services.ofShard(name, store, range, membersOf(name)));
      case KeyspaceLocation.Sharded(var router) -> {
        var sharded = services.ofShardedKeyspace(name, router, membersOf(name));
        var methods = sharded.methods();
        Supplier<List<Long>> ids =
            () -> keyspaces.router(name, router).all().stream().map(ShardDescriptor::id).toList();
        var health = new ShardedHealth(shards, name, ids);
        yield new KeyspaceHandlers(methods, front(name, methods, health), null, sharded);
      }
      case KeyspaceLocation.Elsewhere(var nodes) -> {
        var definitions = services.definitions();
        Supplier<ReplicaChoice> choice = () -> keyspaces.choice(name, nodes);
        var parsed = outages.naming(name, proxy.methodsOfShard(definitions, name, choice, false));
        yield new KeyspaceHandlers(
            outages.naming(name, proxy.methodsOfShard(definitions, name, choice, true)),
            front(name, parsed, new PassedHealth(parsed)),
            parsed,
            null);
      }
      case KeyspaceLocation.Closing() -> refuse(ErrorCode.KEYSPACE_CLOSING);
    };
  }

  private KeyspaceHandlers hosted(String name, HostedShard store, EtcdServices own) {
    var methods = outages.naming(name, own.methods());
    return new KeyspaceHandlers(methods, front(name, methods, new StoreHealth(store)), null, own);
  }

  /// Describes the members of a keyspace or shard, with URLs that lead to the keyspace.
  private KeyspaceMembers membersOf(String name) {
    var keyspace = ShardName.parse(name).keyspace();
    return (replicas, headers, authority) ->
        replicas.stream()
            .map(members::named)
            .map(member ->
                member.at(
                    urls.of(
                        member.clientUrls(), keyspace, RequestProxy.address(headers, authority))))
            .toList();
  }

  private HttpFront front(String name, LocalMethods methods, KeyspaceHealth health) {
    return paths.front(gateway(name, methods), paths.ofKeyspace(HealthChecks.ofKeyspace(health)));
  }

  /// The audit log has these refusals under the keyspace of the port.
  private KeyspaceHandlers refusePort(String keyspace) {
    return refuse(
        ErrorCode.PORT_OF_OTHER_KEYSPACE,
        service -> AuditedCalls.of(service, services.audit(), keyspace));
  }

  private KeyspaceHandlers refuse(ErrorCode why) {
    return refuse(why, UnaryOperator.identity());
  }

  private KeyspaceHandlers refuse(ErrorCode why, UnaryOperator<ServerServiceDefinition> audited) {
    var status = ErrorStatuses.of(why);
    var methods =
        new LocalMethods(
            services.definitions().stream()
                .map(service -> RefusedCalls.all(service, status))
                .map(audited)
                .toList());
    int http =
        switch (why) {
          case KEYSPACE_NOT_FOUND -> 404;
          case PORT_OF_OTHER_KEYSPACE, CERTIFICATE_OF_OTHER_KEYSPACE, CERTIFICATE_BLOCKED -> 403;
          default -> 503;
        };
    return new KeyspaceHandlers(
        methods,
        paths.front(
            gateway("", methods), (_, then) -> then.accept(HttpAnswer.error(http, why.message()))),
        null,
        null);
  }

  private @Nullable JsonGateway gateway(String name, LocalMethods methods) {
    if (!config.httpRules().gateway()) {
      return null;
    }
    return new JsonGateway(
        methods,
        config.limits().receiveBytes(),
        services.memoryOf(name).requests(),
        loop::schedule,
        calls);
  }

  RequestProxy proxy() {
    return proxy;
  }
}
