package io.concordkv.edge.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.edge.call.AuditedCalls;
import io.concordkv.edge.local.LocalAnswers;
import io.concordkv.edge.local.LocalMethods;
import io.concordkv.edge.spec.EtcdMethods;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.PutResponse;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class AuditedCallTest {
  /// The gateway releases a call when it has the response, and the status may follow a moment
  /// later.
  @ParameterizedTest
  @CsvSource({"true, permitted", "false, failed"})
  void a_put_that_ends_before_its_status_has_failed_only_without_an_answer(
      boolean answers, String decision, @TempDir Path directory) throws IOException {
    var put = KVGrpc.getPutMethod().toBuilder().setSchemaDescriptor(EtcdMethods.PUT).build();
    var service =
        ServerServiceDefinition.builder(KVGrpc.SERVICE_NAME)
            .addMethod(
                put,
                (call, _) -> {
                  call.request(1);
                  return new ServerCall.Listener<PutRequest>() {
                    @Override
                    public void onMessage(PutRequest request) {
                      if (answers) {
                        call.sendMessage(PutResponse.getDefaultInstance());
                      }
                    }
                  };
                })
            .build();
    var rules =
        new AuditRules(
            directory, AuditRules.Scope.WRITES, 1 << 20, Duration.ofHours(1), 1 << 24, null, false);
    try (var log = AuditLog.open(rules);
        var call = new LocalAnswers()) {
      var methods = new LocalMethods(List.of(AuditedCalls.of(service, log, "")));
      call.start(methods, put.getFullMethodName(), new Metadata(), Attributes.EMPTY);
      call.send(PutRequest.getDefaultInstance());
    }
    assertThat(Files.readAllLines(AuditFiles.in(directory).getLast()))
        .hasSize(2)
        .last()
        .asString()
        .contains("\"decision\":\"" + decision + "\"");
  }
}
