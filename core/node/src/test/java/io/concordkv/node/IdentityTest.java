package io.concordkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.base.ConcordException;
import io.concordkv.base.CorruptionError;
import io.concordkv.base.env.Env;
import io.concordkv.base.env.FileSystem;
import io.concordkv.node.api.Bootstrap;
import io.concordkv.node.command.MemberType;
import io.concordkv.node.members.MemberIdentity;
import io.concordkv.node.table.Member;
import io.concordkv.raft.Configuration;
import io.concordkv.testkit.PowerCut;
import io.concordkv.testkit.SimDisk;
import io.concordkv.testkit.Simulation;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class IdentityTest {
  private final Simulation simulation = new Simulation(1);

  private Env env() {
    return simulation.env("n");
  }

  private static Bootstrap bootstrap(String token) {
    var cluster = new TreeMap<String, List<String>>();
    cluster.put("a", List.of("http://127.0.0.1:1"));
    cluster.put("b", List.of("http://127.0.0.1:2"));
    return Bootstrap.founder("a", token, cluster, List.of("http://127.0.0.1:3"));
  }

  @Test
  void the_identity_of_a_node_survives_a_power_cut_after_the_first_start() {
    var settled = MemberIdentity.settle(env(), bootstrap("t"));

    simulation.powerCut("n");

    assertThat(MemberIdentity.settle(env(), bootstrap("t"))).isEqualTo(settled);
    assertThat(settled.first()).hasSize(2).noneMatch(Member::started);
    assertThat(settled.directoryId()).isNotZero();
  }

  @Test
  void a_power_cut_at_any_operation_of_the_first_start_leaves_nothing_in_the_way() {
    int operation = 0;
    for (boolean died = true; died; ) {
      var each = new Simulation(++operation);
      died = diesSettling(each, operation, SimDisk::powerCutAtOperation);

      var settled = MemberIdentity.settle(each.env("n"), bootstrap("t"));
      assertThat(settled).isEqualTo(MemberIdentity.of(bootstrap("t"), settled.directoryId()));
    }
    assertThat(operation).isGreaterThan(6);
  }

  @Test
  void data_that_was_read_after_a_kill_survives_a_power_cut() {
    int operation = 0;
    for (boolean died = true; died; ) {
      operation++;
      for (int draw = 0; draw < 8; draw++) {
        var each = new Simulation(100L * operation + draw);
        died = diesSettling(each, operation, SimDisk::killAtOperation);

        var _ = MemberIdentity.settle(each.env("n"), bootstrap("t"));
        each.powerCut("n");
        assertThat(MemberIdentity.isSettled(each.env("n").files())).isTrue();
      }
    }
    assertThat(operation).isGreaterThan(6);
  }

  private static boolean diesSettling(
      Simulation simulation, long operation, BiConsumer<SimDisk, Long> death) {
    var env = simulation.env("n");
    death.accept(simulation.disk("n"), operation);
    try {
      MemberIdentity.settle(env, bootstrap("t"));
      simulation.disk("n").spare();
      return false;
    } catch (PowerCut _) {
      return true;
    }
  }

  @Test
  void the_data_of_another_cluster_is_refused() {
    MemberIdentity.settle(env(), bootstrap("one"));

    assertThatThrownBy(() -> MemberIdentity.settle(env(), bootstrap("two")))
        .isInstanceOf(ConcordException.class)
        .hasMessageContaining("belongs to member")
        .hasMessageContaining("the --initial-cluster-token with which it was restored")
        .hasMessageContaining("another data directory");
  }

  @Test
  void data_that_is_there_decides_over_the_settings_of_a_node_that_joins() {
    var members = List.of(Member.unstarted(7, List.of("http://127.0.0.1:1"), MemberType.WITNESS));
    var joined = MemberIdentity.settle(env(), joining(new Bootstrap.Existing(5, 7, members)));

    assertThat(joined.founder()).isFalse();
    assertThat(joined.firstEntry(1).next()).isEqualTo(Configuration.EMPTY);
    assertThat(MemberIdentity.settle(env(), joining(null))).isEqualTo(joined);
    assertThat(MemberIdentity.settle(env(), bootstrap("t"))).isEqualTo(joined);
  }

  @Test
  void a_node_without_data_joins_no_cluster_that_it_does_not_know() {
    assertThatThrownBy(() -> MemberIdentity.settle(env(), joining(null)))
        .hasMessageContaining("needs to know the cluster");
  }

  private static Bootstrap joining(Bootstrap.@Nullable Existing existing) {
    var settings = bootstrap("t");
    return new Bootstrap("a", "t", settings.initialCluster(), List.of(), false, existing, false);
  }

  @Test
  void founders_write_the_same_first_entry_for_different_names() {
    var renamed = new TreeMap<String, List<String>>();
    renamed.put("x", List.of("http://127.0.0.1:2"));
    renamed.put("y", List.of("http://127.0.0.1:1"));
    var other = Bootstrap.founder("x", "t", renamed, List.of());

    assertThat(MemberIdentity.of(other, 1).firstEntry(1))
        .isEqualTo(MemberIdentity.of(bootstrap("t"), 2).firstEntry(1));
  }

  @Test
  void a_directory_with_something_else_in_it_is_refused() {
    env().files().open("holiday.jpg", FileSystem.Mode.CREATE).close();

    assertThatThrownBy(() -> MemberIdentity.settle(env(), bootstrap("t")))
        .hasMessageContaining("holiday.jpg")
        .hasMessageContaining("not empty");
  }

  @Test
  void a_damaged_identity_is_found_whichever_byte_it_is() {
    MemberIdentity.settle(env(), bootstrap("t"));
    int size = simulation.disk("n").content("identity").length;

    for (int offset = 0; offset < size; offset++) {
      simulation.disk("n").flipBit("identity", offset, 3);
      assertThatThrownBy(() -> MemberIdentity.settle(env(), bootstrap("t")))
          .isInstanceOf(CorruptionError.class)
          .hasMessageContaining("identity");
      simulation.disk("n").flipBit("identity", offset, 3);
    }
  }

  @Test
  void a_name_that_is_not_in_the_initial_cluster_is_refused() {
    assertThatThrownBy(
            () -> Bootstrap.founder("c", "t", bootstrap("t").initialCluster(), List.of()))
        .hasMessageContaining("\"c\"")
        .hasMessageContaining("a, b");
  }

  /// Settings of `name` with `members`, each as `name=port`.
  private static Bootstrap settings(boolean lenient, String token, String name, String members) {
    var cluster = new TreeMap<String, List<String>>();
    for (var member : members.split(" ", -1)) {
      cluster.put(member.substring(0, 1), List.of("http://127.0.0.1:" + member.substring(2)));
    }
    return new Bootstrap(name, token, cluster, List.of(), true, null, lenient);
  }

  @ParameterizedTest
  @CsvSource({
    "false, t, a=9 b=2",
    "false, t, a=1 b=2 c=3",
    "false, t, a=1",
    "false, other, a=9",
    "true, other, a=1 b=2",
    "true, t, a=1 b=8 c=9",
  })
  void the_data_decides_over_outdated_settings(boolean lenient, String token, String members) {
    var settled = MemberIdentity.settle(env(), bootstrap("t"));

    assertThat(MemberIdentity.settle(env(), settings(lenient, token, "a", members)))
        .isEqualTo(settled);
  }

  @ParameterizedTest
  @CsvSource({
    "true, t, b, a=1 b=2, vote twice",
    "true, other, a, a=2, vote twice",
    "false, t, b, a=1 b=2, vote twice",
    "false, t, a, a=1 b=8 c=9, apart from them",
  })
  void settings_that_endanger_data_are_refused(
      boolean lenient, String token, String name, String members, String reason) {
    MemberIdentity.settle(env(), bootstrap("t"));

    assertThatThrownBy(() -> MemberIdentity.settle(env(), settings(lenient, token, name, members)))
        .hasMessageContaining(reason);
  }

  @Test
  void the_files_of_k3s_are_no_obstacle() {
    env().files().open("config", FileSystem.Mode.CREATE).close();
    env().files().open("name", FileSystem.Mode.CREATE).close();

    assertThat(MemberIdentity.settle(env(), bootstrap("t")).founder()).isTrue();
  }

  @Test
  void a_lenient_start_refuses_only_the_files_of_stores() {
    var lenient = settings(true, "t", "a", "a=1");
    env().files().open("etcd.yaml", FileSystem.Mode.CREATE).close();
    env().files().open("STORE", FileSystem.Mode.CREATE).close();
    assertThatThrownBy(() -> MemberIdentity.settle(env(), lenient)).hasMessageContaining("STORE");

    env().files().delete("STORE");
    assertThat(MemberIdentity.settle(env(), lenient).founder()).isTrue();
  }
}
