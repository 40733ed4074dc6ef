package io.concordkv.sim.standby;

import static io.concordkv.sim.standby.TwoSites.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.job.RepositoryWorker;
import io.concordkv.backup.repository.Repository;
import io.concordkv.backup.repository.RestorePoint;
import io.concordkv.backup.schedule.BackupSchedule;
import io.concordkv.backup.schedule.TargetState;
import io.concordkv.backup.store.DirectoryStore;
import io.concordkv.base.Bytes;
import io.concordkv.base.budget.MemoryBudget;
import io.concordkv.base.budget.MemoryReservation.WaitResult;
import io.concordkv.base.budget.MemoryUse;
import io.concordkv.node.Node;
import io.concordkv.node.UnsafeRecovery;
import io.concordkv.node.api.MemberRules;
import io.concordkv.node.cluster.ShardMap;
import io.concordkv.node.standby.Standby;
import io.concordkv.raft.Role;
import io.concordkv.sim.net.LinkSet;
import io.concordkv.sim.net.NetworkFault;
import io.concordkv.testkit.SimEnv;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

class BackupSchedulesTest {
  private final TwoSites sites = new TwoSites(4096);

  private SimEnv env() {
    return sites.east.envs().getFirst();
  }

  private Repository repository(String name) {
    var target = sites.simulation.env(name);
    return new Repository(new DirectoryStore(target.files()), null, target::entropy);
  }

  private void connect(String name, Repository repository) {
    node(sites.east)
        .backups()
        .connect(Map.of(name, new RepositoryWorker(env(), env().workers(), repository)), null);
  }

  private void schedule(String name, Repository repository) {
    connect(name, repository);
    sites.<Boolean>ask(reply -> node(sites.east).backups().schedule(name, usual -> usual, reply));
    sites.pass(5);
  }

  private TargetState state(String name) {
    return node(sites.east).backups().table().state(name);
  }

  private MemoryBudget smallHeap() {
    sites.east.stop();
    sites.east.start();
    env().limitMemory(64 << 20);
    sites.pass(3);
    return env().memory();
  }

  private void adopt(SimSite site, Repository repository) {
    var env = site.envs().getFirst();
    var backups = node(site).backups();
    backups.connect(Map.of("a", new RepositoryWorker(env, env.workers(), repository)), null);
    var schedule = new BackupSchedule("a", 60_000, 60_000, 0, backups.nowMillis(), 0, true);
    sites.<Boolean>ask(reply -> backups.schedule("a", _ -> schedule, reply));
    sites.pass(5);
  }

  @Test
  void an_empty_cluster_adopts_only_a_repository_without_foreign_backups() {
    var repository = repository("a");
    adopt(sites.east, repository);
    adopt(sites.east, repository);
    assertThat(repository.backups()).isNotEmpty();

    assertThatThrownBy(() -> adopt(sites.west, repository)).hasMessageContaining("is empty");
    assertThat(node(sites.west).backups().table().schedules()).isEmpty();
  }

  @Test
  void an_empty_cluster_does_not_adopt_a_repository_that_it_cannot_read() {
    var target = sites.simulation.env("a");
    var store = new DirectoryStore(target.files());
    var repository = new Repository(store, null, target::entropy);
    adopt(sites.east, repository);
    store.put("REPOSITORY", Bytes.of("unreadable"));

    assertThatThrownBy(() -> adopt(sites.west, repository)).hasMessageContaining("REPOSITORY");
  }

  @Test
  void a_schedule_without_memory_names_the_limit_and_waits() {
    var budget = smallHeap();
    List.of("a", "b", "c", "d").forEach(name -> schedule(name, repository(name)));
    assertThat(budget.usedBytes(MemoryUse.ANSWERS))
        .isLessThan(budget.limitBytes(MemoryUse.ANSWERS));
    assertThat(state("c").current()).isNotEmpty();
    assertThat(state("d").error()).contains("the limit for answers");

    sites.<Boolean>ask(reply -> node(sites.east).backups().unschedule("a", reply));
    sites.until(() -> !state("d").current().isEmpty() && state("d").error().isEmpty());
  }

  @Test
  void a_large_answer_does_not_wait_for_the_end_of_a_schedule() {
    var account = smallHeap().account(MemoryUse.ANSWERS, "client");
    schedule("a", repository("a"));
    var results = new ArrayList<WaitResult>();
    account.open().await(1, account.limitBytes(), results::add);
    assertThat(results).containsExactly(WaitResult.GRANTED);
  }

  @Test
  void an_unsafe_recovery_begins_a_new_backup_and_a_restart_does_not() {
    var repository = repository("a");
    schedule("a", repository);
    var first = state("a").current();
    var cut = RestorePoint.at(repository, first, RestorePoint.LATEST).cut();
    long cluster = node(sites.east).cluster();
    sites.east.stop();
    var tool = sites.simulation.env("east0");
    sites.<UnsafeRecovery.Done>call(
        reply -> UnsafeRecovery.run(tool, sites.config, cluster, "test", reply::done));
    sites.simulation.kill("east0");
    for (int start = 0; start < 2; start++) {
      sites.east.start();
      sites.until(() -> sites.east.any().isPresent());
      connect("a", repository);
      sites.pass(15);
      assertThat(repository.backups()).hasSize(2);
      assertThat(RestorePoint.at(repository, first, RestorePoint.LATEST).cut()).isEqualTo(cut);
      sites.east.stop();
    }
  }

  @Test
  void a_new_leader_that_has_run_for_a_while_continues_without_a_pause() {
    var three = new TwoSites(4096, MemberRules.DEFAULT, 3);
    var repository = repository("a");
    var envs = three.east.envs();
    var nodes = three.east.nodes();
    for (int i = 0; i < nodes.size(); i++) {
      var worker = new RepositoryWorker(envs.get(i), envs.get(i).workers(), repository);
      nodes.get(i).backups().connect(Map.of("a", worker), null);
    }
    three.<Boolean>ask(reply -> node(three.east).backups().schedule("a", usual -> usual, reply));
    three.pass(15);
    Predicate<Node> leads = node -> node.defaultShard().replica().status().role() == Role.LEADER;
    three.east.crash("east" + nodes.indexOf(nodes.stream().filter(leads).findAny().orElseThrow()));
    var others = three.east.nodes();
    three.until(() -> others.stream().anyMatch(leads));
    var backups = others.stream().filter(leads).findAny().orElseThrow().backups();
    long elected = backups.nowMillis();
    three.until(() -> backups.table().state("a").count() >= elected);
    assertThat(backups.nowMillis() - elected).isLessThan(1000);
  }

  /// With a lower token, the next leader would take its own cluster for a clone.
  @Test
  void a_late_report_of_a_deposed_leader_does_not_lower_the_token() {
    var three = new TwoSites(4096, MemberRules.DEFAULT, 3);
    var repository = repository("a");
    var envs = three.east.envs();
    var nodes = three.east.nodes();
    for (int i = 0; i < nodes.size(); i++) {
      nodes
          .get(i)
          .backups()
          .connect(
              Map.of("a", new RepositoryWorker(envs.get(i), envs.get(i).workers(), repository)),
              null);
    }
    var schedule = new BackupSchedule("a", 1_000_000, 1_000_000, 100, 1, 0, false);
    three.<Boolean>ask(reply -> node(three.east).backups().schedule("a", _ -> schedule, reply));
    three.pass(10);
    var old =
        nodes.stream()
            .filter(node -> node.defaultShard().replica().status().role() == Role.LEADER)
            .findAny()
            .orElseThrow();
    var other = nodes.get((nodes.indexOf(old) + 1) % nodes.size()).backups();
    var cut = new NetworkFault.Cut(LinkSet.of(old.id()));
    three.east.network.add(cut);
    long later = other.nowMillis() + 3000;
    three.until(() -> other.table().state("a").count() >= later);
    three.east.network.remove(cut);

    assertThat(
            three.simulation.runUntil(
                () -> other.table().state("a").count() < later, Duration.ofSeconds(5)))
        .isFalse();
  }

  @Test
  void the_time_before_a_creation_or_a_drop_stays_restorable() {
    var repository = repository("a");
    schedule("a", repository);
    for (var change :
        List.<Runnable>of(
            () -> sites.create(sites.east, "new"),
            () -> sites.<ShardMap>ask(reply -> node(sites.east).keyspaces().drop("new", reply)))) {
      long before = env().clock().wall().toEpochMilli();
      change.run();
      sites.pass(15);
      assertThat(RestorePoint.at(repository, "", before).gap()).isEmpty();
    }
  }

  @Test
  void both_clusters_report_that_a_switchover_has_ended_the_backups() {
    schedule("a", repository("a"));
    sites.follow(sites.west, 0);
    sites.pass(10);
    assertThat(List.of(sites.east, sites.west))
        .noneMatch(site -> node(site).backups().primaryLacksSchedule());
    sites.run(sites.west, Standby::switchover);
    sites.pass(5);
    assertThat(List.of(sites.east, sites.west))
        .allMatch(site -> node(site).backups().primaryLacksSchedule());
    assertThat(state("a").current()).isEmpty();
  }

  @Test
  void a_new_cluster_with_the_same_id_is_refused() {
    var repository = repository("a");
    schedule("a", repository);
    long cluster = node(sites.east).cluster();
    sites.east.wipe();
    sites.pass(10);

    assertThatThrownBy(() -> schedule("a", repository)).hasMessageContaining("another cluster");
    assertThat(node(sites.east).cluster()).isEqualTo(cluster);
    assertThat(repository.backups()).hasSize(1);
  }
}
