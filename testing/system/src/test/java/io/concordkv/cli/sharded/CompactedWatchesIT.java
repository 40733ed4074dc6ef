package io.concordkv.cli.sharded;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ClientException;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Watcher;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.v1.ShardState;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Watches of quiet keys across a compaction, and then a restart, a move or a split. All of them
/// use the second member.
final class CompactedWatchesIT {
  @RegisterExtension
  static final TestCluster NODES = TestCluster.of("compacted-watches", 3, "--balancing=off");

  private static final int GATEWAY = 1;
  private static final String KEY = "cfg/a";
  private static final PrefixRange ONE_KEY =
      new PrefixRange(ByteString.copyFromUtf8(KEY), ByteString.EMPTY);

  @ParameterizedTest
  @ValueSource(strings = {"move", "split"})
  void watches_continue_when_their_shard_changes(String change) throws InterruptedException {
    var client = keyspace(change, "--shards=3 --replicas=1");
    try (var prefix = client.watch().prefix("cfg/");
        var etcdKey = new EtcdWatch(NODES.address(GATEWAY), change, ONE_KEY);
        var etcdPrefix = new EtcdWatch(NODES.address(GATEWAY), change, PrefixRange.of("cfg/"))) {
      writeOtherKeys(client);
      NODES.ok("keyspace compact " + change);

      if (change.equals("move")) {
        moveAll(change, "n1");
        moveAll(change, "n3");
      } else {
        shards(change).forEach(shard -> NODES.ok("shard split " + shard.getId()));
      }
      client.kv().put(KEY, "1");

      assertThat(nextKey(prefix)).isEqualTo(KEY);
      assertThat(etcdKey.nextKey()).isEqualTo(KEY);
      assertThat(etcdPrefix.nextKey()).isEqualTo(KEY);
      assertThat(etcdKey.notifications() + etcdPrefix.notifications()).isZero();
    }
  }

  @Test
  void watches_continue_after_a_restart_of_their_member() throws InterruptedException {
    var sharded = keyspace("restart", "--shards=3");
    var whole = keyspace("restart-whole", "");
    var address = NODES.address(GATEWAY);
    try (var prefix = sharded.watch().prefix("cfg/");
        var wholePrefix = whole.watch().prefix("cfg/");
        var etcdKey = new EtcdWatch(address, "restart", ONE_KEY);
        var etcdWhole = new EtcdWatch(address, "restart-whole", PrefixRange.of("cfg/"))) {
      writeOtherKeys(sharded);
      NODES.ok("keyspace compact restart");
      NODES.ok("--keyspace=restart-whole compact --physical " + writeOtherKeys(whole));
      // Each replica of the member has applied the compactions after these reads.
      List.of(sharded, whole).forEach(client -> client.kv().scanPrefix("cfg/"));

      restartGateway();
      List.of(sharded, whole).forEach(client -> client.kv().put(KEY, "1"));

      assertThat(nextKey(prefix)).isEqualTo(KEY);
      assertThat(nextKey(wholePrefix)).isEqualTo(KEY);
      assertThat(etcdKey.nextKey()).isEqualTo(KEY);
      assertThat(etcdWhole.nextKey()).isEqualTo(KEY);
    }
  }

  @Test
  void a_stopping_member_sends_the_latest_positions() throws InterruptedException {
    var client = keyspace("stopping", "--shards=3 --replicas=1");
    moveAll("stopping", "n1");
    try (var prefix = client.watch().prefix("cfg/");
        var etcdKey = new EtcdWatch(NODES.address(GATEWAY), "stopping", ONE_KEY)) {
      writeOtherKeys(client);

      restartGateway();
      // The watcher reconnects only when it is read, so it misses this compaction.
      NODES.ok("keyspace compact stopping");
      client.kv().put(KEY, "1");

      assertThat(nextKey(prefix)).isEqualTo(KEY);
      assertThat(etcdKey.notificationsUntilEnd()).as("without an earlier compaction").isZero();
    }
  }

  @Test
  void a_watch_that_lacks_events_fails() {
    var client = keyspace("lacking", "--shards=3");
    var before = client.kv().scanSnapshot(PrefixRange.of("cfg/"));
    client.kv().put(KEY, "1");
    writeOtherKeys(client);
    NODES.ok("keyspace compact lacking");
    client.kv().scanPrefix("cfg/");

    try (var watch = client.watch().after(before)) {
      assertThatThrownBy(() -> nextKey(watch))
          .isInstanceOf(ClientException.Compacted.class)
          .hasMessageContaining("snapshot");
    }
  }

  private static ConcordClient keyspace(String name, String flags) {
    NODES.ok(("keyspace create " + name + " " + flags).strip());
    return NODES.client(NODES.options(GATEWAY).withKeyspace(name));
  }

  /// Returns the revision of the last write.
  private static long writeOtherKeys(ConcordClient client) {
    return IntStream.range(0, 30)
        .mapToLong(i -> client.kv().put("other/" + i, "").getHeader().getRevision())
        .reduce(0, (_, last) -> last);
  }

  private static String nextKey(Watcher watcher) throws InterruptedException {
    var message = requireNonNull(watcher.poll(TestCluster.READY), "no event");
    return message.getEvents(0).getKv().getKey().toStringUtf8();
  }

  private static void restartGateway() {
    NODES.member(GATEWAY).stop();
    NODES.restart(GATEWAY);
    NODES.member(GATEWAY).awaitReady(TestCluster.READY);
  }

  private static void moveAll(String keyspace, String member) {
    NODES.ok("keyspace alter " + keyspace + " --members=" + member);
    long id =
        NODES.client().cluster().members(false).getMembersList().stream()
            .filter(each -> each.getName().equals(member))
            .findFirst()
            .orElseThrow()
            .getID();
    Eventually.holds(
        keyspace + " is on " + member,
        TestCluster.READY,
        () ->
            shards(keyspace).stream()
                .allMatch(
                    each -> each.getMembersList().equals(List.of(id)) && each.getLeader() == id));
  }

  private static List<ShardState> shards(String keyspace) {
    return NODES.client().placement().shards().stream()
        .filter(shard -> shard.getKeyspace().equals(keyspace))
        .toList();
  }
}
