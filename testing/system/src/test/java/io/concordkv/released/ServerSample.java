package io.concordkv.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;

/// The server's part of a release sample: the data directory of a killed member, and its backup.
///
/// A sample stores its own queries with their results, so a later release can record more features
/// without a change to the checks of earlier samples.
record ServerSample(Path directory) {
  /// The results that the data directory and a restored backup have in common.
  private static final String CONTENT = "content.properties";

  /// The results with revisions, which a restore changes.
  private static final String HISTORY = "history.properties";

  /// A century, so that the lease never expires in a sample.
  private static final long LEASE_SECONDS = 100L * 365 * 24 * 3600;

  private TestCluster member(String name, String... more) {
    var plugins = Path.of(System.getProperty("concord.root", "../.."), "plugins/target/shipped");
    var flags =
        new ArrayList<>(
            List.of(
                "--name=" + name,
                "--initial-advertise-peer-urls=http://127.0.0.1:27131",
                "--bcrypt-cost=4",
                "--plugin-dir=" + plugins.toAbsolutePath()));
    flags.addAll(List.of(more));
    return TestCluster.single(directory.resolve(name), flags.toArray(String[]::new));
  }

  void write() throws IOException {
    // Frequent snapshots move these writes into tables and value files.
    try (var member = member("n1", "--snapshot-count=5", "--auto-compaction-retention=10s")) {
      writeFeatures(member.found());
      Eventually.until(
          () -> member.run("dump wal", member.dataDirectory(0)).out(),
          log -> log.contains("revisionAges"));
    }
    // After the kill, these writes are only in the log.
    try (var member = member("n1").withProcesses().withUsers()) {
      member.found();
      var revision =
          member.ok("put changed first -w json").replaceAll(".*\"revision\":(\\d+).*", "$1");
      member.ok("compact", revision);
      member.ok("put changed second");
      member.ok("del key/1");
      member.ok("add --min=0 counter 7");
      member.ok("series append metrics heat 23.5 --time=2026-01-03");
      Files.writeString(directory.resolve("keys"), "sample " + "7".repeat(64) + "\n");
      backup(member, "save --yes");
      var content =
          new ArrayList<>(
              List.of(
                  "lease list",
                  "user get app",
                  "role get reader",
                  "--user=app:app get key/2",
                  "--keyspace=shops index search shops bread --where=rating>=9 --keys-only",
                  "series range metrics heat --from=2020-01-01"));
      var history = new ArrayList<>(List.of("get changed --rev=" + revision));
      for (var keyspace : List.of("default", "wide", "shops")) {
        content.add("get '' --prefix --keyspace=" + keyspace);
        history.add("get '' --prefix -w json --keyspace=" + keyspace);
      }
      store(member, CONTENT, content);
      store(member, HISTORY, history);
      member.kill(0);
    }
    // These files describe the recording machine.
    Files.delete(directory.resolve("n1/n1.log"));
    Files.delete(directory.resolve("n1/lock"));
  }

  private static void writeFeatures(TestCluster member) {
    List.of(
            "keyspace create wide --shards=2",
            "keyspace create shops --transactions --rate-limit=7777",
            "--keyspace=shops index create shops --prefix=shop/ --text=about --number=rating",
            "--keyspace=shops validator create shops --prefix=shop/ '--set=schema={\"required\":[\"about\"]}'",
            "series create metrics --pack-after=1s",
            "series append metrics heat 21.5 --time=2026-01-01",
            "series append metrics heat 22.5 --time=2026-01-02",
            "role add reader",
            "role grant-permission reader --prefix read key/",
            "user add app:app",
            "user grant-role app reader")
        .forEach(member::ok);
    member.ok("put leased held --lease", member.ok("lease grant", LEASE_SECONDS).split(" ", -1)[1]);
    member.ok("put large", "large ".repeat(1000));
    for (int i = 0; i < 10; i++) {
      member.ok("put", "key/" + i, "value " + i);
      member.ok("--keyspace=wide put", "row/" + i, "value " + i);
      member.ok("--keyspace=shops put", "shop/" + i, "{\"about\":\"bread\",\"rating\":" + i + "}");
    }
    member.ok("shard split", member.client().keyspaces().describe("wide").getShards(0).getId());
    Eventually.holds(
        "the points are packed",
        TestCluster.READY,
        () -> member.ok("--keyspace=metrics get b/ --prefix --keys-only").isEmpty());
  }

  /// Restores the backup, and serves the data directory. Both must be complete and accept writes.
  void check() throws IOException {
    try (var member = member("restored")) {
      backup(member.found(), "restore");
      checkContent(member.withUsers());
    }
    try (var member = member("n1")) {
      compare(member.found().withUsers(), HISTORY);
      checkContent(member);
      backup(member, "save");
      backup(member, "verify");
    }
  }

  private void checkContent(TestCluster member) throws IOException {
    compare(member, CONTENT);
    assertThat(member.refused("--user=app:app put key/2 x")).contains("permission denied");
    assertThat(member.refused("--keyspace=shops put shop/0 {}")).contains("about");
    assertThat(member.client().keyspaces().describe("wide").getShardsCount()).isEqualTo(3);
    assertThat(member.ok("keyspace list -w json")).containsPattern("\"rate_limit\":\"?7777\\b");
    member.ok("--keyspace=wide put later x");
  }

  private void backup(TestCluster member, String command) {
    member.ok(
        "backup " + command,
        directory.resolve("repository"),
        "--key-file",
        directory.resolve("keys"));
  }

  private void store(TestCluster member, String file, List<String> queries) throws IOException {
    var results = new Properties();
    queries.forEach(query -> results.setProperty(query, result(member, query)));
    assertThat(results).doesNotContainValue("");
    try (var out = Files.newBufferedWriter(directory.resolve(file))) {
      results.store(out, null);
    }
  }

  private void compare(TestCluster member, String file) throws IOException {
    var results = new Properties();
    try (var in = Files.newBufferedReader(directory.resolve(file))) {
      results.load(in);
    }
    assertThat(results).isNotEmpty();
    for (var query : results.stringPropertyNames()) {
      assertThat(result(member, query)).as(query).isEqualTo(results.getProperty(query));
    }
  }

  /// Retries while an index is being built. It omits the header, whose term grows with each start.
  private static String result(TestCluster member, String query) {
    return Eventually.until(() -> member.run(query), ran -> ran.exit() == 0)
        .out()
        .replaceAll("\"header\":\\{[^}]*},", "")
        .strip();
  }
}
