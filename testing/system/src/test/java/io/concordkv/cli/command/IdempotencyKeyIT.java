package io.concordkv.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Ran;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.PutResponse;
import io.concordkv.proto.v1.KeyedKVGrpc;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// The option `--idempotency-key`, and the advice after an unknown outcome.
final class IdempotencyKeyIT {
  @RegisterExtension static final TestCluster NODE = TestCluster.of("idempotency-key", 1);

  @BeforeAll
  static void awaitFinalization() {
    Eventually.holds(
        "the cluster stores keys",
        TestCluster.READY,
        () -> NODE.run("del ready --idempotency-key=ready").exit() == 0);
  }

  private static Ran run(String endpoint, String line) {
    var input = "create(\"k\") > \"0\"\n\nput k 2\n\n";
    var words = List.of(("--endpoints=" + endpoint + " " + line).split(" "));
    return LocalCommand.run(Map.of("CONCORD_COMMAND_TIMEOUT", "30s"), input, words);
  }

  @ParameterizedTest
  @ValueSource(strings = {"put k 2 --prev-kv", "put k 2 --ttl=1h", "del k", "add k 2", "txn"})
  void a_repeated_command_prints_its_first_result_and_writes_nothing(String command) {
    var key = " --idempotency-key=订单/" + command.replace(' ', '_');
    NODE.ok("put k 1");
    var first = run(NODE.endpoints(), command + key).succeeded();
    NODE.ok("put k 70");
    assertThat(run(NODE.endpoints(), command + key).succeeded()).isEqualTo(first);

    assertThat(NODE.refused("put k 71" + key)).contains("has used this idempotency key");
    var invalid = run(NODE.endpoints(), command + " --idempotency-key=" + "k".repeat(256));
    assertThat(invalid.err()).contains("1 to 255 bytes");
    assertThat(invalid.exit()).isEqualTo(128);
    assertThat(NODE.ok("get k --print-value-only")).isEqualTo("70");
  }

  @ParameterizedTest
  @ValueSource(strings = {"put k 2", "put k 2 --ttl=1h", "del k", "add k 2", "txn"})
  void asking_again_without_a_member_keeps_the_outcome_unknown(String command) throws IOException {
    var option = "--idempotency-key=concord." + "7".repeat(32) + ".1";
    // A socket that does not listen refuses all connections.
    try (var closed = new Socket()) {
      closed.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      var ran =
          run(
              "127.0.0.1:" + closed.getLocalPort(),
              "--dial-timeout=100ms " + command + " " + option);
      assertThat(ran.exit()).isOne();
      assertThat(ran.err().strip())
          .contains("may have been applied", "cannot reach")
          .endsWith(option);
    }
  }

  private static Ran commit(String input, String key) {
    var words =
        List.of(
            "--endpoints=" + NODE.endpoints(), "transaction", "commit", "--idempotency-key=" + key);
    return LocalCommand.run(Map.of("CONCORD_COMMAND_TIMEOUT", "30s"), input, words);
  }

  @Test
  void a_commit_over_two_keyspaces_applies_once_and_a_failure_leaves_its_key_free() {
    List.of("east", "west").forEach(name -> NODE.ok("keyspace create " + name + " --transactions"));
    var writes = "\neast add n 1\nwest add n 2\n";
    assertThat(commit("east ver(\"n\") = \"9\"\n" + writes, "order").out()).contains("FAILURE");
    for (int i = 0; i < 2; i++) {
      assertThat(commit("east ver(\"n\") = \"0\"\n" + writes, "order").out()).contains("SUCCESS");
    }
    assertThat(commit(writes, "order").err()).contains("has used this idempotency key");
    assertThat(commit(writes, "k".repeat(256)).err()).contains("1 to 255 bytes");
    assertThat(NODE.ok("get n --keyspace=west --print-value-only")).isEqualTo("2");
  }

  @Test
  void an_operation_of_a_txn_has_no_key_of_its_own() {
    var words = List.of("--endpoints=" + NODE.endpoints(), "txn");
    var ran = LocalCommand.run(Map.of(), "\nput k 1 --idempotency-key=a\n\n", words);
    assertThat(ran.err()).contains("invalid txn request");
  }

  @ParameterizedTest
  @CsvSource({
    "validator create v --prefix=p, validator list",
    "keyspace create k, keyspace list",
    "role add r, role get",
    "auth enable, auth status",
    "lease revoke 1, lease list",
    "compact 1, status --cluster"
  })
  void an_unknown_outcome_names_the_command_that_shows_it(String command, String check)
      throws IOException {
    var timeout = Status.UNAVAILABLE.withDescription("etcdserver: request timed out");
    var server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .fallbackHandlerRegistry(new FailingMethods(timeout))
            .build()
            .start();
    try {
      assertThat(run("127.0.0.1:" + server.getPort(), command).err().strip())
          .endsWith("check before you repeat it: concord " + check);
    } finally {
      server.shutdownNow();
    }
  }

  /// Ends each call with `status`, except for the checks of a client's search.
  private static final class FailingMethods extends HandlerRegistry {
    private final Status status;

    FailingMethods(Status status) {
      this.status = status;
    }

    @Override
    public @Nullable ServerMethodDefinition<?, ?> lookupMethod(String name, @Nullable String host) {
      if (name.endsWith("/Check") || name.endsWith("/Status")) {
        return null;
      }
      return ServerMethodDefinition.create(
          KVGrpc.getPutMethod().toBuilder().setFullMethodName(name).build(),
          (call, _) -> {
            call.close(status, new Metadata());
            return new ServerCall.Listener<>() {};
          });
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void an_unknown_outcome_says_how_to_ask_again_unless_the_server_has_no_keys(boolean hasKeys)
      throws IOException {
    var builder =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(
                new KVGrpc.KVImplBase() {
                  @Override
                  public void put(PutRequest request, StreamObserver<PutResponse> response) {
                    response.onError(
                        Status.UNAVAILABLE
                            .withDescription("etcdserver: request timed out")
                            .asException());
                  }
                });
    if (hasKeys) {
      builder.addService(
          new KeyedKVGrpc.KeyedKVImplBase() {
            @Override
            public void put(PutRequest request, StreamObserver<PutResponse> response) {
              response.onError(Status.PERMISSION_DENIED.asException());
            }
          });
    }
    var server = builder.build().start();
    try {
      var ran = run("127.0.0.1:" + server.getPort(), "put k v");
      assertThat(ran.exit()).isOne();
      assertThat(ran.err().strip())
          .contains("may or may not have been applied: etcdserver: request timed out")
          .matches(
              hasKeys ? ".* --idempotency-key=concord\\.[0-9a-f]{32}\\.\\d+" : ".*: concord get");
    } finally {
      server.shutdownNow();
    }
  }
}
