package io.concordkv.edge.health;

import io.concordkv.base.ErrorCode;
import io.concordkv.edge.local.LocalAnswers;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.proto.health.HealthCheckRequest;
import io.concordkv.proto.health.HealthGrpc;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.StatusException;
import java.util.function.Consumer;

/// The health of a keyspace or shard, as the member with its replica reports it.
public final class PassedHealth implements KeyspaceHealth {

  private final SharedRuns<String> runs;

  /// @param methods pass their calls on
  public PassedHealth(LocalMethods methods) {
    runs =
        new SharedRuns<>(
            (name, then) -> ask(methods, name, then), ErrorCode.TOO_MANY_REQUESTS.message());
  }

  @Override
  public void check(String name, Consumer<String> then) {
    runs.run(name, then);
  }

  static void ask(LocalMethods methods, String name, Consumer<String> then) {
    var _ =
        Thread.startVirtualThread(() -> {
          // Later checks wait for this response.
          var problem = "the check failed: see the log";
          try {
            problem = problem(methods, name);
          } finally {
            then.accept(problem);
          }
        });
  }

  private static String problem(LocalMethods methods, String name) {
    try (var answers = new LocalAnswers()) {
      var method = HealthGrpc.getCheckMethod();
      answers.start(methods, method.getFullMethodName(), new Metadata(), Attributes.EMPTY);
      answers.send(HealthCheckRequest.newBuilder().setService(SERVICE + name).build());
      answers.halfClose();
      var _ = answers.next(method);
      return "";
    } catch (StatusException e) {
      return String.valueOf(e.getStatus().getDescription());
    }
  }
}
