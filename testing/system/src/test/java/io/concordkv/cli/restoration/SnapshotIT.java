package io.concordkv.cli.restoration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Ran;
import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.client.ConcordClient;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Saves snapshots of a running server and creates a new cluster from them.
@Tag("long")
final class SnapshotIT {
  private static Ran concord(String... words) {
    return Ran.program(Map.of(), "", ServerUnderTest.command(new ArrayList<>(List.of(words))));
  }

  private static void fill(ConcordClient client, int from, int to) {
    for (var i = from; i < to; i++) {
      client.kv().put("key-" + i, "value-" + i);
    }
  }

  @Test
  void an_incremental_snapshot_founds_a_new_cluster() throws IOException {
    try (var cluster = TestCluster.start("snapshot", 1, 2);
        var client = cluster.client(Duration.ofSeconds(5))) {
      fill(client, 0, 50);
      var at = "--endpoints=" + cluster.endpoint(0).text();
      assertThat(concord(at, "snapshot", "save", "--at-member", "full").succeeded())
          .contains("Snapshot saved at");
      fill(client, 50, 60);
      var revision = client.kv().put("last", "1").getHeader().getRevision();
      assertThat(concord(at, "snapshot", "save", "--at-member", "more", "--base=full").succeeded())
          .contains("1 of them new");
      fill(client, 60, 70);
      assertThat(concord(at, "snapshot", "save", "--at-member", "full").err())
          .contains("choose another name");
      assertThat(concord(at, "snapshot", "save", "--at-member", "third", "--base=none").err())
          .contains("make a full one");
      assertThat(concord(at, "snapshot", "save", "--at-member", "a b").err())
          .contains("a snapshot's name has");
      cluster.kill(0);

      var snapshots = cluster.dataDirectory(0).resolve("snapshots");
      var more = snapshots.resolve("more").toString();
      assertThat(concord("snapshot", "verify", more).succeeded()).contains("is intact");
      var target = "--data-dir=" + cluster.dataDirectory(1);
      var member = "--initial-cluster=n2=" + cluster.peerUrl(1);
      assertThat(concord("snapshot", "restore", "--name", "n2", member, target, more).succeeded())
          .contains("of the new cluster");
      assertThat(concord("snapshot", "restore", more, "--name=n2", member, target).err())
          .contains("is not empty");
      var same = "--initial-cluster=n1=" + cluster.peerUrl(0);
      var elsewhere = "--data-dir=" + cluster.dataDirectory(1) + "-b";
      assertThat(concord("snapshot", "restore", more, "--name=n1", same, elsewhere).err())
          .contains("--initial-cluster-token of its own");

      cluster.launch(List.of(member));
      cluster.server(1).awaitReady(TestCluster.READY);
      try (var restored = ConcordClient.open(cluster.endpoint(1).text())) {
        var last = restored.kv().get("last").orElseThrow();
        assertThat(last.getModRevision()).isEqualTo(revision);
        assertThat(restored.kv().get("key-59")).isPresent();
        assertThat(restored.kv().get("key-60")).as("written later").isEmpty();
        assertThat(restored.kv().put("new", "1").getHeader().getRevision())
            .isGreaterThan(revision + 1_000_000_000);
        var seen = RangeRequest.newBuilder().setKey(last.getKey()).setRevision(revision + 11);
        assertThatThrownBy(() -> restored.kv().range(seen.build()))
            .hasMessageContaining("has been compacted");
        assertThat(restored.cluster().members(true).getMembersList()).hasSize(1);
      }
      cluster.kill(1);
      cluster.restart(1);
      cluster.server(1).awaitReady(TestCluster.READY);

      damage(snapshots.resolve("full"));
      var broken = concord("snapshot", "verify", more);
      assertThat(broken.exit()).isEqualTo(3);
      assertThat(broken.err()).contains("full").contains("it is not what the checkpoint says");
    }
  }

  /// Replaces a shared file by a damaged copy, so that the file of the state stays unchanged.
  private static void damage(Path snapshot) throws IOException {
    try (var files = Files.list(snapshot)) {
      var table = files.filter(file -> file.toString().endsWith(".sst")).findFirst().orElseThrow();
      var bytes = Files.readAllBytes(table);
      bytes[bytes.length / 2] ^= 1;
      Files.delete(table);
      Files.write(table, bytes);
    }
  }
}
