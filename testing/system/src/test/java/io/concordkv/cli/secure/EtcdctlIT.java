package io.concordkv.cli.secure;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.programs.Etcdctl;
import io.concordkv.cli.programs.Ran;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Runs etcdctl with certificates and a user against this server. Skipped if etcdctl is missing.
final class EtcdctlIT {
  @RegisterExtension static final SharedCluster CLUSTER = new SharedCluster(true);

  @BeforeAll
  static void find() {
    Etcdctl.assumePresent();
  }

  private Ran run(String... arguments) {
    return piped("", arguments);
  }

  private Ran piped(String input, String... arguments) {
    return Etcdctl.run(CLUSTER.servers().endpoints(), input, withFlags(arguments));
  }

  private static List<String> withFlags(String... arguments) {
    return Stream.concat(Stream.of(arguments), CLUSTER.flags().stream()).toList();
  }

  @Test
  void a_user_sees_its_keys_only() {
    run("user", "add", "web:pw").succeeded();
    run("role", "add", "pages").succeeded();
    run("role", "grant-permission", "pages", "readwrite", "pages/", "--prefix").succeeded();
    run("user", "grant-role", "web", "pages").succeeded();
    for (var url : List.of(CLUSTER.servers().url(0), CLUSTER.servers().plainUrl(1))) {
      var flags = new ArrayList<>(List.of("--user=web:pw"));
      flags.addAll(
          url.startsWith("https") ? CLUSTER.servers().certificates().clientFlags() : List.of());
      assertThat(as(flags, url, "put", "pages/a", url).succeeded()).isEqualTo("OK\n");
      assertThat(as(flags, url, "get", "pages/a", "--print-value-only").succeeded())
          .isEqualTo(url + "\n");
      assertThat(as(flags, url, "put", "other", "1").err()).contains("permission denied");
    }
  }

  private static Ran as(List<String> flags, String url, String... command) {
    return Etcdctl.run(url, "", Stream.concat(Stream.of(command), flags.stream()).toList());
  }

  @Test
  void puts_and_gets_at_an_old_revision() {
    assertThat(run("put", "old/a", "one").succeeded()).isEqualTo("OK\n");
    var revision = revision(run("get", "old/a", "-w", "json").succeeded());
    assertThat(run("put", "old/a", "two").succeeded()).isEqualTo("OK\n");
    assertThat(run("get", "old/a").succeeded()).isEqualTo("old/a\ntwo\n");
    assertThat(run("get", "old/a", "--rev=" + revision).succeeded()).isEqualTo("old/a\none\n");
  }

  @Test
  void ranges_in_order_and_deletes() {
    for (var key : List.of("r/1", "r/2", "r/3")) {
      run("put", key, "v").succeeded();
    }
    assertThat(run("get", "--prefix", "r/", "--keys-only").succeeded())
        .isEqualTo("r/1\n\nr/2\n\nr/3\n\n");
    assertThat(run("get", "--prefix", "r/", "--limit=1", "--order=DESCEND").succeeded())
        .isEqualTo("r/3\nv\n");
    assertThat(run("get", "r/1", "r/3", "--print-value-only").succeeded()).isEqualTo("v\nv\n");
    assertThat(run("del", "--prefix", "r/", "--prev-kv").succeeded())
        .isEqualTo("3\nr/1\nv\nr/2\nv\nr/3\nv\n");
    assertThat(run("get", "--prefix", "r/").succeeded()).isEmpty();
  }

  @Test
  void guarded_transactions_choose_their_branch() {
    run("put", "t", "1").succeeded();
    var text = "value(\"t\") = \"1\"\n\nput t 2\nget t\n\nput t 3\n\n";
    assertThat(piped(text, "txn").succeeded()).isEqualTo("SUCCESS\n\nOK\n\nt\n2\n");
    assertThat(piped(text, "txn").succeeded()).isEqualTo("FAILURE\n\nOK\n");
  }

  @Test
  void a_watch_from_an_old_revision_returns_history() {
    run("put", "w", "1").succeeded();
    var revision = revision(run("get", "w", "-w", "json").succeeded());
    run("put", "w", "2").succeeded();
    run("del", "w").succeeded();
    var told =
        Etcdctl.until(
            CLUSTER.servers().endpoints(),
            "DELETE\nw\n2\nw\n\n",
            withFlags("watch", "w", "--rev=" + revision, "--prev-kv").toArray(String[]::new));
    assertThat(told).isEqualTo("PUT\nw\n1\nPUT\nw\n1\nw\n2\nDELETE\nw\n2\nw\n\n");
  }

  /// Keys also disappear when the time of a lease is over: [JetcdIT] checks this.
  @Test
  void keys_are_deleted_with_their_lease() {
    var granted = run("lease", "grant", "600").succeeded();
    var lease = granted.split(" ")[1];
    assertThat(granted).isEqualTo("lease " + lease + " granted with TTL(600s)\n");
    run("put", "leased", "v", "--lease=" + lease).succeeded();
    assertThat(run("get", "leased").succeeded()).isEqualTo("leased\nv\n");
    assertThat(run("lease", "timetolive", lease, "--keys").succeeded())
        .contains("attached keys([leased])");
    assertThat(run("lease", "revoke", lease).succeeded())
        .isEqualTo("lease " + lease + " revoked\n");
    assertThat(run("get", "leased").succeeded()).isEmpty();
    assertThat(run("lease", "timetolive", lease).succeeded())
        .isEqualTo("lease " + lease + " already expired\n");
  }

  @Test
  void a_compacted_revision_cannot_be_read() {
    run("put", "c", "1").succeeded();
    run("put", "c", "2").succeeded();
    var revision = revision(run("get", "c", "-w", "json").succeeded());
    assertThat(run("compaction", Long.toString(revision)).succeeded())
        .isEqualTo("compacted revision " + revision + "\n");
    var refused = run("get", "c", "--rev=" + (revision - 1));
    assertThat(refused.exit()).isEqualTo(1);
    assertThat(refused.err()).contains("mvcc: required revision has been compacted");
  }

  @Test
  void members_and_endpoints_are_known() {
    var members = run("member", "list").succeeded();
    assertThat(members.lines()).hasSize(3).allMatch(line -> line.contains(", started, n"));
    var status = run("endpoint", "status", "-w", "json").succeeded();
    assertThat(status).contains("\"version\":\"3.7.1\"");
    assertThat(run("endpoint", "health").succeeded() + run("endpoint", "health").err())
        .contains("is healthy");
    assertThat(hashes(run("endpoint", "hashkv", "-w", "json").succeeded())).isNotEmpty();
  }

  private static List<String> hashes(String json) {
    var hashes = new ArrayList<String>();
    var matcher = Pattern.compile("\"hash\":(\\d+)").matcher(json);
    while (matcher.find()) {
      hashes.add(matcher.group(1));
    }
    return hashes;
  }

  private static long revision(String json) {
    var matcher = Pattern.compile("\"revision\":(\\d+)").matcher(json);
    assertThat(matcher.find()).isTrue();
    return Long.parseLong(matcher.group(1));
  }
}
