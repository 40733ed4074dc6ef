package io.concordkv.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.proto.etcdserverpb.LeaseStatus;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.released.ReleasedData;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Serves the data directories of released servers, which were killed while they ran.
final class ReleasedNodeIT {
  private static final ByteString FIRST_KEY = ByteString.copyFrom(new byte[1]);
  private static final ByteString K1 = ByteString.copyFromUtf8("k1");
  private static final RangeRequest ALL =
      RangeRequest.newBuilder().setKey(FIRST_KEY).setRangeEnd(FIRST_KEY).build();

  private static RangeResponse expected(String file) throws IOException {
    return parsed(ReleasedData.text(file));
  }

  private static RangeResponse parsed(String json) {
    var answer = RangeResponse.newBuilder();
    try {
      JsonFormat.parser().merge(json, answer);
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(json, e);
    }
    return answer.build();
  }

  /// The address of the member is part of its identity. A single member is never contacted there.
  private static ServerUnderTest start(
      Path directory, String endpoint, int peerPort, String peerUrl, String... more) {
    var arguments =
        Stream.of(
            "etcd",
            "--name=n1",
            "--data-dir=" + directory.resolve("n1"),
            "--listen-client-urls=http://" + endpoint,
            "--advertise-client-urls=http://" + endpoint,
            "--listen-peer-urls=http://127.0.0.1:" + peerPort,
            "--initial-advertise-peer-urls=" + peerUrl,
            "--initial-cluster=n1=" + peerUrl);
    return ServerUnderTest.start(
        directory.resolve("log"), Stream.concat(arguments, Stream.of(more)).toList());
  }

  private static RangeRequest k1At(long revision) {
    return RangeRequest.newBuilder().setKey(K1).setRevision(revision).build();
  }

  @Test
  void keys_old_revisions_leases_and_the_hash_are_unchanged(@TempDir Path directory)
      throws IOException {
    ReleasedData.unpack("node.zip.base64", directory);
    var ports = LoopbackPorts.free(2);
    var endpoint = "127.0.0.1:" + ports.get(0);
    var server = start(directory, endpoint, ports.get(1), "http://127.0.0.1:27111");
    try (var client = ConcordClient.open(endpoint)) {
      server.awaitReady(TestCluster.READY);

      var now = client.kv().range(ALL);
      assertThat(now.getHeader().getRevision()).isEqualTo(68);
      assertThat(now.toBuilder().clearHeader().build()).isEqualTo(expected("node-keys.json"));

      assertThat(client.kv().range(k1At(45)).toBuilder().clearHeader().build())
          .isEqualTo(expected("node-k1-at-revision-45.json"));
      assertThatThrownBy(() -> client.kv().range(k1At(29)))
          .isInstanceOf(ClientException.Rejected.class)
          .hasMessageContaining("compacted");

      assertThat(client.lease().list().getLeasesList())
          .extracting(LeaseStatus::getID)
          .containsExactly(0x6094547e373afa66L);

      var hash = client.maintenance().hashKv(Endpoint.parse(endpoint), 0);
      assertThat(Integer.toUnsignedLong(hash.getHash())).isEqualTo(4082433228L);
      assertThat(hash.getCompactRevision()).isEqualTo(30);
      assertThat(hash.getHashRevision()).isEqualTo(68);

      assertThat(client.kv().put("k1", "new").getHeader().getRevision()).isEqualTo(69);
    } finally {
      server.kill();
    }
  }

  @Test
  void encrypted_keyspaces_keep_their_shards_users_history_and_leases(@TempDir Path directory)
      throws IOException {
    ReleasedData.unpack("keyspaces.zip.base64", directory);
    var answers =
        ReleasedData.text("keyspaces-answers.jsonl")
            .lines()
            .map(line -> parsed(line).getKvsList())
            .toList();
    var ports = LoopbackPorts.free(2);
    var endpoint = "127.0.0.1:" + ports.get(0);
    var keys = "--encryption-key-file=" + directory.resolve("keys");
    var server = start(directory, endpoint, ports.get(1), "http://127.0.0.1:27121", keys);
    var options = ClientOptions.of(endpoint).withCallTimeout(TestCluster.READY);
    var team = options.withKeyspace("team-a");
    try (var client = ConcordClient.open(options);
        var orders = ConcordClient.open(options.withKeyspace("orders"));
        var root = ConcordClient.open(team.withUser("root", "pw-a"));
        var app = ConcordClient.open(team.withUser("app", "pw-app"));
        var nobody = ConcordClient.open(team)) {
      server.awaitReady(TestCluster.READY);

      assertThat(client.kv().range(ALL).getKvsList()).isEqualTo(answers.get(0));
      assertThat(root.kv().range(ALL).getKvsList()).isEqualTo(answers.get(1));
      assertThat(root.kv().range(k1At(13)).getKvsList()).isEqualTo(answers.get(2));
      assertThat(orders.kv().range(ALL).getKvsList()).isEqualTo(answers.get(3));
      assertThatThrownBy(() -> root.kv().range(k1At(9))).hasMessageContaining("compacted");
      assertThat(root.lease().list().getLeasesList())
          .extracting(LeaseStatus::getID)
          .containsExactly(0x27ef35b82fc117f7L);

      var k2 = RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k2")).build();
      assertThat(app.kv().range(k2).getKvs(0).getValue().toStringUtf8()).isEqualTo("v27");
      assertThatThrownBy(() -> nobody.kv().range(k2)).hasMessageContaining("user name is empty");
    } finally {
      server.kill();
    }
  }
}
