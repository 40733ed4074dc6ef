package io.concordkv.cli.shadow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.Ran;
import io.concordkv.client.ClientException;
import io.concordkv.client.ClientOptions;
import io.concordkv.client.ConcordClient;
import io.concordkv.client.Endpoint;
import io.concordkv.proto.etcdserverpb.AlarmType;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Mistakes and emergencies of a migration, with real etcd clusters.
@Tag("protocol")
@ParameterizedClass
@MethodSource("io.concordkv.cli.shadow.EtcdProcesses#programs")
final class EtcdShadowMistakesIT {
  private static final String SWITCH = "shadow switch --yes --wait=0s";

  private final String program;
  private final ArrayDeque<AutoCloseable> opened = new ArrayDeque<>();
  private final TestCluster target = open(TestCluster.inProcess("etcd-mistakes", 1));
  private final ConcordClient into = target.client(TestCluster.READY);

  EtcdShadowMistakesIT(String program) {
    this.program = program;
  }

  private <T extends AutoCloseable> T open(T resource) {
    opened.push(resource);
    return resource;
  }

  @AfterEach
  void stop() throws Exception {
    while (!opened.isEmpty()) {
      opened.pop().close();
    }
  }

  private RunningCommand run(String line) {
    return open(new RunningCommand(target, line));
  }

  private ConcordClient client(EtcdProcesses etcd, int member) {
    var client = open(ConcordClient.open(ClientOptions.of(etcd.url(member))));
    repeat(() -> Stores.revision(client));
    return client;
  }

  private static void repeat(Runnable call) {
    var _ = Eventually.until(() -> String.valueOf(catchThrowable(call::run)), "null"::equals);
  }

  @Test
  void a_command_for_a_keyspace_leaves_an_etcd_alone() {
    var etcd = open(new EtcdProcesses(program, 1).start());
    var client = client(etcd, 0);
    var _ = client.kv().put("cfg/a", "1");
    var concord = System.getProperty("concord.root") + "/bin/concord";
    var ran =
        Ran.program(
            Map.of(),
            "",
            List.of(
                concord,
                "--endpoints=" + etcd.url(0),
                "--dial-timeout=1m",
                "--command-timeout=1m",
                "--keyspace=staging",
                "del",
                "--prefix",
                "cfg/"));
    assertThat(ran.exit()).isNotZero();
    assertThat(ran.err()).contains("the server has no keyspaces");
    assertThat(client.kv().getText("cfg/a")).contains("1");
    try (var staging = ConcordClient.open(etcd.options().withKeyspace("staging"))) {
      assertThatThrownBy(() -> staging.maintenance().snapshot(Endpoint.parse(etcd.url(0))))
          .hasMessageContaining("the server has no keyspaces");
    }
  }

  /// The replicator knows only the first member.
  private RunningCommand switchFrom(EtcdProcesses etcd) {
    var from = client(etcd, 0);
    var _ = from.kv().put("a", "1");
    var follower = run("shadow start --etcd=" + etcd.url(0));
    Stores.awaitEqual(from, into);
    run(SWITCH).endsWith(7, "The keyspace is open");
    return follower;
  }

  private RunningCommand reverse(EtcdProcesses back) {
    return run("shadow reverse --yes --etcd=" + back.endpoints()).says("replicator is active");
  }

  /// The replicator may restore the fence before the put.
  private static void writeDespiteFence(ConcordClient etcd) {
    repeat(() -> {
      etcd.maintenance().alarms().getAlarmsList().forEach(etcd.maintenance()::disarm);
      var _ = etcd.kv().put("late", "1");
    });
  }

  private static void awaitFence(ConcordClient etcd) {
    var _ =
        Eventually.until(
            () -> String.valueOf(catchThrowable(() -> etcd.kv().deletePrefix("none"))),
            text -> text.contains("corrupt cluster"));
  }

  @Test
  void a_follower_that_cannot_resume_the_way_back_still_fences_the_old_etcd() {
    var etcd = open(new EtcdProcesses(program, 1)).start();
    var _ = switchFrom(etcd);
    var back = open(new EtcdProcesses(program, 1)).start();
    var copy = client(back, 0);
    try (var _ = reverse(back)) {
      var _ = Eventually.until(() -> Stores.revision(copy), now -> now == Stores.revision(into));
      var _ = copy.kv().put("theirs", "1");
      var _ = into.kv().put("ours", "1");
      var _ = Stores.awaitShadow(into, now -> now.getReport().getOpenDifferences() > 0);
    }
    run("shadow reverse --yes --etcd=" + back.endpoints()).endsWith(1, "not a copy");

    var old = client(etcd, 0);
    writeDespiteFence(old);
    reverse(back).says("stays stopped: etcd is not a copy").says("raised it again");
    awaitFence(old);
    run("shadow rollback --yes").endsWith(1, "differ");
    target.ok("put still open");
    assertThat(target.run("shadow status").out())
        .contains("State: stopped at a difference", "Problem: acknowledged writes may be missing");
    target.ok("shadow acknowledge --yes");
    assertThat(target.run("shadow status").out()).contains("differ: restore a new snapshot");
  }

  @Test
  void a_follower_that_waits_for_its_etcd_fences_the_old_one() {
    var etcd = open(new EtcdProcesses(program, 1)).start();
    var _ = switchFrom(etcd);
    var back = open(new EtcdProcesses(program, 1)).start();
    reverse(back).close();
    back.killAll();
    var waiting = run("shadow reverse --yes --etcd=" + back.endpoints()).says("waiting for etcd");

    var old = client(etcd, 0);
    writeDespiteFence(old);
    awaitFence(old);
    var _ = Stores.awaitShadow(into, now -> now.getReport().getLossesCount() > 0);

    var _ = into.kv().put("ours", "1");
    back.start(0);
    waiting.says("replicator is active");
    var copy = client(back, 0);
    var _ = Eventually.until(() -> Stores.revision(copy), now -> now == Stores.revision(into));
  }

  @Test
  void a_write_at_another_member_is_found_and_fenced_and_outlasts_the_way_back() {
    var etcd = open(new EtcdProcesses(program, 3)).start();
    var follower = switchFrom(etcd);
    run("shadow reverse --yes --etcd=" + etcd.url(1)).endsWith(1, "its old addresses");
    etcd.kill(0);
    var other = client(etcd, 1);
    writeDespiteFence(other);
    follower.says("raised it again");
    awaitFence(other);
    run("shadow switch").endsWith(7, "accepted changes after the switch, from revision 3");

    var reverse = reverse(open(new EtcdProcesses(program, 1)).start());
    run("shadow status").endsWith(1, "accepted changes after the switch");
    writeDespiteFence(other);
    reverse.says("raised it again");
    etcd.killAll();
    run(SWITCH).endsWith(1, "already switched");
    run("shadow switch --yes").endsWith(1, "already switched");
    target.ok("put still open");
    run("shadow rollback --yes").endsWith(7, "accepted changes after the switch");
    reverse.endsWith(0, "returned to etcd, but");
    target.ok("shadow acknowledge --yes");
    run("shadow status").endsWith(0, "Acknowledged: the old etcd has accepted changes");
  }

  @Test
  void a_restart_is_no_stop_and_a_repeated_switch_probes_again() {
    var etcd = open(new EtcdProcesses(program, 1)).start();
    var follower = switchFrom(etcd);
    etcd.kill(0);
    var _ = Stores.awaitShadow(into, now -> now.getReport().getOldEtcd().getStopped());
    etcd.start(0);
    var _ = client(etcd, 0);
    run(SWITCH).endsWith(7, "may still run");
    etcd.kill(0);
    follower.endsWith(0, "no longer responds");

    etcd.start(0);
    var _ = client(etcd, 0);
    run(SWITCH).endsWith(7, "may still run");
    run("shadow status").endsWith(1, "stale reads");
  }

  @Test
  void the_fence_holds_while_etcd_fills_up_and_is_restored_when_it_has_no_effect() {
    var etcd = open(new EtcdProcesses(program, 1, "--quota-backend-bytes=500000")).start();
    switchFrom(etcd).close();
    var old = client(etcd, 0);
    assertThatThrownBy(() -> old.kv().put("large", "x".repeat(1_000_000)))
        .isInstanceOf(ClientException.class);
    assertThatThrownBy(() -> old.kv().deletePrefix("a")).hasMessageContaining("corrupt cluster");

    old.maintenance().alarms().getAlarmsList().stream()
        .filter(alarm -> alarm.getAlarm() == AlarmType.NOSPACE)
        .forEach(old.maintenance()::disarm);
    var _ = run("shadow start --etcd=" + etcd.url(0));
    awaitFence(old);
  }

  @Test
  void a_rollback_is_undone_only_while_etcd_is_unchanged() {
    var back = open(new EtcdProcesses(program, 1)).start();
    var reverse = reverse(back);
    target.ok("put a 1");
    target.ok("shadow rollback --yes");
    reverse.endsWith(0, "returned to etcd");
    target.ok("shadow rollback --yes");
    run("shadow switch --yes").endsWith(1, "have returned to etcd");
    var reopen = "shadow reopen --yes --etcd=" + back.endpoints();
    run(reopen).endsWith(7, "The keyspace is open");
    target.ok("put a 2");
    var etcd = client(back, 0);
    assertThatThrownBy(() -> etcd.kv().put("b", "1")).hasMessageContaining("corrupt cluster");

    var force = "shadow rollback --yes --force --etcd=" + back.endpoints();
    run(force).endsWith(1, "this etcd is fenced");
    run(force + " --lift-fence").endsWith(7, "forced at revision 2");
    var _ = etcd.kv().put("b", "1");
    run(reopen).endsWith(1, "etcd has changed since the rollback");
    var _ = etcd.kv().put("b", "2");
    run("shadow stop --yes").endsWith(1, "revisions 3 to 3");
    target.ok("shadow acknowledge --yes");
    target.ok("shadow stop --yes");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_forced_rollback_to_an_older_copy_with_the_same_ids_is_no_success(boolean written)
      throws IOException {
    var back = open(new EtcdProcesses(program, 1)).start();
    try (var _ = reverse(back)) {
      target.ok("put a 1");
      var _ = Stores.awaitShadow(into, now -> now.getReport().getEtcdRevision() == 2);
    }
    back.wipe();
    var etcd = client(back, 0);
    if (written) {
      var _ = etcd.kv().put("b", "1");
    }
    run("shadow rollback --yes --force --etcd=" + back.endpoints())
        .endsWith(7, "forced at revision 1");
  }

  @Test
  void a_write_right_after_the_failure_of_the_keyspace_ends_the_renewals() {
    var back = open(new EtcdProcesses(program, 1)).start();
    var _ = reverse(back);
    var etcd = client(back, 0);
    target.ok("put a 1");
    var _ = Stores.awaitShadow(into, now -> now.getReport().getEtcdRevision() == 2);
    target.member(0).stop();
    var _ = Stores.put(etcd, "lock", etcd.lease().grant(3).getID());
    assertThat(Eventually.until(() -> Stores.all(etcd, 0), keys -> keys.size() == 1))
        .isEqualTo(Stores.all(etcd, 2));
  }

  @Test
  void a_forced_rollback_needs_no_keyspace_and_ends_the_renewals() {
    var back = open(new EtcdProcesses(program, 1)).start();
    var reverse = reverse(back);
    var etcd = client(back, 0);
    target.ok("put a 1");
    var _ = Stores.awaitShadow(into, now -> now.getReport().getEtcdRevision() == 2);
    target.member(0).stop();
    run("shadow rollback --yes").endsWith(2, "--force");
    var force = "shadow rollback --yes --force --etcd=" + back.endpoints();
    run(force).endsWith(7, "etcd is at revision 2");
    reverse.says("no longer renewing");
    var _ = Stores.put(etcd, "lock", etcd.lease().grant(3).getID());
    var _ = Eventually.until(() -> Stores.all(etcd, 0), keys -> keys.size() == 1);

    target.restart(0);
    reverse.endsWith(0, "returned to etcd");
    assertThat(target.refused("put a 2")).contains("closed for the return to etcd");
    run(force).endsWith(0, "The keyspace is closed");
    Stores.compact(etcd, Stores.revision(etcd));
    run(force).endsWith(7, "the keys were not compared");
  }
}
