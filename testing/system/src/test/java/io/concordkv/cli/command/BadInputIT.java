package io.concordkv.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Ran;
import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// Mistakes of operators and clients. Each gets an error message with the cause.
final class BadInputIT {
  private static final ByteString KEY = ByteString.copyFromUtf8("key");

  @RegisterExtension static final TestCluster NODE = TestCluster.of("bad-input", 1);

  private ConcordClient client() {
    return NODE.client();
  }

  private static Ran concord(String... arguments) {
    return ServerUnderTest.run(arguments);
  }

  private static void refused(Ran ran, String message) {
    assertThat(ran.err()).contains(message);
    assertThat(ran.exit()).isEqualTo(1);
  }

  @Test
  void a_snapshot_that_cannot_be_written_names_the_reason(@TempDir Path directory)
      throws IOException {
    Files.createDirectories(directory.resolve("a.db.part/inner"));
    assertThat(NODE.refused("snapshot save", directory.resolve("a.db")))
        .contains("a.db.part: it is a directory");
    assertThat(NODE.refused("snapshot save", directory.resolve("missing/a.db")))
        .contains("there is no such directory");
  }

  @Test
  void an_unknown_flag_is_named_with_the_nearest_one() {
    refused(
        concord("server", "--snapshot-cuont=5"),
        "unknown flag --snapshot-cuont (did you mean --snapshot-count?)");
    refused(concord("etcd", "-nmae=x"), "unknown flag --nmae (did you mean --name?)");
    refused(LocalCommand.run("get", "a", "--prefx"), "unknown flag: --prefx");
  }

  @Test
  void an_unknown_key_of_the_file_is_named_with_the_nearest_one(@TempDir Path directory)
      throws IOException {
    var file = directory.resolve("concord.yaml");
    Files.writeString(file, "name: n1\nlisten-client-url: http://127.0.0.1:2379\n");
    refused(
        concord("server", "--config=" + file),
        "unknown key listen-client-url in " + file + " (did you mean listen-client-urls?)");
  }

  @Test
  void tls_is_refused_and_not_ignored() {
    refused(concord("etcd", "--listen-client-urls=https://127.0.0.1:1"), "--cert-file, --key-file");
  }

  @Test
  void a_port_in_use_is_named(@TempDir Path directory) {
    var taken = NODE.clientPort(0);
    var ran =
        concord(
            "server",
            "--data-dir=" + directory.resolve("data"),
            "--listen-client-urls=http://127.0.0.1:" + taken,
            "--listen-peer-urls=http://127.0.0.1:" + LoopbackPorts.free(1).getFirst());
    refused(ran, "cannot listen at");
    assertThat(ran.err()).contains(Integer.toString(taken));
  }

  @Test
  void the_data_of_another_cluster_is_refused() {
    try (var other = TestCluster.inProcess("another-cluster", 1)) {
      other.member(0).stop();
      refused(
          concord(
              "server",
              "--name=n1",
              "--data-dir=" + other.dataDirectory(0),
              "--initial-cluster-token=something-else",
              "--listen-client-urls=http://127.0.0.1:" + other.clientPort(0),
              "--listen-peer-urls=http://127.0.0.1:" + other.peerPort(0)),
          "the --initial-cluster-token with which it was restored");
    }
  }

  @Test
  void a_directory_with_something_else_in_it_is_refused(@TempDir Path directory)
      throws IOException {
    Files.writeString(directory.resolve("thesis.txt"), "three years of work");
    var ports = LoopbackPorts.free(2);
    refused(
        concord(
            "server",
            "--data-dir=" + directory,
            "--listen-client-urls=http://127.0.0.1:" + ports.get(0),
            "--listen-peer-urls=http://127.0.0.1:" + ports.get(1)),
        "thesis.txt");
  }

  @Test
  void an_empty_key_is_refused() {
    rejected("etcdserver: key is not provided", () -> client().kv().put("", "v"));
  }

  @Test
  void a_value_of_two_megabytes_is_too_large_for_the_log() {
    var value = ByteString.copyFrom(new byte[(2 << 20) - 1024]);
    rejected("etcdserver: request is too large", () -> client().kv().put(KEY, value));
  }

  @Test
  void a_value_of_three_megabytes_is_too_large_for_a_message() {
    var value = ByteString.copyFrom(new byte[3 << 20]);
    rejected(
        "grpc: received message larger than max (" + size(value) + " vs. 2097152)",
        () -> client().kv().put(KEY, value));
  }

  private static int size(ByteString value) {
    return PutRequest.newBuilder().setKey(KEY).setValue(value).build().getSerializedSize();
  }

  @Test
  void more_than_128_operations_are_refused() {
    var txn = TxnRequest.newBuilder();
    for (var i = 0; i < 129; i++) {
      txn.addSuccess(
          RequestOp.newBuilder()
              .setRequestPut(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k" + i))));
    }
    rejected(
        "etcdserver: too many operations in txn request", () -> client().kv().txn(txn.build()));
  }

  @Test
  void a_future_revision_cannot_be_read() {
    rejected(
        "etcdserver: mvcc: required revision is a future revision",
        () ->
            client()
                .kv()
                .range(RangeRequest.newBuilder().setKey(KEY).setRevision(1 << 30).build()));
  }

  @Test
  void a_compacted_revision_cannot_be_read() {
    client().kv().put("compacted", "1");
    var revision = client().kv().put("compacted", "2").getHeader().getRevision();
    client().kv().compact(CompactionRequest.newBuilder().setRevision(revision).build());
    rejected(
        "etcdserver: mvcc: required revision has been compacted",
        () ->
            client()
                .kv()
                .range(RangeRequest.newBuilder().setKey(KEY).setRevision(revision - 1).build()));
  }

  @Test
  void an_unreachable_endpoint_is_named_with_the_reason() {
    var port = LoopbackPorts.free(1).getFirst();
    var ran = concord("get", "a", "--endpoints=127.0.0.1:" + port);
    assertThat(ran.exit()).isEqualTo(2);
    assertThat(ran.err())
        .contains("cannot reach 127.0.0.1:" + port + ": connection refused (1 endpoint tried, 0");
  }

  private static void rejected(String message, Runnable call) {
    Assertions.assertThatExceptionOfType(ClientException.Rejected.class)
        .isThrownBy(call::run)
        .withMessage(message);
  }

  @Test
  void a_compacted_watch_ends_with_the_oldest_revision_for_scripts() {
    client().kv().put("watched", "1");
    var header = client().kv().put("watched", "2").getHeader();
    NODE.ok("compaction " + header.getRevision());

    var ran = NODE.run("watch watched --rev=1 -w json");
    assertThat(ran.exit()).isEqualTo(5);
    assertThat(ran.out())
        .hasLineCount(1)
        .contains("\"cluster_id\":" + Long.toUnsignedString(header.getClusterId()))
        .contains("\"CompactRevision\":" + header.getRevision() + ",\"Canceled\":true");
    assertThat(NODE.run("watch watched --rev=1").out()).isEmpty();
  }

  @Test
  void a_refused_watch_ends_with_its_reason_for_scripts() {
    var ran = NODE.run("watch b a -w json");
    assertThat(ran.exit()).isEqualTo(5);
    assertThat(ran.out()).hasLineCount(1).contains("\"Canceled\":true", "range is empty");
  }
}
