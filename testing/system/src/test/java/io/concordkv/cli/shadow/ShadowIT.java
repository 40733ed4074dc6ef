package io.concordkv.cli.shadow;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.cli.cluster.Eventually;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.client.ConcordClient;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.proto.etcdserverpb.AlarmMember;
import io.concordkv.proto.etcdserverpb.AlarmType;
import io.concordkv.proto.v1.ShadowReport.Phase;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// The commands of a shadow, with a server of this project in the place of etcd.
final class ShadowIT {
  private final TestCluster etcd = TestCluster.inProcess("shadow-source", 1, "--bcrypt-cost=4");
  private final TestCluster target = TestCluster.inProcess("shadow-target", 1, "--bcrypt-cost=4");
  private final ConcordClient from = etcd.client(TestCluster.READY);
  private final ConcordClient into = target.client(TestCluster.READY);

  @AfterEach
  void stop() {
    etcd.close();
    target.close();
  }

  private String metrics() {
    try (var page = URI.create(target.url(0) + "/metrics").toURL().openStream()) {
      return new String(page.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private RunningCommand follower(String options) {
    return new RunningCommand(target, "shadow start --etcd=" + etcd.endpoints() + " " + options);
  }

  @Test
  void clients_that_never_stop_writing_lose_nothing_in_a_switch() {
    long lease = from.lease().grant(600).getID();
    Stores.fill(from, "k", 300, number -> number % 2 * lease);
    try (var writer = new BusyWriter(from, "w");
        var follower = follower("").says("loaded a snapshot")) {
      writer.proceeds();
      Stores.awaitEqual(from, into);
      assertThat(target.refused("put a 1")).contains("is a shadow of etcd");
      assertThat(target.refused("add a 1")).contains("is a shadow of etcd");
      assertThat(target.refused("get k1")).contains("--consistency=s");
      assertThat(target.ok("get k1 --consistency=s")).contains("k1");
      assertThat(target.run("endpoint health").exit()).isZero();
      assertThat(target.ok("shadow status")).contains("State: following etcd", "Differences: 0");
      var _ =
          Eventually.until(
              this::metrics,
              text ->
                  text.contains(
                      "direction=\"from_etcd\",keyspace=\"default\",phase=\"following\"} 1"));
      assertThat(metrics())
          .contains(
              "concordkv_shadow_differences_total{keyspace=\"default\"} 0",
              "concordkv_shadow_has_problem{keyspace=",
              "concordkv_shadow_lag_seconds{keyspace=");
      assertThat(target.ok("doctor")).doesNotContain("shadow");
      assertThat(target.refused("shadow switch")).contains("nothing was changed");
      assertThat(target.refused("shadow reverse --yes --etcd=" + etcd.endpoints()))
          .contains("still follows etcd");
      writer.proceeds();

      var switched = target.run("shadow switch --yes --wait=0s");

      assertThat(switched.exit()).as(switched.toString()).isEqualTo(7);
      assertThat(switched.out()).contains("The keyspace is open");
      writer.isCompleteIn(into);
      assertThat(Stores.leases(into)).isEqualTo(Map.of(lease, 600L));
      assertThat(Stores.put(into, "next", lease)).isEqualTo(Stores.revision(from) + 1);
      assertThat(etcd.refused("put a 1")).contains("corrupt cluster");
      assertThat(target.refused("shadow abort")).contains("the switch is complete");
      assertThat(target.refused("shadow reload")).contains("nothing was changed");

      // The replicator may restore the fence before the put.
      var _ =
          Eventually.until(
              () -> {
                etcd.ok("alarm disarm");
                return etcd.run("put late 1").exit();
              },
              exit -> exit == 0);
      follower.says("etcd has accepted changes after the switch");
      etcd.close();
      follower.endsWith(0, "etcd no longer responds");
      var repeated = target.run("shadow switch");
      assertThat(repeated.err()).contains("accepted changes after the switch");
      assertThat(repeated.exit()).isEqualTo(7);
      assertThat(target.refused("shadow stop --yes"))
          .contains("accepted changes after the switch", "concord shadow acknowledge");
      assertThat(target.run("shadow status").out()).contains("accepted changes after the switch");
      target.ok("shadow acknowledge --yes");
      assertThat(target.ok("shadow stop --yes")).doesNotContain("no keys");
      assertThat(target.ok("get next")).contains("next");
    }
  }

  @Test
  void the_restored_backup_of_a_shadow_is_closed_until_it_is_opened(@TempDir Path directory) {
    etcd.ok("put a 1");
    try (var _ = follower("").says("loaded a snapshot")) {
      var _ = Stores.awaitShadow(into, now -> now.getReport().getPhase() == Phase.FOLLOWING);
      assertThat(target.refused("shadow open --yes")).contains("no copy of a shadow");
      target.ok("backup save --yes " + directory);
    }
    target.ok("backup restore --keyspace=default --as=copy " + directory);

    var copy = "--keyspace=copy ";
    assertThat(target.refused(copy + "put b 1")).contains("concord shadow open");
    assertThat(target.run(copy + "shadow status").out()).contains("closed copy of a shadow");
    assertThat(target.run(copy + "watch a").err()).contains("is a copy of a shadow");
    assertThat(target.refused(copy + "shadow open")).contains("--yes");
    target.ok(copy + "shadow open --yes");
    assertThat(target.ok(copy + "get a")).isEqualTo("a\n1");
    target.ok(copy + "put b 1");
  }

  @ParameterizedTest
  @EnumSource(names = {"NOSPACE", "CORRUPT"})
  @Tag("long")
  void the_alarm_of_a_removed_member_is_no_fence(AlarmType type) {
    try (var _ = follower("").says("loaded")) {
      var _ = Stores.awaitShadow(into, now -> now.getReport().getPhase() == Phase.FOLLOWING);
      assertThat(target.run("shadow switch --yes --wait=0s").out()).contains("is open");
    }
    var alarm = AlarmMember.newBuilder().setMemberID(0x1234_5678_9abc_def0L).setAlarm(type).build();
    var _ = from.maintenance().raise(alarm);
    var force = "shadow rollback --yes --force --etcd=" + etcd.endpoints();

    assertThat(target.refused(force + " --lift-fence")).contains("etcd has an alarm");
    assertThat(from.maintenance().alarms().getAlarmsList()).containsExactly(alarm);
    assertThat(target.refused(force)).contains("etcd has an alarm").doesNotContain("is fenced");

    target.member(0).stop();
    var blind = new RunningCommand(target, force + " --command-timeout=1s --dial-timeout=1s");
    blind.says(type == AlarmType.CORRUPT ? "123456789abcdef0" : "etcd has an alarm").close();
    assertThat(from.maintenance().alarms().getAlarmsList()).containsExactly(alarm);
  }

  @Test
  void a_shadow_never_replaces_keys_or_users_unasked() {
    assertThat(target.refused("shadow start --etcd=" + target.endpoints())).contains("same store");
    target.ok("put mine 1");
    follower("").endsWith(1, "without keys and leases");
    target.ok("del mine");
    long lease = into.lease().grant(600).getID();
    follower("").endsWith(1, "without keys and leases");
    var _ = into.lease().revoke(lease);
    target.ok("user add ann:secret");
    follower("").endsWith(1, "--users=keyspace keeps them");
    assertThat(target.refused("shadow status")).contains("has no shadow");

    etcd.ok("user add root:pw");
    etcd.ok("auth enable");
    follower("--users=keyspace").endsWith(1, "--etcd-user=root:PASSWORD");
    try (var follower = follower("--users=keyspace --etcd-user=root:pw").says("loaded")) {
      target.ok("user add bob:secret");
      assertThat(target.ok("user list")).isEqualTo("ann\nbob");
      var _ = Stores.awaitShadow(into, now -> now.getReport().getPhase() == Phase.FOLLOWING);
      assertThat(target.refused("shadow switch --yes")).contains("would admit everybody");
      assertThat(target.ok("shadow stop --yes")).contains("no keys");
      follower.endsWith(0, "the shadow has ended");
    }
    target.ok("put mine 2");
  }

  @Test
  void a_keyspace_without_users_is_closed_to_a_switch_only_while_default_has_authentication() {
    target.ok("keyspace create team");
    target.ok("user add root:pw");
    assertThat(target.ok("keyspace describe team")).contains("\"Closed\" : false");
    assertThat(target.ok("keyspace describe team -w json")).doesNotContain("closed");
    target.ok("auth enable");
    assertThat(target.ok("keyspace describe team --user=root:pw")).contains("\"Closed\" : true");

    var root = " --keyspace=team --user=root:pw";
    try (var _ = follower(root)) {
      var _ =
          Eventually.until(
              () -> target.run("shadow status" + root).out(),
              text -> text.contains("State: following"));
      assertThat(target.run("shadow switch --yes --wait=0s" + root).err())
          .contains("admits only the cluster's root", "--root-password");
      etcd.ok("put unfenced 1");
    }
  }

  @Test
  void the_switch_warns_that_a_keyspace_with_its_own_users_may_deny_clients() {
    target.ok("user add root:pw");
    target.ok("auth enable");
    try (var _ = follower("--users=keyspace --user=root:pw").says("loaded")) {
      var _ =
          Eventually.until(
              () -> target.run("shadow switch --user=root:pw").out(),
              text -> text.contains("Clients of etcd without one will be denied access"));
      etcd.ok("put unconfirmed 1");
    }
  }

  @Test
  @Tag("long")
  void a_wrong_value_or_version_in_the_keyspace_is_reported_and_prevents_the_switch() {
    Stores.fill(from, "k", 10, _ -> 0);
    try (var _ = follower("")) {
      Stores.awaitEqual(from, into);
    }
    var wrong = new Operation.Put(Bytes.of("k3"), Bytes.of("wrong"), 0, false, false, false);
    long revision = from.kv().put("k3", "right").getHeader().getRevision();
    var event = new io.concordkv.mvcc.KeyValue(wrong.key(), 2, revision, 2, 0, Bytes.EMPTY);
    int digest =
        ShadowCommand.digest(
            List.of(new io.concordkv.mvcc.Event(io.concordkv.mvcc.Event.Kind.PUT, event, null)));
    Stores.plant(
        target,
        now ->
            new ShadowCommand.Replay(
                now.getOwner(), revision - 1, List.of(wrong), List.of(digest)));
    try (var follower = follower("")) {
      follower.says("the key \"k3\" has another value");
      var _ = Stores.awaitShadow(into, now -> now.getReport().getOpenDifferences() == 1);
      var status = target.run("shadow status");
      assertThat(status.exit()).isEqualTo(1);
      assertThat(status.out()).contains("\"k3\"").doesNotContain("wrong", "right");
      assertThat(target.refused("shadow switch --yes")).contains("differ");
      var _ =
          Eventually.until(
              () -> target.run("doctor").out(), text -> text.contains("keyspace and etcd differ"));

      etcd.ok("put k3 again");
      target.ok("shadow reload");
      Stores.awaitEqual(from, into);
      assertThat(target.ok("shadow status")).contains("0, and 1 before the last snapshot");
    }
  }

  @Test
  @Tag("long")
  void a_full_keyspace_names_its_remedy_and_continues_after_it() {
    target.ok("keyspace create small --quota-bytes=100000");
    var small = target.client(target.options(0).withKeyspace("small"));
    try (var follower = follower("--keyspace=small")) {
      Stores.awaitEqual(from, small);
      var _ = from.kv().put("large", "x".repeat(200_000));
      follower.says("raise its quota");
      long seen = small.internal().shadow().status().getVersion();
      var _ = Stores.awaitShadow(small, now -> now.getVersion() > seen + 4);
      assertThat(follower.text()).doesNotContain("the copy works again");
      target.ok("keyspace alter small --quota-bytes=10000000");
      target.ok("--keyspace=small alarm disarm");
      Stores.awaitEqual(from, small);
    }
  }

  @Test
  @Tag("long")
  void tenants_follow_several_stores_and_backups_have_their_revisions() throws IOException {
    var repository = TestCluster.fresh("shadow-backups");
    target.ok("keyspace create one");
    target.ok("keyspace create parts --shards=2");
    follower("--keyspace=parts").endsWith(1, "shard");
    Stores.fill(from, "k", 300, _ -> 0);
    target.ok("backup save --yes", repository);
    var one = target.client(target.options(0).withKeyspace("one"));
    try (var _ = follower("--keyspace=one")) {
      Stores.awaitEqual(from, one);
      var _ = Stores.put(from, "leased", from.lease().grant(600).getID());
      Stores.awaitEqual(from, one);
      target.ok("put own 1");
      target.ok("backup save --yes", repository);
      target.ok("backup verify", repository);
    }
    try (var restored = TestCluster.inProcess("shadow-restored", 1)) {
      restored.ok("backup restore", repository);
      restored.ok("shadow open --yes --keyspace=one");
      var copy = restored.client(restored.options(0).withKeyspace("one"));
      assertThat(Stores.all(copy, 0)).isEqualTo(Stores.all(from, 0));
      assertThat(copy.internal().shadow().status().getVersion()).isZero();
    }
    TestCluster.delete(repository);
  }
}
