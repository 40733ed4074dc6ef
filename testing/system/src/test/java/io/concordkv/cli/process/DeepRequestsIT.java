package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.edge.wire.NetworkLimits;
import io.grpc.CallOptions;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Deeply nested requests on members that the launcher has just started. Their threads have small
/// stacks, and their code is not compiled yet.
final class DeepRequestsIT {
  private static final String TXN = "etcdserverpb.KV/Txn";
  private static final int DEEPEST = NetworkLimits.TXN_DEPTH;

  /// Sends encoded messages, so that this process needs no stack for them.
  private static final class Encoded implements MethodDescriptor.Marshaller<ByteString> {
    @Override
    public InputStream stream(ByteString message) {
      return message.newInput();
    }

    @Override
    public ByteString parse(InputStream message) {
      try {
        return ByteString.readFrom(message);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private static ByteString field(int number, ByteString content) throws IOException {
    var bytes = ByteString.newOutput();
    var out = CodedOutputStream.newInstance(bytes);
    out.writeBytes(number, content);
    out.flush();
    return bytes.toByteString();
  }

  /// A transaction with a put in the innermost one.
  private static ByteString txn(int depth) throws IOException {
    var txn = field(2, field(2, field(1, ByteString.copyFromUtf8("deep"))));
    for (int i = 1; i < depth; i++) {
      txn = field(2, field(4, txn));
    }
    return txn;
  }

  /// A message with nested groups of the unknown field 15.
  private static ByteString groups(int depth) {
    return ByteString.copyFromUtf8("{".repeat(depth) + "|".repeat(depth));
  }

  private static ByteString call(
      TestCluster cluster, int member, String keyspace, String name, ByteString request) {
    var channel =
        Grpc.newChannelBuilder(cluster.address(member), InsecureChannelCredentials.create())
            .build();
    var headers = new Metadata();
    headers.put(Metadata.Key.of("concord-keyspace", Metadata.ASCII_STRING_MARSHALLER), keyspace);
    headers.put(Metadata.Key.of("idempotency-key", Metadata.ASCII_STRING_MARSHALLER), "once");
    var method =
        MethodDescriptor.newBuilder(new Encoded(), new Encoded())
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName(name)
            .build();
    try {
      return ClientCalls.blockingUnaryCall(
          ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers)),
          method,
          CallOptions.DEFAULT.withDeadlineAfter(1, TimeUnit.MINUTES),
          request);
    } finally {
      channel.shutdownNow();
    }
  }

  private static HttpResponse<String> post(
      TestCluster cluster, int member, String keyspace, int depth) throws Exception {
    var body =
        "{\"success\":[{\"request_txn\":".repeat(depth - 1)
            + "{\"success\":[{\"request_put\":{\"key\":\"YQ==\"}}]}"
            + "}]}".repeat(depth - 1);
    var request =
        HttpRequest.newBuilder(URI.create(cluster.url(member) + "/v3/kv/txn"))
            .header("concord-keyspace", keyspace)
            .timeout(TestCluster.READY)
            .POST(HttpRequest.BodyPublishers.ofString(body));
    try (var client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
  }

  @Test
  void the_deepest_request_is_served_and_deeper_ones_get_an_error(@TempDir Path directory)
      throws Exception {
    try (var cluster =
        TestCluster.in(directory, 2, "--max-txn-ops=" + 2 * DEEPEST).withProcesses().found()) {
      // One of the members forwards the calls to each of these keyspaces.
      cluster.ok("keyspace create single --replicas=1");
      cluster.ok("keyspace create sharded --replicas=1 --shards=1");
      for (var keyspace : List.of("default", "single", "sharded")) {
        for (int index = 0; index < 2; index++) {
          int member = index;
          for (int depth : List.of(400, 499, DEEPEST + 1, DEEPEST + 2, 5000)) {
            assertThatThrownBy(() -> call(cluster, member, keyspace, TXN, txn(depth)))
                .isInstanceOf(StatusRuntimeException.class)
                .hasMessageContaining("too many operations in txn request");
            assertThat(post(cluster, member, keyspace, depth).statusCode()).isEqualTo(400);
          }
          assertThat(call(cluster, member, keyspace, TXN, txn(DEEPEST)).size())
              .isGreaterThan(4 * DEEPEST);
          var response = post(cluster, member, keyspace, DEEPEST);
          assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        }
      }
      var status = "etcdserverpb.Maintenance/Status";
      assertThat(call(cluster, 0, "default", status, groups(NetworkLimits.MESSAGE_DEPTH)))
          .isNotEmpty();
      assertThatThrownBy(() -> call(cluster, 0, "default", status, groups(900)))
          .hasMessageContaining("levels of messages");
      for (int member = 0; member < 2; member++) {
        assertThat(cluster.server(member).output()).doesNotContain("StackOverflowError");
      }
    }
  }
}
