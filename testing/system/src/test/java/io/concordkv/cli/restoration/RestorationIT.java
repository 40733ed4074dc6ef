package io.concordkv.cli.restoration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Ran;
import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.proto.etcdserverpb.MaintenanceGrpc;
import io.concordkv.proto.etcdserverpb.SnapshotRequest;
import io.concordkv.transport.LoopbackPorts;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Snapshots of a cluster with keyspaces, restored as the manuals of etcd and Kubernetes say.
final class RestorationIT {
  private static final String LEFT_OUT = "These keyspaces are left out: team-a, team-b.";

  /// The log that etcdutl 3.7.1 writes for the member `default` at `http://localhost:2380`.
  private static final String RESTORED_LOG =
      """
      BAAAAAAAAIQIBBAAAAAAACAAAAAAAAAACAEQu4HH/AUaFgjN0pGL0riBz44BELKY6vGUg4b8zQEOAAAAAAAAgggF
      EJS7x+0OGgQIABAAAAByAAAAAAAAhggCENvyjI4HGmgIARABGAEiYBAAGM3SkYvSuIHPjgEiUXsiaWQiOjEwMjc2
      NjU3NzQzOTMyOTc1NDM3LCJwZWVyVVJMcyI6WyJodHRwOi8vbG9jYWxob3N0OjIzODAiXSwibmFtZSI6ImRlZmF1
      bHQifQAAAAAAABkAAAAAAACHCAMQ/++snAEaDwgBEM3SkYvSuIHPjgEYAQAAAAAAAAAbAAAAAAAAhQgFEI+ajuwK
      GhEIARABGgsIzdKRi9K4gc+OAQAAAAAA
      """;

  @RegisterExtension
  static final TestCluster OLD = TestCluster.of("restoration", 1, "--keyspace-domain=kv.test");

  @TempDir private static Path backups;
  @TempDir private Path directory;

  private final List<Integer> ports = LoopbackPorts.free(2);

  /// A read at the revision of the snapshot, from the last server of [#served].
  private @Nullable Ran history;

  private static Ran old(String... words) {
    var all = new ArrayList<>(List.of(words));
    all.add("--endpoints=" + OLD.endpoint(0).text());
    return LocalCommand.run(all.toArray(String[]::new));
  }

  private static String file() {
    return backups.resolve("backup.db").toString();
  }

  @BeforeAll
  static void save() {
    old("put", "k", "v").succeeded();
    old("keyspace", "create", "team-a").succeeded();
    old("keyspace", "create", "team-b", "--shards=2").succeeded();
    var saved = old("--keyspace=default", "snapshot", "save", file());
    assertThat(saved.succeeded()).contains("Server version 3.7.0");
    assertThat(saved.err()).contains(LEFT_OUT);
    Eventually.holds(
        "the server logs it", TestCluster.READY, () -> OLD.member(0).output().contains(LEFT_OUT));
  }

  /// Starts `bin/etcd` with other addresses and another token than those of the restoration.
  /// Returns its log after it has served the data.
  private String served(Path data, String... flags) {
    var client = "http://127.0.0.1:" + ports.get(0);
    var peer = "http://127.0.0.1:" + ports.get(1);
    var arguments =
        new ArrayList<>(
            List.of(
                "etcd",
                "--name=master",
                "--data-dir=" + data,
                "--listen-client-urls=" + client,
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer,
                "--initial-cluster=master=" + peer,
                "--initial-cluster-token=later"));
    arguments.addAll(List.of(flags));
    var server = ServerUnderTest.start(directory.resolve("log"), arguments);
    try {
      server.awaitReady(TestCluster.READY);
      assertThat(LocalCommand.run("get", "k", "--endpoints=" + client).succeeded()).contains("v");
      history = LocalCommand.run("get", "k", "--rev=2", "--endpoints=" + client);
    } finally {
      server.kill();
    }
    assertThat(server.output().lines()).allMatch(line -> line.startsWith("{\"level\":"));
    return server.output();
  }

  @Test
  void a_restored_file_starts_with_the_old_flags_and_names_the_missing_keyspaces()
      throws IOException {
    var data = directory.resolve("data");
    var log = "--wal-dir=" + directory.resolve("disk");
    Files.createDirectories(data.resolve("lost+found"));
    var restored =
        ServerUnderTest.run(
            "snapshot",
            "restore",
            file(),
            "--data-dir=" + data,
            log,
            "--skip-hash-check=1",
            "--initial-memory-map-size=1024",
            "--max-wals=3");
    assertThat(restored.succeeded()).contains("of the new cluster");
    assertThat(restored.err()).contains(LEFT_OUT, "--max-wals has no effect");
    assertThat(directory.resolve("disk")).isNotEmptyDirectory();

    assertThat(served(data, log, "--initial-cluster=gone=http://127.0.0.1:1"))
        .contains(LEFT_OUT, "does not name this member", "differ from the data directory");
    assertThat(data.resolve("omitted")).doesNotExist();
    assertThat(Objects.requireNonNull(history).err()).contains("compacted");
  }

  @Test
  void a_restore_keeps_the_revision_on_request() {
    var data = directory.resolve("data");
    var target = "--data-dir=" + data;
    assertThat(
            ServerUnderTest.run(
                    "snapshot", "restore", file(), target, "--keep-revision", "--bump-revision=5")
                .err())
        .contains("--keep-revision excludes");
    ServerUnderTest.run("snapshot", "restore", "--keep-revision", file(), target).succeeded();
    served(data);
    assertThat(Objects.requireNonNull(history).succeeded()).contains("v");
  }

  @ParameterizedTest
  @CsvSource({
    "kv.test, '', concord backup save",
    "kv.test, ?keyspace=default, blob",
    "default.kv.test, '', blob",
    "team-a.kv.test, '', blob"
  })
  void the_gateway_sends_a_snapshot_only_of_a_selected_keyspace(
      String host, String query, String expected) throws IOException {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), OLD.clientPort(0))) {
      var request =
          "POST /v3/maintenance/snapshot%s HTTP/1.1\r\nHost: %s\r\nConnection: close\r\nContent-Length: 2\r\n\r\n{}"
              .formatted(query, host);
      socket.getOutputStream().write(request.getBytes(UTF_8));
      assertThat(new String(socket.getInputStream().readAllBytes(), UTF_8)).contains(expected);
    }
  }

  @Test
  void a_host_name_selects_the_default_keyspace_for_a_snapshot() {
    var channel =
        Grpc.newChannelBuilder(OLD.endpoint(0).text(), InsecureChannelCredentials.create())
            .overrideAuthority("default.kv.test")
            .build();
    try {
      var parts =
          MaintenanceGrpc.newBlockingStub(channel).snapshot(SnapshotRequest.getDefaultInstance());
      assertThat(parts.next().getBlob()).isNotEmpty();
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void a_snapshot_that_would_omit_keyspaces_fails() {
    var file = directory.resolve("all.db");
    for (var ran :
        List.of(
            old("snapshot", "save", file.toString()),
            old("snapshot", "save", "all", "--at-member"))) {
      assertThat(ran.exit()).isNotZero();
      assertThat(ran.err()).contains("several keyspaces", "concord backup save");
    }
    assertThat(file).doesNotExist();
    assertThat(old("--keyspace=team-a", "snapshot", "save", "a", "--at-member").err())
        .contains("send it to the default keyspace");
    assertThat(old("snapshot", "save", "tue", "--base=mon").err()).contains("add --at-member");
  }

  @Test
  void a_directory_of_etcdutl_is_imported() throws IOException {
    var data = directory.resolve("data");
    var database = Files.createDirectories(data.resolve("member/snap")).resolve("db");
    Files.copy(Path.of(file()), database);
    Files.write(
        Files.createDirectories(data.resolve("member/wal")).resolve("0-0.wal"),
        Base64.getMimeDecoder().decode(RESTORED_LOG));

    assertThat(served(data)).contains(LEFT_OUT, "\"member\":\"8e9e05c52164694d\"");
    assertThat(Objects.requireNonNull(history).succeeded()).as("at its revision").contains("v");
    assertThat(database).doesNotExist();
    var renamed = database.resolveSibling("db.imported");
    assertThat(renamed).hasSameBinaryContentAs(Path.of(file()));

    var target = "--data-dir=" + directory.resolve("outdated");
    assertThat(ServerUnderTest.run("snapshot", "restore", renamed.toString(), target).err())
        .contains("Error:", "It lacks all writes since the import", "--allow-missing-writes");

    Files.move(data.resolve("member"), directory.resolve("member"));
    assertThat(served(data)).contains("member was removed, but this member keeps all its keys");
    assertThat(data.resolve("imported")).doesNotExist();
  }

  @Tag("long")
  @Test
  void the_status_of_a_snapshot_warns_of_a_wrong_or_missing_checksum() throws IOException {
    var bytes = Files.readAllBytes(Path.of(file()));
    bytes[bytes.length - 1] ^= 1;
    var wrong = Files.write(directory.resolve("wrong.db"), bytes);
    var bare = Files.write(directory.resolve("bare.db"), Arrays.copyOf(bytes, bytes.length - 32));
    var ran = ServerUnderTest.run("snapshot", "status", wrong.toString());
    assertThat(ran.succeeded()).isNotEmpty();
    assertThat(ran.err()).contains("checksum does not match");
    assertThat(ServerUnderTest.run("snapshot", "status", bare.toString()).err())
        .contains("was not checked");
  }

  @Tag("long")
  @Test
  void each_command_for_snapshots_names_the_missing_keyspaces() {
    assertThat(old("--keyspace=default", "snapshot", "save", "--at-member", "mon").err())
        .contains(LEFT_OUT);
    assertThat(
            old("--keyspace=default", "snapshot", "save", "--at-member", "tue", "--base=mon").err())
        .contains(LEFT_OUT);
    var saved = OLD.dataDirectory(0).resolve("snapshots/tue").toString();
    var restore = "--data-dir=" + directory.resolve("data");
    for (var ran :
        List.of(
            ServerUnderTest.run("snapshot", "status", file()),
            ServerUnderTest.run("snapshot", "verify", file()),
            ServerUnderTest.run("snapshot", "verify", saved),
            ServerUnderTest.run("snapshot", "restore", saved, restore))) {
      assertThat(ran.succeeded()).doesNotContain("team-a");
      assertThat(ran.err()).contains(LEFT_OUT);
    }
    var tenant = directory.resolve("team-a.db").toString();
    assertThat(old("--keyspace=team-a", "snapshot", "save", tenant).err()).isEmpty();
  }
}
