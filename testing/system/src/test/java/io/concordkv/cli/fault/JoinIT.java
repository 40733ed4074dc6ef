package io.concordkv.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.join.InitCommand;
import io.concordkv.cli.programs.InProcessServer;
import io.concordkv.cli.programs.Ran;
import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.transport.LoopbackPorts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Members with `--join`, whose starts block until they have a cluster.
final class JoinIT {
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Map<Integer, CompletableFuture<InProcessServer>> servers = new TreeMap<>();
  private final List<Integer> probePorts = LoopbackPorts.free(5);
  private final List<String> common = new ArrayList<>();

  @TempDir Path directory;

  /// It only describes the addresses, and runs the commands.
  private TestCluster cluster;

  @BeforeEach
  void describe() throws IOException {
    cluster = TestCluster.in(directory, 5);
    var secret = Files.writeString(directory.resolve("secret"), "0123456789abcdef\r\n");
    common.add("--join-secret-file=" + secret);
  }

  @AfterEach
  void stop() {
    threads.shutdownNow();
    threads.close();
    servers.values().stream()
        .filter(each -> !each.isCompletedExceptionally())
        .forEach(each -> each.join().stop());
    cluster.close();
  }

  private void joinFirst(int count) {
    var urls = Stream.of(0, 1, 2).limit(count).map(cluster::peerUrl).toList();
    common.add("--join=" + String.join(",", urls));
  }

  private List<String> flags(int index, String... more) {
    var flags = new ArrayList<>(common);
    flags.add("--name=" + TestCluster.name(index));
    flags.add("--data-dir=" + cluster.dataDirectory(index));
    flags.add("--listen-client-urls=" + cluster.url(index));
    flags.add("--listen-peer-urls=" + cluster.peerUrl(index));
    flags.add("--listen-metrics-urls=http://127.0.0.1:" + probePorts.get(index));
    flags.add("--bcrypt-cost=4");
    flags.addAll(List.of(more));
    return flags;
  }

  private void start(int index, String... more) {
    var flags = flags(index, more);
    servers.put(index, CompletableFuture.supplyAsync(() -> new InProcessServer(flags), threads));
  }

  /// The caller stops the server.
  private InProcessServer take(int index) {
    return Objects.requireNonNull(servers.remove(index)).join();
  }

  private Ran init(String... more) {
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    int exit =
        InitCommand.run(
            Stream.concat(common.stream(), Stream.of(more)).toList(),
            Map.of(),
            new PrintStream(out, true, StandardCharsets.UTF_8),
            new PrintStream(err, true, StandardCharsets.UTF_8));
    return new Ran(
        exit, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
  }

  private void awaitProbe(int index, String path, String text) {
    var request = URI.create("http://127.0.0.1:" + probePorts.get(index) + path);
    Eventually.until(
        () -> {
          try (var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            return http.sendAsync(
                    HttpRequest.newBuilder(request).timeout(TestCluster.READY).build(),
                    HttpResponse.BodyHandlers.ofString())
                .handle((answer, failure) ->
                    answer == null ? "" + failure : answer.statusCode() + " " + answer.body())
                .join();
          }
        },
        answer -> answer.contains(text));
  }

  private void awaitReady(int... indexes) {
    for (int index : indexes) {
      awaitProbe(index, "/readyz", "200 ok");
      assertThat(servers.get(index)).succeedsWithin(TestCluster.READY);
    }
  }

  @Test
  void a_member_waits_for_its_founding_and_a_second_one_joins() throws IOException {
    joinFirst(1);
    start(0);
    awaitProbe(0, "/livez", "200 ok");
    awaitProbe(0, "/readyz", "503 [-]member failed: no cluster responds");
    var wrong = Files.writeString(directory.resolve("wrong"), "fedcba9876543210");
    assertThat(init("--join-secret-file=" + wrong, "--wait=0").err())
        .contains("no cluster was created", "another join secret");
    assertThat(init().succeeded()).contains("Created a cluster of n1");
    awaitReady(0);
    assertThat(init().succeeded()).contains("exists already");

    start(1);
    start(2, "--join-secret-file=" + wrong);
    start(3, "--name=n1");
    awaitReady(1);
    awaitProbe(2, "/readyz", "another join secret");
    assertThat(servers.get(3))
        .failsWithin(TestCluster.READY)
        .withThrowableThat()
        .withMessageContaining("n1 runs at " + cluster.peerUrl(0));
    assertThat(cluster.ok("member list").lines()).hasSize(2);
    assertThat(cluster.refused("member can-stop n2")).contains("no quorum: default");
  }

  @Test
  void a_waiting_member_logs_why_it_rejects_a_peer_certificate() {
    cluster.withTls();
    common.addAll(cluster.certificates().serverFlags());
    joinFirst(1);
    common.add("--peer-client-cert-file=" + cluster.certificates().file("client.pem"));
    common.add("--peer-client-key-file=" + cluster.certificates().file("client.key"));
    try (var member = launch(0, "--peer-cert-allowed-cn=server")) {
      assertThat(Eventually.until(member::output, text -> text.contains("closed a connection")))
          .contains("its common name must be server");
    }
  }

  private ServerUnderTest launch(int index, String... more) {
    var arguments = flags(index, more);
    arguments.addFirst("server");
    return ServerUnderTest.start(directory.resolve("log" + index), arguments);
  }

  @Test
  @Tag("long")
  void with_rejoin_a_removed_member_idles_and_its_next_start_joins_with_an_empty_directory()
      throws IOException {
    joinFirst(1);
    start(0);
    assertThat(init().succeeded()).contains("Created");
    var log = directory.resolve("other-disk");
    String[] more = {"--rejoin-after=1h", "--wal-dir=" + log};
    try (var second = launch(1, more)) {
      second.awaitReady(TestCluster.READY);
      awaitVoters(2);
      Eventually.until(() -> cluster.run("member shrink 1 --yes"), ran -> ran.exit() == 0);
      awaitProbe(1, "/readyz", "503 [-]member failed: this member was removed");
      awaitProbe(1, "/livez", "200 ok");
      for (int port : List.of(cluster.peerPort(1), cluster.clientPort(1))) {
        assertThatThrownBy(() -> new Socket(InetAddress.getLoopbackAddress(), port).close())
            .isInstanceOf(ConnectException.class);
      }
      assertThat(cluster.dataDirectory(1).resolve("identity")).exists();
      assertThat(second.terminate(TestCluster.READY)).isEqualTo(143);
    }
    try (var plain = launch(1, more[1])) {
      var _ = plain.awaitExit(TestCluster.READY);
      assertThat(plain.output()).contains("was removed", "--rejoin");
    }
    take(0).stop();
    try (var alone = launch(1, more)) {
      // Only the cluster or the stored state proves a removal.
      awaitProbe(1, "/livez", "200 ok");
      start(0);
      Eventually.until(alone::output, text -> text.contains("Its data was moved to"));
    }
    start(1, more);
    awaitReady(0, 1);
    awaitVoters(2);
    assertThat(cluster.dataDirectory(1).resolve("removed/identity")).exists();
    assertThat(log.resolve("removed")).isNotEmptyDirectory();

    // A cluster that runs reports the removal at once, so one start is enough.
    var older = Files.writeString(cluster.dataDirectory(1).resolve("removed/older"), "");
    Eventually.until(() -> cluster.run("member shrink 1 --yes"), ran -> ran.exit() == 0);
    var first = Objects.requireNonNull(servers.get(0)).join();
    Eventually.until(first::output, text -> text.contains("count=1 learners=0 removed=2"));
    take(1).stopRemoved();
    start(1, more);
    awaitReady(1);
    assertThat(older).doesNotExist();
  }

  @Test
  @Tag("long")
  void a_copy_of_a_running_member_is_refused_and_members_that_move_at_once_heal()
      throws IOException {
    joinFirst(2);
    Stream.of(0, 1).forEach(this::start);
    assertThat(init().succeeded()).contains("n1, n2");
    awaitReady(0, 1);
    cluster.ok("put k v");
    take(1).stop();
    try (var paths = Files.walk(cluster.dataDirectory(1))) {
      for (var path : paths.toList()) {
        Files.copy(
            path, cluster.dataDirectory(2).resolve(cluster.dataDirectory(1).relativize(path)));
      }
    }
    start(1);
    awaitReady(1);
    try (var copy = launch(2, "--name=n2")) {
      assertThat(copy.awaitExit(TestCluster.READY)).isEqualTo(1);
      assertThat(copy.output()).contains("which runs at " + cluster.peerUrl(1));
    }

    Stream.of(0, 1).forEach(index -> take(index).stop());
    common.add("--join=" + cluster.peerUrl(3) + "," + cluster.peerUrl(4));
    start(0, "--listen-peer-urls=" + cluster.peerUrl(3));
    start(1, "--listen-peer-urls=" + cluster.peerUrl(4));
    awaitReady(0, 1);
    Eventually.until(
        () -> cluster.ok("member list"),
        list -> list.contains(cluster.peerUrl(3)) && list.contains(cluster.peerUrl(4)));
    assertThat(cluster.ok("get k")).endsWith("v");
  }

  private void awaitVoters(int count) {
    Eventually.until(
        () -> cluster.ok("member list"),
        list -> list.lines().filter(line -> line.endsWith("false")).count() == count);
  }

  @Test
  void settings_that_would_found_or_open_a_cluster_by_mistake_are_refused() {
    assertThatThrownBy(() -> InProcessServer.options(flags(0)))
        .hasMessageContaining("needs --join");
    assertThatThrownBy(() -> InProcessServer.options(List.of("--rejoin-after=1m")))
        .hasMessageContaining("--rejoin-after needs --join");
    joinFirst(1);
    assertThat(init("--members=0", "--wait=0").err()).contains("--members needs at least 1");
    cluster.withTls();
    Map.of(
            List.of("--join-secret-file="), "needs --join-secret-file",
            List.of("--name="), "needs a --name",
            List.of("--initial-cluster-state=existing"), "--join replaces",
            List.of("--listen-peer-urls=http://0.0.0.0:1"), "--initial-advertise-peer-urls")
        .forEach((more, error) -> {
          var flags = flags(0, more.toArray(String[]::new));
          flags.addAll(0, cluster.certificates().serverFlags());
          assertThatThrownBy(() -> InProcessServer.options(flags)).hasMessageContaining(error);
        });
  }

  @Test
  @Tag("long")
  void a_cluster_with_tls_and_users_heals_grows_and_shrinks() throws IOException {
    cluster.withTls();
    common.addAll(cluster.certificates().serverFlags());
    common.add("--peer-transport=grpc");
    joinFirst(3);
    Stream.of(0, 1, 2).forEach(this::start);
    assertThat(init().succeeded()).contains("n1, n2, n3");
    awaitReady(0, 1, 2);
    Stream.of(
            "keyspace create shop",
            "--keyspace=shop put k v",
            "user add root:secret",
            "auth enable")
        .forEach(cluster::ok);
    cluster.withUsers();

    take(2).stop();
    Eventually.until(
        () -> cluster.run("member can-stop n2"), ran -> ran.err().contains("default, shop"));
    TestCluster.delete(cluster.dataDirectory(2));
    start(2);
    awaitReady(2);
    Eventually.until(() -> cluster.run("member can-stop n2"), ran -> ran.exit() == 0);
    assertThat(cluster.runAt(2, "--keyspace=shop get k --consistency=s").succeeded()).contains("v");

    start(3);
    start(4);
    awaitReady(3, 4);
    assertThat(cluster.refused("member shrink 3")).contains("would remove n4, n5");
    assertThat(cluster.ok("member shrink 3 --yes")).contains("Removed n5\nRemoved n4");
    Stream.of(3, 4).forEach(index -> take(index).stopRemoved());
    assertThat(cluster.ok("member shrink 3")).isEqualTo("No surplus members remain");
    assertThat(cluster.ok("member list").lines()).hasSize(3);
    assertThat(cluster.ok("--keyspace=shop get k")).endsWith("v");
  }
}
