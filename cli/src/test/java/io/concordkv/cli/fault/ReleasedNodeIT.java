package io.concordkv.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import io.concordkv.cli.ProcessCluster;
import io.concordkv.cli.ServerUnderTest;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.proto.etcdserverpb.LeaseStatus;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.released.ReleasedData;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Serves the data directory of a server of the first release, which was killed while it ran.
final class ReleasedNodeIT {
  private static final ByteString FIRST_KEY = ByteString.copyFrom(new byte[1]);
  private static final ByteString K1 = ByteString.copyFromUtf8("k1");

  private static RangeResponse expected(String file) throws IOException {
    var answer = RangeResponse.newBuilder();
    try {
      JsonFormat.parser().merge(ReleasedData.text(file), answer);
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(file, e);
    }
    return answer.build();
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
    // The address of the member is part of its identity. A single member is never contacted there.
    var server =
        ServerUnderTest.start(
            directory.resolve("log"),
            List.of(
                "etcd",
                "--name=n1",
                "--data-dir=" + directory.resolve("n1"),
                "--listen-client-urls=http://" + endpoint,
                "--advertise-client-urls=http://" + endpoint,
                "--listen-peer-urls=http://127.0.0.1:" + ports.get(1),
                "--initial-advertise-peer-urls=http://127.0.0.1:27111",
                "--initial-cluster=n1=http://127.0.0.1:27111"));
    try (var client = ConcordClient.open(endpoint)) {
      server.awaitReady(ProcessCluster.READY);

      var all = RangeRequest.newBuilder().setKey(FIRST_KEY).setRangeEnd(FIRST_KEY).build();
      var now = client.kv().range(all);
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
}
