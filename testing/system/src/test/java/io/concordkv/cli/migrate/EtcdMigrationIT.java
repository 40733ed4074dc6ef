package io.concordkv.cli.migrate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.base.Bytes;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.cli.LocalCommand;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.command.CommandSession;
import io.concordkv.cli.print.ResultOutput;
import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.cli.source.KeySpan;
import io.concordkv.cli.source.MigrationLog;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.proto.authpb.Permission;
import io.concordkv.proto.etcdserverpb.CompactionRequest;
import io.concordkv.proto.etcdserverpb.DeleteRangeRequest;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.RequestOp;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.ShadowReport;
import io.concordkv.transport.LoopbackPorts;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Migrations between two servers of this project: the source speaks the same protocol as etcd.
final class EtcdMigrationIT {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

  private final TestCluster source =
      TestCluster.inProcess("migration-source", 1, "--bcrypt-cost=4");
  private final TestCluster target = TestCluster.inProcess("migration-target", 1);
  private final ConcordClient from = source.client(LIMIT);
  private final ConcordClient into = target.client(LIMIT);

  @AfterEach
  void stop() {
    from.close();
    into.close();
    source.close();
    target.close();
  }

  /// A run of the command in this process.
  private final class Run implements AutoCloseable {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();
    private final Thread thread;
    private volatile int exit = -1;

    Run(String... options) {
      var words =
          new ArrayList<>(
              List.of(
                  "migrate",
                  "from-etcd",
                  "--endpoints=" + source.endpoints(),
                  "--to=" + target.endpoints(),
                  "--quiet-period=100ms"));
      words.addAll(List.of(options));
      thread =
          Thread.ofPlatform()
              .start(() -> {
                var printed = new PrintStream(err, true, StandardCharsets.UTF_8);
                try (var session =
                    new CommandSession(
                        InputStream.nullInputStream(), new ResultOutput(out), printed, Map.of())) {
                  exit = LocalCommand.execute(session, words);
                }
              });
    }

    String text() {
      return out.toString(StandardCharsets.UTF_8) + err.toString(StandardCharsets.UTF_8);
    }

    Run says(String text) {
      Eventually.holds(
          text,
          LIMIT,
          () -> {
            if (!thread.isAlive() && !text().contains(text)) {
              throw new AssertionError("ended without \"" + text + "\":\n" + text());
            }
            return text().contains(text);
          });
      return this;
    }

    int end() {
      try {
        assertThat(thread.join(LIMIT)).as(text()).isTrue();
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
      return exit;
    }

    @Override
    public void close() {
      thread.interrupt();
      end();
    }
  }

  private void fill(int keys, int valueBytes) {
    var value = ByteString.copyFrom(new byte[valueBytes]);
    for (int i = 0; i < keys; i += 100) {
      var txn = TxnRequest.newBuilder();
      for (int j = i; j < Math.min(keys, i + 100); j++) {
        txn.addSuccess(
            RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder().setKey(key(j)).setValue(value)));
      }
      var _ = from.kv().txn(txn.build());
    }
  }

  private static ByteString key(int number) {
    return ByteString.copyFromUtf8("key/%06d".formatted(number));
  }

  private static List<String> content(ConcordClient client) {
    var all = RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).build();
    return client.kv().range(all).getKvsList().stream().map(EtcdMigrationIT::text).toList();
  }

  private static String text(KeyValue pair) {
    return pair.getKey().toStringUtf8()
        + "="
        + pair.getValue().hashCode()
        + " lease "
        + pair.getLease();
  }

  private void assertEqual() {
    assertThat(content(into)).isNotEmpty().isEqualTo(content(from));
  }

  /// Fails unless a watch of the target that resumes at `revision` is told to reload.
  private void assertCompacted(long revision) {
    var request = RangeRequest.newBuilder().setKey(ALL).setRevision(revision).build();
    assertThatThrownBy(() -> into.kv().range(request)).hasMessageContaining("has been compacted");
  }

  private static void apply(ConcordClient client, ShadowCommand command) {
    var out = new ByteWriter();
    command.write(out);
    var _ = client.internal().shadow().apply(ByteString.copyFrom(out.finish().toByteBuffer()));
  }

  /// Leaves `client` as a migration does that is killed in its jump to `revision`.
  private static void interruptJump(ConcordClient client, long revision) {
    var report =
        ShadowReport.newBuilder()
            .setFollower("concord migrate from-etcd")
            .setEtcdRevision(revision);
    var stored = Bytes.wrap(report.build().toByteArray());
    apply(client, new ShadowCommand.Update(1, 0, 0, ShadowMode.LOADING, false, 0, stored));
    apply(client, new ShadowCommand.Clear(1));
  }

  private void raiseSource(long revision) {
    interruptJump(from, revision);
    apply(from, new ShadowCommand.Load(1, List.of(), revision, revision));
    long version = from.internal().shadow().status().getVersion();
    apply(from, new ShadowCommand.Update(1, version, 0, ShadowMode.OPEN, false, 0, Bytes.EMPTY));
  }

  @Test
  void an_empty_target_jumps_above_any_revision_of_the_source_also_after_an_interruption() {
    raiseSource(50_000_000_000L);
    long seen = from.kv().put("a", "1").getHeader().getRevision();
    interruptJump(into, 7);
    try (var run = new Run("--finish")) {
      assertThat(run.says("safe to switch").end()).isZero();
    }
    assertEqual();
    assertCompacted(seen + 1);
    assertThat(into.internal().shadow().status().getVersion()).as("no shadow remains").isZero();
  }

  @Test
  void a_target_with_other_keys_rises_above_the_source_too() {
    raiseSource(700);
    long seen = from.kv().put("app/a", "1").getHeader().getRevision();
    var _ = into.kv().put("other", "data");
    try (var run = new Run("--prefix=app/", "--finish")) {
      assertThat(run.says("safe to switch").end()).isZero();
    }
    assertCompacted(seen + 1);
    assertThat(content(into)).hasSize(2);
  }

  @Test
  void a_target_with_other_keys_that_cannot_catch_up_is_refused_before_the_copy() {
    raiseSource(50_000_000_000L);
    var _ = from.kv().put("app/a", "1");
    var _ = into.kv().put("other", "data");
    try (var run = new Run("--prefix=app/", "--finish")) {
      assertThat(run.says("--to-keyspace").end()).isOne();
    }
    assertThat(content(into)).hasSize(1);
  }

  @Test
  void a_cluster_is_copied_into_a_keyspace_beside_other_data() {
    fill(100, 10);
    var lease = from.lease().grant(60).getID();
    var _ = from.kv().put(PutRequest.newBuilder().setKey(key(7)).setLease(lease).build());
    var _ = into.kv().put("other", "data");
    try (var run = new Run("--to-keyspace=team-a", "--finish")) {
      assertThat(run.says("keyspace").end()).isNotZero();
    }
    var _ = into.keyspaces().create("team-a", KeyspaceSettings.getDefaultInstance());
    var options = ClientOptions.of(target.endpoint(0).text()).withKeyspace("team-a");
    try (var run = new Run("--to-keyspace=team-a", "--finish");
        var keyspace = ConcordClient.open(options)) {
      assertThat(run.says("safe to switch").end()).isZero();
      assertThat(content(keyspace)).hasSize(100).isEqualTo(content(from));
    }
    assertThat(content(into)).hasSize(1);
  }

  @Test
  void a_running_cluster_is_copied_followed_and_finished() {
    fill(3_000, 100);
    var lease = from.lease().grant(60).getID();
    var longLease = from.lease().grant(3600).getID();
    var _ = from.kv().put(PutRequest.newBuilder().setKey(key(7)).setLease(lease).build());
    var _ = from.kv().put(PutRequest.newBuilder().setKey(key(8)).setLease(longLease).build());
    var large = ByteString.copyFrom(new byte[1_500_000]);
    var _ = from.kv().put(ByteString.copyFromUtf8("large"), large);
    var _ = from.auth().addRole("reader");
    var readAll = Permission.newBuilder().setKey(ALL).setRangeEnd(ALL).build();
    var _ = from.auth().grantPermission("reader", readAll);
    var _ = from.auth().addUser("ann", "secret");
    var _ = from.auth().grantRole("ann", "reader");
    try (var run = new Run()) {
      run.says("the target has all changes");
      var _ = from.kv().put("during", "1");
      var _ = from.kv().delete(DeleteRangeRequest.newBuilder().setKey(key(9)).build());
      Eventually.holds("the change arrives", LIMIT, () -> into.kv().get("during").isPresent());

      try (var last = new Run("--finish")) {
        assertThat(last.end()).as(last.text()).isZero();
        assertThat(last.text())
            .contains("safe to switch", "above etcd's", "concord user passwd NAME:  ann");
      }
      assertThat(run.end()).isEqualTo(5);
      assertThat(run.text()).contains("another run", "Only the run with --finish says");
    }
    assertEqual();
    assertThat(into.auth().role("reader").getPermList()).containsExactly(readAll);
    assertThat(into.auth().user("ann").getRolesList()).containsExactly("reader");
    assertThat(into.lease().timeToLive(lease, true).getKeysList()).containsExactly(key(7));
    assertThat(into.lease().timeToLive(lease, false).getGrantedTTL()).isEqualTo(60);
    assertThat(into.lease().timeToLive(longLease, false).getTTL()).isBetween(3500L, 3600L);
  }

  @Test
  void the_end_waits_for_the_quiet_period_and_copies_meanwhile() {
    var _ = from.kv().put("a", "0");
    try (var run = new Run("--finish", "--quiet-period=1h")) {
      run.says("keys are compared");
      for (var key : List.of("b", "c", "d")) {
        var _ = from.kv().put(key, "1");
        Eventually.holds("the write arrives", LIMIT, () -> into.kv().get(key).isPresent());
      }
      assertThat(run.text()).contains("has had no write for").doesNotContain("safe to switch");
    }
  }

  @Test
  void only_the_end_of_a_lease_is_no_write() throws InterruptedException {
    var lease = into.lease().grant(600).getID();
    var _ = into.kv().put(PutRequest.newBuilder().setKey(key(1)).setLease(lease).build());
    var _ = into.kv().put(key(2), ALL);
    var log = new MigrationLog(System.err);
    try (var client = new PatientClient("it", target.options(0), log)) {
      var quiet = new QuietPeriod(Duration.ofHours(1), client);
      var leased = KeyValue.newBuilder().setKey(key(1)).build();
      assertThat(quiet.observe(List.of(leased))).isFalse();
      assertThat(quiet.observe(List.of(leased.toBuilder().setVersion(2).build()))).isTrue();
      assertThat(quiet.observe(List.of(leased, KeyValue.newBuilder().setKey(key(2)).build())))
          .isTrue();
      assertThat(quiet.lastKey()).isEqualTo(key(2));
    }
  }

  @Test
  void a_write_after_the_last_copy_is_found() throws InterruptedException {
    var _ = from.kv().put("a", "0");
    var log = new MigrationLog(System.err);
    var span = KeySpan.of(ByteString.EMPTY);
    try (var etcd = new PatientClient("etcd", source.options(0), log);
        var copy = new PatientClient("the target", target.options(0), log);
        var leases = new LeaseTransfer(etcd, copy)) {
      var writer = new MigrationTarget(copy);
      var state = writer.takeOver(MigrationState.first(etcd.header(ALL), span));
      var pages =
          new KeyComparison(new PageReader(etcd, 1 << 20, 0), new PageReader(copy, 1 << 20, 0));
      var quiet = new QuietPeriod(Duration.ZERO, copy);
      try (var migration = new EtcdMigration(etcd, writer, span, state, pages, leases, log)) {
        var _ = migration.finish(quiet);
        assertThat(migration.hasLateWrite(quiet)).isFalse();
        var _ = from.kv().put("a", "1");
        assertThat(migration.hasLateWrite(quiet)).isTrue();
      }
    }
  }

  @Test
  void users_and_roles_with_equal_names_are_merged_only_on_request() {
    var _ = from.kv().put("a", "1");
    for (var cluster : List.of(from, into)) {
      var _ = cluster.auth().addUser("ann", "secret");
      var _ = cluster.auth().addRole("reader");
    }
    try (var run = new Run("--finish")) {
      assertThat(run.end()).isOne();
      assertThat(run.text()).contains("the user ann, the role reader", "--merge-users");
    }
    assertThat(content(into)).isEmpty();
    try (var run = new Run("--finish", "--merge-users")) {
      assertThat(run.end()).as(run.text()).isZero();
      assertThat(run.text()).contains("Merged", "the user ann, the role reader");
    }
  }

  @Test
  void a_closed_keyspace_without_users_is_not_called_safe() {
    var _ = from.kv().put("a", "1");
    target.ok("keyspace create team-a");
    target.ok("user add root:secret");
    target.ok("auth enable");
    try (var run = new Run("--to-user=root:secret", "--to-keyspace=team-a", "--finish")) {
      assertThat(run.end()).as(run.text()).isEqualTo(7);
      assertThat(run.text())
          .contains("admits only the cluster's root")
          .doesNotContain("safe to switch");
    }
  }

  @Tag("long")
  @Test
  void a_stopped_run_is_continued_even_if_the_source_has_compacted_its_changes() {
    fill(1_000, 10);
    try (var run = new Run()) {
      run.says("the target has all changes");
    }
    var _ = from.kv().put(key(1), ByteString.copyFromUtf8("new"));
    var deleted = DeleteRangeRequest.newBuilder().setKey(key(100)).setRangeEnd(key(900)).build();
    long revision = from.kv().delete(deleted).getHeader().getRevision();
    try (var run = new Run()) {
      run.says("resuming").says("the target has all changes");
      assertThat(run.text()).doesNotContain("compared again");
    }
    var _ = from.kv().put("more", "1");
    var _ = from.kv().put("more", "2");
    var _ = from.kv().compact(CompactionRequest.newBuilder().setRevision(revision + 2).build());
    try (var run = new Run("--finish")) {
      assertThat(run.end()).as(run.text()).isZero();
      assertThat(run.text()).contains("compacted", "compared again", "safe to switch");
    }
    assertEqual();
  }

  @Tag("long")
  @Test
  void a_user_who_cannot_raise_the_revision_of_the_target_copies_nothing() {
    var _ = from.kv().put("a", "1");
    var _ = from.auth().addUser("ann", "secret");
    var _ = into.auth().addUser("root", "secret");
    var _ = into.auth().grantRole("root", "root");
    var _ = into.auth().addRole("writer");
    var all = Permission.newBuilder().setKey(ALL).setRangeEnd(ALL);
    var _ =
        into.auth().grantPermission("writer", all.setPermType(Permission.Type.READWRITE).build());
    var _ = into.auth().addUser("copier", "secret");
    var _ = into.auth().grantRole("copier", "writer");
    var _ = into.auth().enable();

    try (var run = new Run("--to-user=copier:secret", "--finish")) {
      assertThat(run.end()).as(run.text()).isOne();
      assertThat(run.text()).contains("needs the role root").doesNotContain("copying");
    }
  }

  @Tag("long")
  @Test
  void a_target_without_authentication_is_not_called_safe_if_the_source_has_it() {
    var _ = from.kv().put("a/1", "1");
    var _ = from.kv().put("b/1", "1");
    var secret = PutRequest.newBuilder().setKey(key(1)).setLease(from.lease().grant(600).getID());
    var _ = from.kv().put(secret.build());
    var _ = from.auth().addUser("root", "secret");
    var _ = from.auth().grantRole("root", "root");
    var _ = from.auth().addRole("a");
    var readA =
        Permission.newBuilder()
            .setKey(ByteString.copyFromUtf8("a/"))
            .setRangeEnd(ByteString.copyFromUtf8("a0"));
    var _ = from.auth().grantPermission("a", readA.build());
    var _ = from.auth().addUser("ann", "secret");
    var _ = from.auth().grantRole("ann", "a");
    var _ = from.auth().enable();
    var _ = into.keyspaces().create("team-a", KeyspaceSettings.getDefaultInstance());

    try (var run = new Run("--user=ann:secret", "--prefix=a/", "--dry-run")) {
      assertThat(run.end()).as(run.text()).isZero();
    }
    try (var run = new Run("--user=ann:secret", "--prefix=a/", "--finish")) {
      assertThat(run.end()).as(run.text()).isEqualTo(7);
      assertThat(run.text()).contains("concord auth enable").doesNotContain("safe to switch");
    }
    assertThat(content(into)).hasSize(1);
    try (var run = new Run("--user=root:secret", "--to-keyspace=team-a", "--finish")) {
      assertThat(run.end()).as(run.text()).isEqualTo(7);
      var selection = "--endpoints=" + target.endpoints() + " --keyspace=team-a";
      assertThat(run.text())
          .contains("concord auth enable " + selection, "clients with " + selection, "ann, root")
          .doesNotContain("safe to switch");
    }
  }

  @Tag("long")
  @Test
  void clusters_with_equal_ids_are_told_apart() {
    var _ = from.kv().put("a", "1");
    var port = LoopbackPorts.free(2);
    var arguments =
        List.of(
            "server",
            "--name=n1",
            "--data-dir=" + target.dataDirectory(1),
            "--listen-client-urls=http://127.0.0.1:" + port.get(0),
            "--listen-peer-urls=http://127.0.0.1:" + port.get(1),
            "--initial-advertise-peer-urls=" + source.peerUrl(0));
    var log = target.dataDirectory(1).resolveSibling("twin.log");
    var twin = ServerUnderTest.start(log, arguments);
    try (var client = ConcordClient.open("127.0.0.1:" + port.get(0))) {
      twin.awaitReady(LIMIT);
      assertThat(client.lease().list().getHeader().getClusterId())
          .isEqualTo(from.lease().list().getHeader().getClusterId());

      try (var run = new Run("--to=127.0.0.1:" + port.get(0), "--finish")) {
        assertThat(run.end()).as(run.text()).isZero();
      }

      assertThat(content(client)).isEqualTo(content(from));
      assertThat(client.lease().list().getLeasesList()).isEmpty();
    } finally {
      twin.kill();
    }
  }

  @Tag("long")
  @Test
  void both_clusters_may_restart() {
    source.separate(0);
    target.separate(0);
    fill(500, 10);
    try (var run = new Run()) {
      run.says("the target has all changes");
      target.kill(0);
      var _ = from.kv().put("while-the-target-is-down", "1");
      run.says("the target does not respond");
      target.restart(0);
      target.server(0).awaitReady(LIMIT);
      run.says("the target responds again");
      source.kill(0);
      run.says("etcd does not respond");
      source.restart(0);
      source.server(0).awaitReady(LIMIT);
      var _ = from.kv().put("after-the-restart", "1");
      Eventually.holds(
          "the change arrives", LIMIT, () -> into.kv().get("after-the-restart").isPresent());
    }
    assertThat(into.kv().get("while-the-target-is-down")).isPresent();
  }

  @Test
  void a_target_in_use_and_a_confused_command_are_refused() {
    var _ = from.kv().put("a/1", "1");
    var _ = into.kv().put("b/1", "1");
    try (var run = new Run()) {
      assertThat(run.end()).isEqualTo(1);
      assertThat(run.text()).contains("the target has 1 keys", "must be empty", "needs no second");
    }
    try (var run = new Run("--to=" + source.endpoints())) {
      assertThat(run.end()).isEqualTo(128);
      assertThat(run.text()).contains("the same cluster");
    }
    try (var run = new Run("--prefix=a/", "--dry-run")) {
      assertThat(run.end()).isZero();
      assertThat(run.text()).contains("keys      1", "Nothing was written");
    }
    assertThat(content(into)).hasSize(1);
    try (var run = new Run("--prefix=a/", "--finish")) {
      assertThat(run.end()).as(run.text()).isZero();
    }
    assertThat(content(into)).hasSize(2);
  }
}
