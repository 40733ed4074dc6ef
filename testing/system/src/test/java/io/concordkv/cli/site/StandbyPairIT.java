package io.concordkv.cli.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.base.cipher.EncryptionKey;
import io.concordkv.base.crypt.Encryption;
import io.concordkv.base.crypt.EncryptionKeys;
import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.InProcessServer;
import io.concordkv.cli.programs.Ran;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.kv.PrefixRange;
import io.concordkv.proto.etcdserverpb.AuthGrpc;
import io.concordkv.proto.etcdserverpb.AuthenticateRequest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.v1.KeyRange;
import io.concordkv.proto.v1.ReadRequest;
import io.concordkv.proto.v1.StoreGrpc;
import io.concordkv.transport.LoopbackPorts;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Two single members with users, in this process.
final class StandbyPairIT {
  private static final int EAST = 0;
  private static final int WEST = 1;
  private static final int WITNESS = 4;

  private final List<Integer> ports = LoopbackPorts.free(7);

  @TempDir Path directory;

  private String url(int port) {
    return "http://127.0.0.1:" + ports.get(port);
  }

  private InProcessServer start(int site, String... more) {
    return TestCluster.single(
            directory.resolve("site" + site), List.of(ports.get(site), ports.get(site + 2)), more)
        .startInProcess(
            0,
            "--peer-cluster=East=" + url(EAST) + ", west=" + url(WEST),
            "--peer-cluster-user=root:secret",
            "--bcrypt-cost=4");
  }

  private Ran concord(int site, String line) {
    return LocalCommand.run(
        ("--user=root:secret --endpoints=" + url(site) + " " + line).split(" "));
  }

  private int probe(int site, String path) throws IOException {
    var connection = (HttpURLConnection) URI.create(url(site) + path).toURL().openConnection();
    try {
      return connection.getResponseCode();
    } finally {
      connection.disconnect();
    }
  }

  @Test
  void a_client_keeps_its_watch_and_its_lease_over_a_switchover() throws Exception {
    try (var east = start(EAST);
        var west = start(WEST);
        var client =
            ConcordClient.open(
                ClientOptions.of(url(WEST), url(EAST))
                    .withUser("root", "secret")
                    .withCallTimeout(Trial.PATIENCE))) {
      List.of("user add root:secret", "auth enable", "put some data")
          .forEach(line -> concord(EAST, line).succeeded());
      follow();
      assertThat(
              List.of(
                  probe(EAST, "/readyz/primary"),
                  probe(WEST, "/readyz/primary"),
                  probe(WEST, "/readyz"),
                  probe(WEST, "/health")))
          .containsExactly(200, 503, 200, 200);
      assertThat(metrics(EAST)).contains("\nconcordkv_standby_is_primary 1");
      assertThat(metrics(WEST)).contains("\nconcordkv_standby_is_primary 0");
      Eventually.holds(
          "both report the lag",
          Trial.PATIENCE,
          () ->
              Stream.of(EAST, WEST)
                  .map(this::metrics)
                  .allMatch(page ->
                      Stream.of("lag_seconds ", "silence_seconds ", "has_problem 0")
                          .allMatch(name -> page.contains("\nconcordkv_standby_" + name))));
      checkRefusalsOfTheStandby();
      assertThat(concord(WEST, "add sum 1 --command-timeout=600ms").err())
          .contains("not the primary");
      assertThat(client.kv().add("sum", 2)).isEqualTo(2);
      var first = client.kv().put("k", "1").getHeader();
      assertThat(first.getClusterId()).isEqualTo(east.cluster());
      long lease = client.lease().grant(600).getID();
      try (var watch = client.watch().key("k")) {
        assertThat(concord(EAST, "standby switchover").succeeded())
            .contains("Role: standby", "Generation: 2");
        assertThat(client.lease().keepAliveOnce(lease).getTTL()).isEqualTo(600);
        assertThat(client.kv().put("k", "2").getHeader().getClusterId()).isEqualTo(west.cluster());
        assertThat(
                Objects.requireNonNull(watch.poll(Trial.PATIENCE))
                    .getEvents(0)
                    .getKv()
                    .getModRevision())
            .isEqualTo(first.getRevision() + 1);
      }
      assertThat(client.kv().add("sum", 3)).isEqualTo(5);
      assertThat(concord(EAST, "get k --max-staleness=1h --command-timeout=600ms").err())
          .contains("not the primary");
      assertThat(concord(EAST, "standby detach").err()).contains("nothing was changed");
      assertThat(concord(EAST, "standby detach --yes").err()).contains("--both-writable");
      assertThat(concord(EAST, "standby detach --yes --both-writable").succeeded())
          .contains("Role: alone");
      assertThat(concord(EAST, "standby follow west --discard").succeeded())
          .contains("Role: standby");
      concord(WEST, "standby detach --yes").succeeded();
      Eventually.holds(
          "the standby reports its problem",
          Trial.PATIENCE,
          () ->
              concord(EAST, "standby status").err().contains("standby replication has a problem"));
      assertThat(concord(EAST, "doctor").out()).contains("has no current copy");
      client.kv().put("k", "3");
    }
  }

  private void checkRefusalsOfTheStandby() {
    var key = ByteString.copyFromUtf8("k");
    var refusal = "UNAVAILABLE: concordkv: not the primary";
    var channel =
        ManagedChannelBuilder.forAddress("127.0.0.1", ports.get(WEST)).usePlaintext().build();
    try {
      var stranger = KVGrpc.newBlockingStub(needingLeader(channel, "foreign.1"));
      assertThatThrownBy(() -> stranger.put(PutRequest.newBuilder().setKey(key).build()))
          .hasMessageStartingWith(refusal);
      var local = RangeRequest.newBuilder().setKey(key).setSerializable(true).build();
      assertThatThrownBy(() -> stranger.range(local)).hasMessageContaining("invalid auth token");
      var login = AuthenticateRequest.newBuilder().setName("root").setPassword("secret").build();
      var token = AuthGrpc.newBlockingStub(channel).authenticate(login).getToken();
      var read = ReadRequest.newBuilder().addRanges(KeyRange.newBuilder().setKey(key)).build();
      assertThatThrownBy(() -> StoreGrpc.newBlockingStub(needingLeader(channel, token)).read(read))
          .hasMessageStartingWith(refusal);
    } finally {
      channel.shutdownNow();
    }
  }

  private static Channel needingLeader(Channel channel, String token) {
    var headers = new Metadata();
    headers.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    return ClientInterceptors.intercept(
        channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  @Test
  @Tag("long")
  void lost_fails_for_a_keyspace_without_a_copied_change() {
    try (var _ = start(WEST)) {
      try (var _ = start(EAST)) {
        List.of("user add root:secret", "auth enable", "keyspace create idle")
            .forEach(line -> concord(EAST, line).succeeded());
        follow();
      }
      concord(WEST, "standby failover --yes --primary-is-stopped").succeeded();
      try (var _ = start(EAST)) {
        Eventually.holds(
            "the former primary is fenced",
            Trial.PATIENCE,
            () -> concord(EAST, "standby status").out().contains("Role: fenced"));
        var lost = concord(EAST, "standby lost");
        assertThat(lost.out()).contains("Lost changes: 0", "idle (only if it has run on older");
        assertThat(lost.err()).contains("may be incomplete", "--allow-stale");
        assertThat(lost.exit()).isEqualTo(1);
      }
    }
  }

  private void follow() {
    assertThat(concord(WEST, "standby follow west").err()).contains("cannot follow itself");
    assertThat(concord(WEST, "standby follow north").err()).contains("--peer-cluster");
    assertThat(concord(EAST, "standby follow west").err()).contains("has data");
    assertThat(concord(WEST, "standby follow EAST").succeeded()).contains("Role: standby");
    Eventually.holds(
        "the copy is complete",
        Trial.PATIENCE,
        () ->
            concord(WEST, "standby status").out().matches("(?s).*copy: complete.Lag: [0-3]\\..*"));
    assertThat(concord(WEST, "standby failover --yes --primary-is-stopped").err())
        .contains("is alive");
    assertThat(LocalCommand.run("standby", "status", "--endpoints=" + url(WEST)).err())
        .contains("user name is empty");
    assertThat(
            LocalCommand.run(
                    "standby",
                    "switchover",
                    "--user=root:secret",
                    "--endpoints=" + url(EAST) + "," + url(WEST))
                .err())
        .contains("several clusters");
  }

  @Test
  @Tag("long")
  void a_cursor_continues_in_an_encrypted_standby_with_a_witness() throws Exception {
    for (int site : List.of(EAST, WEST, WITNESS)) {
      var key = new byte[32];
      key[0] = (byte) site;
      Encryption.use(
          directory.resolve("site" + site),
          EncryptionKeys.parse(EncryptionKey.of("key" + site, key).line(), "the test"));
    }
    var options =
        ClientOptions.of(url(EAST), url(WEST))
            .withUser("root", "secret")
            .withCallTimeout(Trial.PATIENCE);
    try (var _ = start(EAST);
        var _ = start(WEST);
        var _ = startWitness();
        var client = ConcordClient.open(options.withKeyspace("parts"))) {
      List.of(
              "keyspace create gone",
              "keyspace drop gone",
              "keyspace create parts --shards=2",
              "user add root:secret",
              "auth enable")
          .forEach(line -> concord(EAST, line).succeeded());
      Eventually.until(
          () -> concord(WEST, "standby status").out(), status -> status.contains("east has data"));
      assertThat(concord(WEST, "--keyspace=parts get k --command-timeout=2s").err())
          .doesNotContain("no keyspace")
          .contains("not the primary");
      client.kv().put("app/0", "zeppelin");
      follow();
      for (int primary : List.of(EAST, WEST)) {
        var scan = client.kv().scanPrefix("app/");
        scan.forEach(_ -> {});
        client.kv().put("app/1", "before");
        Eventually.holds(
            "the roles change",
            Trial.PATIENCE,
            () -> concord(primary, "standby switchover").out().contains("Role: standby"));
        client.kv().put("app/1", "after");
        try (var watch = client.watch().resume(PrefixRange.of("app/"), scan.cursor())) {
          var values = new ArrayList<String>();
          while (values.size() < 2) {
            Objects.requireNonNull(watch.poll(Trial.PATIENCE))
                .getEventsList()
                .forEach(each -> values.add(each.getKv().getValue().toStringUtf8()));
          }
          assertThat(values).containsExactly("before", "after");
        }
      }
    }
    try (var files = Files.walk(directory)) {
      for (var file : files.filter(Files::isRegularFile).toList()) {
        assertThat(Files.readString(file, StandardCharsets.ISO_8859_1).contains("zeppelin"))
            .as("%s", file)
            .isFalse();
      }
    }
  }

  private InProcessServer startWitness() {
    concord(WEST, "member add w --witness --peer-urls=" + url(WITNESS + 2)).succeeded();
    return start(
        WITNESS,
        "--name=w",
        "--initial-cluster-state=existing",
        "--initial-cluster=default=" + url(WEST + 2) + ",w=" + url(WITNESS + 2));
  }

  private String metrics(int site) {
    try (var page = URI.create(url(site) + "/metrics").toURL().openStream()) {
      return new String(page.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
