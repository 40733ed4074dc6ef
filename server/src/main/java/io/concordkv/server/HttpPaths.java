package io.concordkv.server;

import io.concordkv.base.ConcordException;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.node.Node;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.NodeStatus;
import io.concordkv.node.api.Reply;
import io.concordkv.server.arrival.ArrivalMemory;
import io.concordkv.server.gateway.JsonGateway;
import io.concordkv.server.health.SharedRuns;
import io.concordkv.server.metrics.MetricsPage;
import io.concordkv.server.wire.ApiLevel;
import io.concordkv.server.wire.NetworkLimits;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Routes HTTP paths to their handlers. A response may come from any thread.
final class HttpPaths {
  private static final String VERSION =
      "{\"etcdserver\":\"%s\",\"etcdcluster\":\"%s\",\"storage\":\"%s\"}"
          .formatted(ApiLevel.SERVER, ApiLevel.CLUSTER, ApiLevel.STORAGE);

  private static final String METRICS_TYPE =
      "text/plain; version=0.0.4; charset=utf-8; escaping=underscores";

  private final SharedRuns<HttpAnswer> scrapes;
  private final boolean profiling;
  private final HttpFront front;
  private final MemoryBudget memory;
  private final String owner;
  private final ArrivalMemory arrivals;

  /// @param owner the account of the memory of its responses
  /// @param checks those of the default keyspace
  /// @param gateway null: the gateway is not served
  HttpPaths(
      String owner,
      Node node,
      HealthChecks checks,
      MetricsPage metrics,
      HttpRules rules,
      @Nullable JsonGateway gateway,
      ArrivalMemory arrivals) {
    this.arrivals = arrivals;
    this.owner = owner;
    memory = node.memory();
    this.scrapes =
        new SharedRuns<>((_, then) -> metrics(node, metrics, then), HttpAnswer.tooManyRequests());
    this.profiling = rules.profiling();
    this.front = new HttpFront(rules, gateway, ofKeyspace(checks));
  }

  HttpFront front() {
    return front;
  }

  /// The memory of requests that have not arrived completely.
  ArrivalMemory arrivals() {
    return arrivals;
  }

  /// The memory of requests to `uri`. Each kind of port has its own for the paths outside the
  /// gateway, so unread pages at the client port do not stop the scrapes at the port for metrics.
  MemoryAccount bodies(String uri) {
    return memory.account(MemoryUse.REQUESTS, front.readsBody(uri) ? "HTTP bodies" : owner);
  }

  /// The paths of a keyspace. Only its health differs from that of others.
  HttpFront.Paths ofKeyspace(HealthChecks checks) {
    return (method, uri, then) -> {
      var query =
          new QueryStringDecoder(uri, StandardCharsets.UTF_8, true, NetworkLimits.HTTP_PARAMETERS);
      var path = query.path();
      if (path.equals("/version")) {
        then.accept(method.equals("GET") ? HttpAnswer.json(VERSION) : HttpAnswer.onlyGet());
      } else if (path.equals("/metrics")) {
        scrapes.run(path, then);
      } else if (path.startsWith("/debug/")) {
        then.accept(DebugPaths.answer(method, path, profiling));
      } else {
        checks.answer(method, path, query.parameters(), then);
      }
    };
  }

  /// Reads the state of the node on its loop, and writes the text elsewhere.
  private static void metrics(Node node, MetricsPage metrics, Consumer<HttpAnswer> then) {
    node.defaultShard()
        .status(
            new Reply<>() {
              @Override
              public void done(Answer<NodeStatus> answer) {
                var text = metrics.read(answer);
                var _ =
                    Thread.startVirtualThread(() -> {
                      // Later scrapes wait for this answer.
                      var page = HttpAnswer.error(500, "the metrics failed: see the log");
                      try {
                        page = HttpAnswer.text(text.get()).with("Content-Type", METRICS_TYPE);
                      } finally {
                        then.accept(page);
                      }
                    });
              }

              @Override
              public void failed(ConcordException error) {
                then.accept(HttpAnswer.error(503, error.code().message()));
              }
            });
  }
}
