package io.concordkv.server;

import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.edge.call.LateCalls;
import io.concordkv.edge.call.RequestMessages;
import io.concordkv.edge.forward.LeaderHint;
import io.concordkv.edge.keyspace.ExclusivePort;
import io.concordkv.edge.keyspace.HistoryHeader;
import io.concordkv.edge.keyspace.HostedKeyspaces;
import io.concordkv.edge.keyspace.KeyspaceLocation;
import io.concordkv.edge.keyspace.KeyspaceMethods;
import io.concordkv.edge.keyspace.KeyspaceSelector;
import io.concordkv.edge.keyspace.SelectedKeyspace;
import io.concordkv.edge.keyspace.ShardName;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.mvcc.Span;
import io.concordkv.node.cluster.ShardDescriptor;
import io.concordkv.server.http.HttpExchange;
import io.concordkv.server.http.HttpFront;
import io.concordkv.server.http.HttpMessage;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.ServerMethodDefinition;
import io.netty.handler.codec.http.HttpHeaderNames;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Leads each call to the handlers of the keyspace that it selects. Any thread may call it.
///
/// The handlers of a keyspace are created for its first call, because most of thousands of
/// keyspaces are idle. They are replaced when the keyspace moves, and removed when it is dropped.
final class KeyspaceRoutes implements KeyspaceMethods.Search {
  /// The header for requests to the JSON gateway that pass through a proxy for gRPC.
  private static final String METADATA_HEADER = "Grpc-Metadata-" + KeyspaceSelector.HEADER;

  /// The methods that must know whether their caller has selected the default keyspace. They find
  /// each kind of selection in the header.
  private static final Set<String> SNAPSHOT_METHODS =
      Set.of("etcdserverpb.Maintenance/Snapshot", "concordkv.v1.Snapshots/Save");

  /// The other HTTP paths, such as `/metrics`, tell about all keyspaces of the member.
  private static final Pattern PATHS_OF_KEYSPACE =
      Pattern.compile("(https?://[^/]*)?/(v3|api|health|livez|readyz|version)");

  /// The streams of a keyspace learn of a new leader a moment after [HostedKeyspaces].
  private static final int TICKS_AFTER_CHANGE = 2;

  private final KeyspaceSelector selector;

  /// Refuses the calls for other keyspaces at the listen address of a keyspace.
  private final Function<String, KeyspaceHandlers> refusePort;

  private final Map<String, KeyspaceHandlers> portRefusals = new ConcurrentHashMap<>();
  private final RequestMessages messages;
  private final HostedKeyspaces keyspaces;
  private final HistoryHeader history;
  private final KeyspaceHandlers defaults;
  private final HandlerRegistry unknownMethods;
  private final BiFunction<String, KeyspaceLocation, KeyspaceHandlers> create;
  private final Function<ErrorCode, KeyspaceHandlers> refuse;
  private final Map<String, Route> routes = new ConcurrentHashMap<>();
  private final Map<ErrorCode, KeyspaceHandlers> refusals = new ConcurrentHashMap<>();

  /// The number of coming ticks that visit the routes. Without changes, a visit of thousands of
  /// idle routes would only cost time.
  private final AtomicInteger dueTicks = new AtomicInteger();

  private record Route(KeyspaceLocation place, KeyspaceHandlers handlers) {
    /// The handlers of a sharded keyspace, with their streams, outlast its splits.
    boolean fits(@Nullable KeyspaceLocation now) {
      return (place instanceof KeyspaceLocation.Sharded(var first)
              && now instanceof KeyspaceLocation.Sharded(var latest))
          ? first.keyspace() == latest.keyspace()
          : place.equals(now);
    }
  }

  /// @param refusePort makes the handlers with which the listen address of a keyspace refuses all
  ///   others
  /// @param defaults the handlers of the default keyspace
  /// @param unknownMethods responds to calls of methods that no service has
  /// @param create makes the handlers of a keyspace
  /// @param refuse makes handlers that fail every call
  KeyspaceRoutes(
      KeyspaceSelector selector,
      Function<String, KeyspaceHandlers> refusePort,
      HostedKeyspaces keyspaces,
      HistoryHeader history,
      KeyspaceHandlers defaults,
      HandlerRegistry unknownMethods,
      BiFunction<String, KeyspaceLocation, KeyspaceHandlers> create,
      Function<ErrorCode, KeyspaceHandlers> refuse) {
    this.selector = selector;
    this.refusePort = refusePort;
    messages = new RequestMessages(defaults.methods());
    this.keyspaces = keyspaces;
    this.history = history;
    this.defaults = defaults;
    this.unknownMethods = unknownMethods;
    this.create = create;
    this.refuse = refuse;
    keyspaces.observe(this::changed);
    // Streams are checked at their start only, so their clients must start them again.
    keyspaces.observeRevocations(this::endStreams);
  }

  /// Ends the endless streams of a keyspace or shard on this member.
  void endStreams(String name) {
    stop(routes.remove(name));
  }

  private void changed() {
    dueTicks.set(TICKS_AFTER_CHANGE);
  }

  /// Finds the method for a gRPC call that arrived at a listen address.
  ///
  /// @param listen the keyspace of the address; empty if it has none
  ServerMethodDefinition<?, ?> method(
      String method, @Nullable String authority, Metadata headers, String listen) {
    var header = SelectedKeyspace.keyspace(headers);
    var exclusive = portRefusal(listen);
    var refused = exclusive == null ? null : exclusive.methods().find(method);
    if (refused != null && selector.namesOther(header, listen, authority)) {
      return refused;
    }
    var keyspace = selector.select(header, listen, authority);
    if (header == null
        && SNAPSHOT_METHODS.contains(method)
        && selector.namesDefault(null, listen, authority)) {
      SelectedKeyspace.select(headers, keyspace);
    }
    var name = keyspaces.name(keyspace, SelectedKeyspace.shard(headers));
    var found = handlers(name).methods().find(method);
    if (found == null) {
      return Objects.requireNonNull(unknownMethods.lookupMethod(method, authority));
    }
    ServerMethodDefinition<?, ?> served =
        name.equals(KeyspaceSelector.DEFAULT) || keyspaces.find(name) != null
            ? found
            : LateCalls.of(found, late -> search(name, method, late));
    served = history.addTo(served, name);
    var leader = keyspaces.localLeader(name);
    served = leader == null ? served : LeaderHint.addTo(served, leader);
    return refused == null ? served : ExclusivePort.guard(served, refused, listen, messages);
  }

  /// The handlers with which a listen address refuses other keyspaces, or null if it belongs to no
  /// keyspace.
  private @Nullable KeyspaceHandlers portRefusal(String listen) {
    return listen.isEmpty() ? null : portRefusals.computeIfAbsent(listen, refusePort);
  }

  /// The method of a keyspace for a call that has begun with the messages of the default keyspace.
  ServerMethodDefinition<?, ?> lateMethod(String method, String keyspace) {
    var parsed = Objects.requireNonNull(defaults.methods().find(method));
    return history.addTo(LateCalls.of(parsed, late -> search(keyspace, method, late)), keyspace);
  }

  /// Finds the method of a keyspace that another node may just have created.
  private void search(String name, String method, LateCalls.Search late) {
    keyspaces.search(
        name,
        () -> {
          var handlers = handlers(name);
          var passing = handlers.passing() == null ? null : handlers.passing().find(method);
          var found = handlers.methods().find(method);
          if (passing != null) {
            late.startEncoded(passing);
          } else if (found != null) {
            late.start(found);
          } else {
            late.fail(ErrorStatuses.of(ErrorCode.SHARD_MAP_CHANGED));
          }
        },
        refused -> late.fail(ErrorStatuses.of(refused)));
  }

  /// Finds the methods of a keyspace or a shard for calls of this process.
  @Override
  public void find(
      String selected, Consumer<LocalMethods> found, Consumer<ConcordException> refused) {
    var parts = ShardName.parse(selected);
    var name = keyspaces.name(parts.keyspace(), parts.shard());
    if (name.equals(KeyspaceSelector.DEFAULT) || keyspaces.find(name) != null) {
      found.accept(local(name));
    } else {
      keyspaces.search(name, () -> found.accept(local(name)), refused);
    }
  }

  /// A sharded keyspace has no users of its own.
  @Override
  public String usersOf(String name) {
    var keyspace = ShardName.parse(name).keyspace();
    return keyspaces.find(keyspace) instanceof KeyspaceLocation.Sharded
        ? KeyspaceSelector.DEFAULT
        : keyspace;
  }

  @Override
  public List<ShardDescriptor> successors(long shard, Span span) {
    return keyspaces.successors(shard, span);
  }

  private LocalMethods local(String name) {
    var handlers = handlers(name);
    return handlers.passing() == null ? handlers.methods() : handlers.passing();
  }

  /// Serves an HTTP request that arrived at a listen address.
  ///
  /// @param listen the keyspace of the address; empty if it has none
  void serve(HttpExchange exchange, String listen) {
    var exclusive = portRefusal(listen);
    if (exclusive == null) {
      serve(exchange, listen, UnaryOperator.identity());
      return;
    }
    // At the port of a keyspace, the gateway checks the keyspaces in requests, as gRPC does.
    serveOnly(
        exchange,
        listen,
        exclusive,
        method -> {
          var refused = exclusive.methods().find(method.getMethodDescriptor().getFullMethodName());
          return ExclusivePort.guard(method, Objects.requireNonNull(refused), listen, messages);
        });
  }

  /// Serves an HTTP request that may use one keyspace only.
  ///
  /// @param refusal serves requests for other keyspaces, and for the whole member
  /// @param guard adds a check to each method of the gateway
  void serveOnly(
      HttpExchange exchange,
      String keyspace,
      KeyspaceHandlers refusal,
      UnaryOperator<ServerMethodDefinition<?, ?>> guard) {
    var request = exchange.request();
    if (selector.namesOther(header(request), keyspace, request.headers().get(HttpHeaderNames.HOST))
        || !PATHS_OF_KEYSPACE.matcher(request.uri()).lookingAt()) {
      refusal.http().serve(exchange);
    } else {
      serve(exchange, keyspace, front -> front.guarded(guard));
    }
  }

  private void serve(HttpExchange exchange, String listen, UnaryOperator<HttpFront> guarded) {
    var headers = exchange.request().headers();
    var selected =
        selector.select(header(exchange.request()), listen, headers.get(HttpHeaderNames.HOST));
    if (exchange.request().uri().contains("/snapshot")
        && selector.namesDefault(
            header(exchange.request()), listen, headers.get(HttpHeaderNames.HOST))) {
      headers.set(METADATA_HEADER, selected);
    }
    var name = keyspaces.name(selected, headers.get(ShardName.HEADER));
    Runnable serve =
        () -> {
          var id = history.of(name);
          if (id != null && exchange.request().uri().startsWith("/v3")) {
            exchange.header(HistoryHeader.NAME, id);
          }
          guarded.apply(handlers(name).http()).serve(exchange);
        };
    if (name.equals(KeyspaceSelector.DEFAULT) || keyspaces.find(name) != null) {
      serve.run();
    } else {
      keyspaces.search(name, serve, refused -> refusal(refused.code()).http().serve(exchange));
    }
  }

  private static @Nullable String header(HttpMessage request) {
    var headers = request.headers();
    var named = headers.getAll(KeyspaceSelector.HEADER);
    if (named.isEmpty()) {
      named = headers.getAll(METADATA_HEADER);
    }
    // A browser cannot give a WebSocket headers. Two different names select no keyspace.
    var inQuery = request.parameter("keyspace");
    if (!inQuery.isEmpty() && !inQuery.equals(named)) {
      named = Stream.concat(named.stream(), inQuery.stream()).toList();
    }
    return named.isEmpty() ? null : String.join(",", named);
  }

  private KeyspaceHandlers handlers(String name) {
    if (name.equals(KeyspaceSelector.DEFAULT)) {
      return defaults;
    }
    var place = keyspaces.find(name);
    if (place == null) {
      // A shard may have been split since its lookup.
      boolean sharded =
          keyspaces.find(ShardName.parse(name).keyspace()) instanceof KeyspaceLocation.Sharded;
      return refusal(sharded ? ErrorCode.SHARD_OF_OTHER_KEYSPACE : ErrorCode.KEYSPACE_NOT_FOUND);
    }
    var known = routes.get(name);
    return known != null && known.fits(place) ? known.handlers : open(name, place).handlers;
  }

  /// The handlers that fail every call.
  KeyspaceHandlers refusal(ErrorCode why) {
    return refusals.computeIfAbsent(why, refuse);
  }

  private Route open(String name, KeyspaceLocation place) {
    var route =
        routes.compute(
            name,
            (_, known) -> {
              if (known != null && known.fits(place)) {
                return known;
              }
              stop(known);
              return new Route(place, create.apply(name, place));
            });
    // The place may be outdated already.
    changed();
    return route;
  }

  private static void stop(@Nullable Route route) {
    if (route != null && route.handlers.streams() != null) {
      route.handlers.streams().stop();
    }
  }

  /// Call it once per election timeout, always on the same thread. Removes the handlers of dropped
  /// keyspaces, and ends streams that require a leader if there is none.
  void tick() {
    if (dueTicks.getAndUpdate(due -> Math.max(0, due - 1)) == 0) {
      return;
    }
    if (!keyspaces.allFollow()) {
      changed();
    }
    for (var name : routes.keySet()) {
      routes.computeIfPresent(
          name,
          (_, route) -> {
            if (!route.fits(keyspaces.find(name))) {
              stop(route);
              return null;
            }
            if (route.handlers.streams() != null) {
              route.handlers.streams().tickStreams();
            }
            return route;
          });
    }
  }

  /// Ends all endless streams.
  void stop() {
    routes.values().forEach(KeyspaceRoutes::stop);
  }
}
