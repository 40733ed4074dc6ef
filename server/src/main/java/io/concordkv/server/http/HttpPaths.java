package io.concordkv.server.http;

import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.edge.arrival.ArrivalMemory;
import io.concordkv.edge.feature.ServerFeature;
import io.concordkv.edge.gateway.JsonGateway;
import io.concordkv.edge.wire.ApiLevel;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Routes HTTP paths to their handlers. A response may come from any thread.
public final class HttpPaths {
  /// The optional paths of a port.
  ///
  /// @param profiling whether `/debug/pprof` explains how to profile this server
  /// @param console whether `/console/` has the web console
  public record Switches(boolean profiling, boolean console) {}

  private interface Handler {
    void answer(HttpMessage request, String path, Consumer<HttpAnswer> then);
  }

  /// @param path with a final slash, the route also has all paths below it
  private record Route(String path, Handler handler) {
    boolean has(String wanted) {
      return path.endsWith("/") ? wanted.startsWith(path) : wanted.equals(path);
    }
  }

  /// The paths that are the same for all keyspaces.
  private final List<Route> routes = new ArrayList<>();

  private final BrowserRules rules;
  private final HttpFront front;
  private final List<ServerFeature> features;
  private final MemoryBudget memory;
  private final String owner;
  private final ArrivalMemory arrivals;

  /// @param owner the account of the memory of its responses
  /// @param checks those of the default keyspace
  /// @param gateway the JSON gateway, or null if it is not served
  public HttpPaths(
      String owner,
      MemoryBudget memory,
      HealthChecks checks,
      MetricsPath metrics,
      BrowserRules rules,
      Switches switches,
      @Nullable JsonGateway gateway,
      ArrivalMemory arrivals,
      List<ServerFeature> features) {
    this.features = features;
    this.arrivals = arrivals;
    this.owner = owner;
    this.memory = memory;
    this.rules = rules;
    routes.add(new Route("/metrics", (request, _, then) -> metrics.answer(request, then)));
    add(
        "/version",
        (method, _) ->
            method.equals("GET") ? HttpAnswer.json(ApiLevel.JSON) : HttpAnswer.onlyGet());
    add("/debug/", (method, path) -> DebugPaths.answer(method, path, switches.profiling));
    // The console calls only the gateway.
    if (switches.console && gateway != null) {
      routes.add(new Route(ConsoleFiles.PATH, new ConsoleFiles()::answer));
      // A relative location keeps the path prefix of a proxy.
      add("/console", (method, _) -> HttpFront.redirect(method, "console/"));
    }
    this.front = front(gateway, ofKeyspace(checks));
  }

  /// Adds a route whose response follows at once from the method and the path.
  private void add(String route, BiFunction<String, String, HttpAnswer> answer) {
    routes.add(
        new Route(
            route,
            (request, path, then) -> then.accept(answer.apply(request.method().name(), path))));
  }

  /// The front of the default keyspace.
  public HttpFront front() {
    return front;
  }

  /// The front of another keyspace.
  public HttpFront front(@Nullable JsonGateway gateway, HttpFront.Paths paths) {
    return new HttpFront(
        rules,
        gateway,
        paths,
        features.stream().flatMap(each -> each.httpCalls().stream()).toList());
  }

  /// The memory of requests that have not arrived completely.
  public ArrivalMemory arrivals() {
    return arrivals;
  }

  /// The memory of requests to `uri`. Each kind of port has its own for the paths outside the
  /// gateway, so unread pages at the client port do not stop the scrapes at the port for metrics.
  MemoryAccount bodies(String uri) {
    return front.readsBody(uri)
        ? memory.account(MemoryUse.REQUESTS, "HTTP bodies")
        : memory.account(MemoryUse.REQUESTS, owner).exemptFromBreaker();
  }

  /// The paths of a keyspace. Only its health differs from that of others.
  public HttpFront.Paths ofKeyspace(HealthChecks checks) {
    return (request, then) -> {
      var query = request.query();
      var path = query.path();
      for (var route : routes) {
        if (route.has(path)) {
          route.handler.answer(request, path, then);
          return;
        }
      }
      checks.answer(request.method().name(), path, query.parameters(), then);
    };
  }
}
