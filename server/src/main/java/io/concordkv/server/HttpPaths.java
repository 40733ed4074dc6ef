package io.concordkv.server;

import io.concordkv.base.ConcordException;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.node.EtcdStore;
import io.concordkv.node.Node;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.NodeStatus;
import io.concordkv.node.api.Reply;
import io.concordkv.server.arrival.ArrivalMemory;
import io.concordkv.server.gateway.JsonGateway;
import io.concordkv.server.metrics.MetricsPage;
import io.concordkv.server.wire.ApiLevel;
import io.concordkv.server.wire.NetworkLimits;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Routes HTTP paths to their handlers. A response may come from any thread.
final class HttpPaths {
  private static final String VERSION =
      "{\"etcdserver\":\"%s\",\"etcdcluster\":\"%s\",\"storage\":\"%s\"}"
          .formatted(ApiLevel.SERVER, ApiLevel.CLUSTER, ApiLevel.STORAGE);

  private static final String METRICS_TYPE =
      "text/plain; version=0.0.4; charset=utf-8; escaping=underscores";

  private final Node node;
  private final BooleanSupplier hasLeader;
  private final MetricsPage metrics;
  private final HealthChecks checks;
  private final boolean profiling;
  private final HttpFront front;
  private volatile Supplier<String> remark = () -> "";
  private final ArrivalMemory arrivals;

  /// @param store the keyspace whose health counts
  /// @param gateway null: the gateway is not served
  HttpPaths(
      Node node,
      EtcdStore store,
      BooleanSupplier hasLeader,
      MetricsPage metrics,
      HttpRules rules,
      @Nullable JsonGateway gateway,
      ArrivalMemory arrivals) {
    this.node = node;
    this.arrivals = arrivals;
    this.hasLeader = hasLeader;
    this.metrics = metrics;
    this.checks = new HealthChecks(store);
    this.profiling = rules.profiling();
    this.front = new HttpFront(rules, gateway, this::answer);
  }

  /// Sets the text that `/health` adds to a positive answer; empty: none.
  void remarkWith(Supplier<String> remark) {
    this.remark = remark;
  }

  HttpFront front() {
    return front;
  }

  /// The memory of requests that have not arrived completely.
  ArrivalMemory arrivals() {
    return arrivals;
  }

  /// The memory of request bodies.
  MemoryAccount bodies() {
    return node.memory().account(MemoryUse.REQUESTS, "HTTP bodies");
  }

  void answer(String method, String uri, Consumer<HttpAnswer> answered) {
    var query =
        new QueryStringDecoder(uri, StandardCharsets.UTF_8, true, NetworkLimits.HTTP_PARAMETERS);
    switch (query.path()) {
      case "/version" -> onlyGet(method, answered, () -> answered.accept(HttpAnswer.json(VERSION)));
      case "/health" -> onlyGet(method, answered, () -> health(query.parameters(), answered));
      case "/metrics" -> metrics(answered);
      default -> {
        if (query.path().startsWith("/debug/")) {
          answered.accept(DebugPaths.answer(method, query.path(), profiling));
        } else {
          probe(method, query, answered);
        }
      }
    }
  }

  private static void onlyGet(String method, Consumer<HttpAnswer> then, Runnable get) {
    if (method.equals("GET")) {
      get.run();
    } else {
      then.accept(HttpAnswer.onlyGet());
    }
  }

  private void health(Map<String, List<String>> parameters, Consumer<HttpAnswer> then) {
    var excluded = parameters.getOrDefault("exclude", List.of());
    checks.alarms(
        excluded,
        alarm -> {
          if (alarm.isEmpty()) {
            readiness(parameters, then);
          } else {
            then.accept(unhealthy("ALARM " + alarm));
          }
        });
  }

  private void readiness(Map<String, List<String>> parameters, Consumer<HttpAnswer> then) {
    boolean serializable = parameters.getOrDefault("serializable", List.of()).contains("true");
    if (!serializable && !hasLeader.getAsBoolean()) {
      then.accept(unhealthy("RAFT NO LEADER"));
      return;
    }
    checks.read(
        serializable,
        error ->
            then.accept(error.isEmpty() ? healthy(remark.get()) : health("RANGE ERROR:" + error)));
  }

  /// @param problem empty: healthy
  static HttpAnswer health(String problem) {
    return problem.isEmpty() ? healthy("") : unhealthy(problem);
  }

  private static HttpAnswer healthy(String remark) {
    return HttpAnswer.text("{\"health\":\"true\",\"reason\":\"" + remark + "\"}");
  }

  private static HttpAnswer unhealthy(String reason) {
    return HttpAnswer.error(503, "{\"health\":\"false\",\"reason\":\"" + reason + "\"}");
  }

  private void probe(String method, QueryStringDecoder query, Consumer<HttpAnswer> then) {
    var names = checks.named(query.path());
    if (names.isEmpty()) {
      then.accept(HttpAnswer.notFound());
      return;
    }
    onlyGet(
        method,
        then,
        () ->
            checks.run(
                names,
                query.parameters().getOrDefault("exclude", List.of()),
                query.parameters().containsKey("verbose"),
                then));
  }

  /// Reads the state of the node on its loop, and writes the text elsewhere.
  private void metrics(Consumer<HttpAnswer> then) {
    node.status(
        new Reply<>() {
          @Override
          public void done(Answer<NodeStatus> answer) {
            var text = metrics.read(answer);
            var _ =
                Thread.startVirtualThread(() ->
                    then.accept(HttpAnswer.text(text.get()).with("Content-Type", METRICS_TYPE)));
          }

          @Override
          public void failed(ConcordException error) {
            then.accept(HttpAnswer.error(503, error.code().message()));
          }
        });
  }
}
