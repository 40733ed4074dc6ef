package io.concordkv.server.http;

import io.concordkv.edge.call.CallCredentials;
import io.concordkv.edge.health.SharedRuns;
import io.concordkv.edge.metrics.MetricsPage;
import io.concordkv.node.HostedShard;
import io.concordkv.node.access.OnBehalf;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Caller;
import io.concordkv.node.api.CallerCredentials;
import io.concordkv.node.api.NodeStatus;
import io.concordkv.node.api.Reply;
import io.netty.handler.codec.http.HttpHeaderNames;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// Serves `/metrics`. The names and the load of keyspaces are confidential, so a client port with
/// authentication shows their series only to the cluster's root.
public final class MetricsPath {
  private static final String TYPE =
      "text/plain; version=0.0.4; charset=utf-8; escaping=underscores";
  private static final String ALL = "all";
  private static final String WITHOUT_KEYSPACES = "without keyspaces";

  private final HostedShard defaultShard;
  private final MetricsPage page;
  private final BooleanSupplier isPublic;
  private final SharedRuns<HttpAnswer> scrapes =
      new SharedRuns<>(this::scrape, HttpAnswer.tooManyRequests());

  /// @param isPublic whether every client may see the series of keyspaces
  public MetricsPath(HostedShard defaultShard, MetricsPage page, BooleanSupplier isPublic) {
    this.defaultShard = defaultShard;
    this.page = page;
    this.isPublic = isPublic;
  }

  void answer(HttpMessage request, Consumer<HttpAnswer> then) {
    var token = request.headers().get(HttpHeaderNames.AUTHORIZATION);
    if (isPublic.getAsBoolean()) {
      scrapes.run(ALL, then);
    } else if (token == null) {
      scrapes.run(WITHOUT_KEYSPACES, then);
    } else {
      var caller =
          new Caller() {
            @Override
            public CallerCredentials credentials() {
              return CallCredentials.token(token);
            }
          };
      Reply<Void> refused = Reply.from(_ -> {}, _ -> scrapes.run(WITHOUT_KEYSPACES, then));
      defaultShard
          .access()
          .requireRoot(new OnBehalf<>(refused, caller), () -> scrapes.run(ALL, then));
    }
  }

  /// Reads the state of the node on its loop, and writes the text elsewhere.
  private void scrape(String content, Consumer<HttpAnswer> then) {
    defaultShard.status(
        Reply.<Answer<NodeStatus>>from(
            status -> {
              var text = page.read(status, content.equals(ALL));
              var _ =
                  Thread.startVirtualThread(() -> {
                    // Later scrapes wait for this response.
                    var answer = HttpAnswer.error(500, "the metrics failed: see the log");
                    try {
                      answer = HttpAnswer.text(text.get()).with("Content-Type", TYPE);
                    } finally {
                      then.accept(answer);
                    }
                  });
            },
            error -> then.accept(HttpAnswer.error(503, error.code().message()))));
  }
}
